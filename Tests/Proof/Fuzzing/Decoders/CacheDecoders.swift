import CacheSidecar
import FoundationEssentials
import KeyModel
import StreamEncryption

/// What caches, their sidecar, and a redo of their policies read.
enum CacheDecoders {
    static let all = [message, request, change]

    private static let plaintexts: [[UInt8]] = [[], Array("order 7".utf8)]
    private static let associatedData = Array("record".utf8)

    private static func key() throws -> MessageKey {
        try MessageKey(dataKey: Data(repeating: 7, count: StreamCipher.keySize), wrappedDataKey: [1, 2, 3])
    }

    /// Nothing opens but what was sealed. The kept seeds were made by Python's `cryptography`.
    private static let message = FuzzedDecoder(
        "sealed-message", from: "whoever stores a message", limit: 4 << 10, hasFixedSeeds: false,
        seeds: { try plaintexts.map { try key().seal($0, associatedData: associatedData) } },
        examine: { input in
            guard let header = try? MessageKey.header(of: input),
                let opened = try? key().open(input, with: header, associatedData: associatedData)
            else { return .refused }
            let length = header.bytes.count + opened.count + 16
            guard plaintexts.contains(opened), header.wrappedDataKey == [1, 2, 3], input.count == length else {
                throw FuzzFinding("a message was opened that nobody sealed")
            }
            return .accepted
        })

    /// The first byte chooses the method.
    private static let request = FuzzedDecoder(
        "cache-request", from: "an application beside the sidecar", limit: 4 << 10, seeds: { requestSeeds() },
        examine: { input in
            let method = input.first == 0 ? CacheMethod.seal : CacheMethod.open
            guard let read = try? CacheRequest(method, bytes: Array(input.dropFirst())) else { return .refused }
            guard method == .open || !read.key.isEmpty else { throw FuzzFinding("a Seal without a key was accepted") }
            return .accepted
        })

    private static func requestSeeds() -> [[UInt8]] {
        let key = Array("eu/acme/orders".utf8)
        let entry = field(1, Array("shop".utf8)) + field(2, Array("berlin".utf8))
        let sealing: [[UInt8]] = [[0], field(1, key), field(2, [7]), field(3, entry), field(4, associatedData)]
        let opening: [[UInt8]] = [[1], field(1, [7]), field(2, entry), field(3, associatedData), field(4, key)]
        return [Array(sealing.joined()), Array(opening.joined())]
    }

    private static func field(_ number: UInt8, _ bytes: [UInt8]) -> [UInt8] {
        let head: [UInt8] = [number << 3 | 2, UInt8(bytes.count)]
        return head + bytes
    }

    /// The texts come from audit exports, which a restore cannot trust.
    private static let change = FuzzedDecoder(
        "cache-change", from: "whoever supplies an audit export", limit: 256,
        seeds: {
            let id = String(repeating: "ab", count: 16)
            let texts = [
                "cache \(id) 300000 5", "cache \(id) inherit", "cache-tenant acme 0 0", "age 1000 ms, messages 9",
            ]
            return texts.map { Array($0.utf8) }
        },
        examine: { input in
            let text = String(decoding: input, as: UTF8.self)
            var policy = CachePolicy(effect: text)
            switch RepeatedChange(text: text) {
            case .limitCaching(_, let lost)?: policy = lost ?? CachePolicy.off
            case .limitTenantCaching(_, let lost)?: policy = lost
            default: break
            }
            guard let policy else { return .refused }
            guard policy.isWellFormed, CachePolicy(effect: policy.effect) == policy else {
                throw FuzzFinding("a cache policy was read that no operator can set")
            }
            return .accepted
        })
}
