import FoundationEssentials
import NIOCore

/// The calls of OpenBao's transit engine that match `KeyWorkloads.crypto`.
enum TransitWorkloads {
    private typealias Item = [String: String]

    private struct Batch: Decodable {
        struct Result: Decodable {
            let ciphertext: String?
            let plaintext: String?
        }
        let batchResults: [Result]
    }

    /// Encrypt and Decrypt of `size` bytes, singly and in batches of `batch`.
    static func crypto(_ cluster: OpenBaoCluster, size: Int, batch: Int) async throws -> [CannedWorkload] {
        let call = try await cluster.caller()
        let (encrypt, decrypt) = (OpenBaoCluster.encryptPath, OpenBaoCluster.decryptPath)
        func results(_ path: String, _ items: [Item]) async throws -> [Batch.Result] {
            let reply = try await call(path, OpenBaoCluster.json(["batch_input": items]))
            return try (OpenBaoCluster.decoded(reply) as OpenBaoCluster.Answer<Batch>).data.batchResults
        }
        let plain: [Item] = (0..<max(64, batch)).map { _ in
            ["plaintext": Data((0..<size).map { _ in UInt8.random(in: .min ... .max) }).base64EncodedString()]
        }
        let sealed: [Item] = try await results(encrypt, plain).map { ["ciphertext": $0.ciphertext ?? ""] }
        guard try await results(decrypt, sealed).map(\.plaintext) == plain.map({ $0["plaintext"] }) else {
            throw BenchFailure("a decrypt of OpenBao gave another plaintext")
        }
        var workloads: [CannedWorkload] = []
        for (operation, path, items, isBatch) in [
            (CryptoOperation.encrypt, encrypt, plain, false), (.decrypt, decrypt, sealed, false),
            (.encryptBatch, encrypt, plain, true), (.decryptBatch, decrypt, sealed, true),
        ] {
            let messages =
                isBatch
                ? [try OpenBaoCluster.json(["batch_input": Array(items.prefix(batch))])]
                : try items.map { try OpenBaoCluster.json($0) }
            // All good answers of one workload have the same length.
            let length = try await call(path, messages[0]).readableBytes
            workloads.append(
                CannedWorkload(
                    name: operation.rawValue, method: path, itemsPerCall: isBatch ? batch : 1, messages: messages,
                    leastReplyBytes: length))
        }
        return workloads
    }
}
