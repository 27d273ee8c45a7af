import Backup
import ClientAPI
import FoundationEssentials
import NIOCore
import SwiftProtobuf

/// Carries the files of a backup from an archive to a node. All of it is ciphertext here.
struct RestoreTransfer {
    let client: FailoverClient
    let archive: BackupArchive
    let timeout: TimeAmount

    init(_ client: FailoverClient, _ archive: BackupArchive, options: FederationOptions) {
        self.client = client
        self.archive = archive
        timeout = .seconds(Int64(options.seconds ?? 120))
    }

    /// Sends a backup to a node, or to any holder. Returns how many versions a rehearsal has opened.
    @discardableResult
    func restore(_ file: [UInt8], shares: [EpochShare], node: String?, isRehearsal: Bool) async throws -> UInt64 {
        let manifest = try BackupManifest(file: file)
        var request = Claviger_V1_BeginRestoreRequest()
        (request.manifest, request.rehearsal) = (Data(file), isRehearsal)
        request.shares = try shares.filter { manifest.epochs.contains($0.label.epoch) }.map { Data(try $0.file()) }
        guard shares.isEmpty || !request.shares.isEmpty else {
            throw CommandFailure("none of the shares is of an epoch of backup \(manifest.id)")
        }
        let begun: Claviger_V1_BackupSession = try await call(.beginRestore, request, node: node)
        for (number, name) in manifest.chunks.enumerated() {
            guard let chunk = try await archive.chunk(name) else {
                throw CommandFailure("backup \(manifest.id): chunk \(name) is missing or damaged")
            }
            var part = Claviger_V1_ChunkRequest()
            (part.session, part.number, part.chunk) = (begun.session, UInt32(number), Data(chunk))
            let _: Claviger_V1_ChunkResponse = try await call(.writeChunk, part, node: begun.node)
        }
        let end = Claviger_V1_FinishBackupRequest.with { $0.session = begun.session }
        return (try await call(.finishRestore, end, node: begun.node) as Claviger_V1_RestoreResult).versionsOpened
    }

    private func call<Response: Message>(
        _ method: RestoreMethod, _ request: some Message, node: String?
    ) async throws -> Response {
        try await client.call(method, request, node: node, placement: archive.placement, timeout: timeout)
    }
}
