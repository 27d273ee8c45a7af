import FederationHarness
import NIOCore
import StrictJSON
import TestSupport

/// Writes and reads of KV version 2. Claviger and OpenBao get the same requests over HTTP/1.1, apart from the token.
struct SecretWorkloads: Sendable {
    /// Calls for all secrets in turn.
    struct Calls: Workload {
        let name: String
        let method: String
        let itemsPerCall = 1
        let requests: [ByteBuffer]
        /// Every good answer contains these bytes.
        let mark: [UInt8]

        /// The high bits of a number tell the connection, and each connection begins at another secret.
        func message(_ number: UInt64) -> ByteBuffer {
            requests[Int((number &+ (number >> 40) &* 17) % UInt64(requests.count))]
        }

        /// The standard library's search would cost more than all the rest of the generator.
        func isGood(_ reply: ByteBuffer) -> Bool {
            reply.withUnsafeReadableBytes { bytes in
                bytes.indices.contains { bytes[$0] == mark[0] && bytes[$0...].starts(with: mark) }
            }
        }
    }

    private static let writers = 16

    let writes: Calls
    let reads: Calls

    /// Writes so many secrets with values of `size` bytes, and reads each of them back.
    init(_ client: VaultClient, secrets count: Int, size: Int) async throws {
        let names = (0..<count).map { "bench/\($0)" }
        let value = String((0..<size).map { _ in Character(Unicode.Scalar(UInt8.random(in: 0x61...0x7a))) })
        try await retrying("the mount secret/ does not serve") { () async throws -> Void in
            try await client.write(value, to: "bench/ready")
        }
        try await withThrowingDiscardingTaskGroup { group in
            for first in 0..<Self.writers {
                group.addTask {
                    for index in stride(from: first, to: count, by: Self.writers) {
                        try await client.write(value, to: names[index])
                        guard try await client.read(names[index]).value == value else {
                            throw BenchFailure("\(names[index]) has another value than was written")
                        }
                    }
                }
            }
        }
        await client.close()
        let body = VaultClient.secret(value).bytes
        writes = Calls(
            name: "writeSecret", method: "POST",
            requests: names.map { ByteBuffer(bytes: client.user.request("POST", "secret/data/\($0)", body: body)) },
            mark: Array(#""version":"#.utf8))
        reads = Calls(
            name: "readSecret", method: "GET",
            requests: names.map { ByteBuffer(bytes: client.user.request("GET", "secret/data/\($0)")) },
            mark: Array(#""value":"\#(value)""#.utf8))
    }
}
