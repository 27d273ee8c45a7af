import ClientAPI
import FoundationEssentials
import NIOCore
import SwiftProtobuf
import UnaryGRPC

/// Many keys in many tenants, each with a ciphertext of its own name.
struct KeyPopulation: Sendable {
    let names: [String]
    private var sealed: [Claviger_V1_DecryptRequest] = []
    private static let batch = 200

    init(keys: Int, tenants: Int, in bench: BenchFederation) async throws {
        let run = RunName.make()
        names = (0..<keys).map { "\(bench.placement)/bench-\($0 % tenants)/t\(run)-\($0)" }.shuffled()
        try await KeyCreator.create(names.indices, in: bench) { [names] in names[$0] }
        // The Encrypts may go to any holder.
        try await bench.waitUntilHoldersApplied()
        for range in batches {
            for item in try await bench.client.encryptBatch(names[range].map(Self.request), timeout: .seconds(30)) {
                guard item.hasResult else { throw BenchFailure("a new key does not encrypt: \(item.status.message)") }
                sealed.append(.with { $0.ciphertext = item.result.ciphertext })
            }
        }
    }

    /// Encrypt and Decrypt over all keys, in different orders so that one does not fill the cache for the other.
    func workloads() throws -> [CannedWorkload] {
        [
            CannedWorkload(
                name: "encrypt", method: KeyMethod.encrypt,
                messages: try names.shuffled().map { try KeyWorkloads.bytes(Self.request($0)) }, leastReplyBytes: 16),
            CannedWorkload(
                name: "decrypt", method: KeyMethod.decrypt, messages: try sealed.shuffled().map(KeyWorkloads.bytes),
                leastReplyBytes: 16),
        ]
    }

    /// How many of the ciphertexts a node opens to the right plaintext.
    func opened(at node: BenchNode) async throws -> Int {
        let client = try node.client()
        var count = 0
        for range in batches {
            let request = try KeyWorkloads.bytes(Claviger_V1_DecryptBatchRequest.with { $0.items += sealed[range] })
            let reply = try await client.call(KeyMethod.decryptBatch, request, deadline: .now() + .seconds(30))
            let items = try Claviger_V1_DecryptBatchResponse(serializedBytes: Array(reply.readableBytesView)).items
            count += zip(items, names[range]).count { $0.result.plaintext == Data($1.utf8) }
        }
        await client.close()
        return count
    }

    private var batches: [Range<Int>] {
        stride(from: 0, to: names.count, by: Self.batch).map { $0..<min($0 + Self.batch, names.count) }
    }

    private static func request(_ name: String) -> Claviger_V1_EncryptRequest {
        .with { ($0.key, $0.plaintext) = (name, Data(name.utf8)) }
    }
}
