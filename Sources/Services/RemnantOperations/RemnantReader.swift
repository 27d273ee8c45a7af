package import Backup
import Cluster
package import KeyCrypto
package import KeyModel
import Raft
import ServiceCore

/// A remnant that a holder has opened for a merge or a restore. Its keys are in memory only.
package struct RemnantReader: Sendable {
    /// The remnant as the placement records it.
    package let source: MergeSource

    private let cipher: RemnantCipher
    private let storedChunk: @Sendable (_ number: Int) async throws -> [UInt8]

    package var manifest: RemnantManifest { cipher.manifest }
    /// SHA-256 of the manifest's file.
    package var digest: [UInt8] { source.digest }
    package var epochKeys: [UInt32: SharedSecret] { cipher.epochKeys }

    init(
        _ name: SourceName, _ cipher: RemnantCipher, storedChunk: @escaping @Sendable (Int) async throws -> [UInt8]
    ) {
        self.cipher = cipher
        self.storedChunk = storedChunk
        source = cipher.source(named: name)
    }

    /// The items of one of the manifest's chunks, as `BackupChunks` decodes them.
    package func plaintext(ofChunk number: Int) async throws -> [UInt8] {
        guard manifest.chunks.indices.contains(number) else {
            throw KMSError(.invalidRequest, "\(source.name.phrase) has no chunk \(number)")
        }
        do {
            return try cipher.plaintext(of: await storedChunk(number), named: manifest.chunks[number])
        } catch {
            throw KMSError.unreadable(source.name, because: error)
        }
    }
}

extension KMSError {
    static func unreadable(_ name: SourceName, because error: any Error) -> KMSError {
        error as? KMSError
            ?? KMSError(.corruption, "\(name.phrase) cannot be read: see the log of its node", cause: error)
    }
}
