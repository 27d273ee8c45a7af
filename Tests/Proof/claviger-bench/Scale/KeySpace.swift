import ClientAPI
import FoundationEssentials
import NIOCore
import SwiftProtobuf

/// The names of a placement's keys by their numbers, so that a million of them take no memory here.
struct KeySpace: Sendable {
    let placement: String
    let tenants: Int
    private let run = RunName.make()

    init(placement: String, tenants: Int) { (self.placement, self.tenants) = (placement, tenants) }

    /// Keys are not made in the order of their names, which would flatter every sorted structure.
    func name(_ number: Int) -> String {
        prefix(ofTenant: number % tenants) + "\(String(Self.scattered(UInt64(number)), radix: 36))-\(run)"
    }

    func prefix(ofTenant tenant: Int) -> String { "\(placement)/bench-\(tenant)/" }

    /// A tenant beside the others, and behind them in a list.
    var smallTenant: String { "\(placement)/small-\(run)/" }

    /// Encrypt under keys drawn from the first `count`.
    func encrypts(over count: Int) -> some Workload { Encrypts(keys: self, count: count) }

    /// One to one, because the factor is odd.
    private static func scattered(_ number: UInt64) -> UInt64 { number &* 0x9E37_79B9_7F4A_7C15 }

    private struct Encrypts: Workload {
        let name = "encrypt"
        let method = KeyMethod.encrypt
        let itemsPerCall = 1
        let keys: KeySpace
        let count: Int
        let plaintext = Data(repeating: 7, count: 32)

        func message(_ number: UInt64) -> ByteBuffer {
            var request = Claviger_V1_EncryptRequest()
            request.key = keys.name(Int((KeySpace.scattered(number) >> 24) % UInt64(count)))
            request.plaintext = plaintext
            return (try? KeyWorkloads.bytes(request)) ?? ByteBuffer()
        }

        func isGood(_ reply: ByteBuffer) -> Bool { reply.readableBytes > plaintext.count }
    }
}
