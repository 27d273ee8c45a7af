import Administration
package import Backup
package import ClientAPI
import FoundationEssentials
package import NIOCore
import SwiftProtobuf

/// Carries the files of a backup from an archive to a node. All of it is ciphertext here.
package struct RestoreTransfer {
    let client: FailoverClient
    let archive: BackupArchive
    let timeout: TimeAmount

    package init(_ client: FailoverClient, _ archive: BackupArchive, timeout: TimeAmount) {
        self.client = client
        self.archive = archive
        self.timeout = timeout
    }

    /// Sends a backup to a node, or to any holder, as 0.2 does: a rehearsal only opens it, and returns how many
    /// versions it has opened.
    @discardableResult
    package func restore(_ file: [UInt8], shares: [EpochShare], node: String?, isRehearsal: Bool) async throws -> UInt64
    {
        let manifest = try BackupManifest(file: file)
        var request = Claviger_V1_BeginRestoreRequest()
        request.manifest = Data(file)
        request.rehearsal = isRehearsal
        request.shares = try Self.files(of: shares, for: manifest)
        let begun: Claviger_V1_BackupSession = try await call(.beginRestore, request, node: node)
        return try await write(manifest, to: begun.session, at: begun.node).versionsOpened
    }

    /// What a node has found out about a backup and its placement.
    package struct Findings: Sendable {
        /// Nil where the node is too old for these checks.
        package var missingApprovals: UInt32?
        package var federation: FederationPart?
        package var protections: BackupProtections?
        package var resourceCounts = ResourceTally()
    }

    /// Restores a whole placement, or rehearses that with every check.
    @discardableResult
    package func restore(
        _ file: [UInt8], shares: [EpochShare], node: String?, as options: Claviger_V1_StartRestoreRequest
    ) async throws -> Findings {
        let manifest = try BackupManifest(file: file)
        var request = options
        request.manifest = Data(file)
        request.shares = try Self.files(of: shares, for: manifest)
        let begun: Claviger_V1_StartRestoreResponse
        do {
            begun = try await call(.startRestore, request, node: node)
        } catch let error as ClientError where error.code == .unsupported {
            guard !options.redo, !options.hold, !options.replace, !options.asCopy else { throw error }
            try await restore(file, shares: shares, node: node, isRehearsal: options.rehearsal)
            return Findings()
        }
        guard begun.asCopy == options.asCopy else {
            throw CommandFailure("node \(begun.node) runs an older release, which cannot restore a copy: upgrade it")
        }
        guard !begun.session.isEmpty else { return Findings(missingApprovals: begun.missingApprovals) }
        return Findings(begun, try await write(manifest, to: begun.session, at: begun.node))
    }

    /// Restores a tenant or a key, or rehearses that.
    package func restorePart(
        _ file: [UInt8], shares: [EpochShare], node: String?, as options: Claviger_V1_StartRestoreRequest
    ) async throws -> (restored: Claviger_V1_RestoredKeys, missingApprovals: UInt32) {
        let manifest = try BackupManifest(file: file)
        var request = options
        request.manifest = Data(file)
        request.shares = try Self.files(of: shares, for: manifest)
        let begun: Claviger_V1_StartRestoreResponse = try await call(.startPartialRestore, request, node: node)
        var restored = Claviger_V1_RestoredKeys()
        for number in manifest.chunks.indices {
            var part = Claviger_V1_PartialChunkRequest()
            part.session = begun.session
            part.number = UInt32(number)
            part.chunk = try await chunk(number, of: manifest)
            let reply: Claviger_V1_RestoredKeys = try await call(.writePartialChunk, part, node: begun.node)
            restored.keys += reply.keys
            restored.resources += reply.resources
        }
        return (restored, begun.missingApprovals)
    }

    private func write(_ manifest: BackupManifest, to session: Data, at node: String) async throws
        -> Claviger_V1_RestoreResult
    {
        for number in manifest.chunks.indices {
            var part = Claviger_V1_ChunkRequest()
            part.session = session
            part.number = UInt32(number)
            part.chunk = try await chunk(number, of: manifest)
            let _: Claviger_V1_ChunkResponse = try await call(.writeChunk, part, node: node)
        }
        let end = Claviger_V1_FinishBackupRequest.with { $0.session = session }
        return try await call(.finishRestore, end, node: node)
    }

    func chunk(_ number: Int, of manifest: BackupManifest) async throws -> Data {
        guard let chunk = try await archive.chunk(manifest.chunks[number]) else {
            throw CommandFailure("backup \(manifest.id): chunk \(manifest.chunks[number]) is missing or damaged")
        }
        return Data(chunk)
    }

    private static func files(of shares: [EpochShare], for manifest: BackupManifest) throws -> [Data] {
        let files = try shares.filter { manifest.epochs.contains($0.label.epoch) }.map { Data(try $0.file()) }
        guard shares.isEmpty || !files.isEmpty else {
            throw CommandFailure(
                "none of the shares belongs to an epoch of backup \(manifest.id), so they were released for another "
                    + "backup: have the custodians run `claviger custodian release` again, and pass the new files")
        }
        return files
    }

    private func call<Response: Message>(
        _ method: RestoreMethod, _ request: some Message, node: String?
    ) async throws -> Response {
        let watch = SessionWatch.start(of: node, client, timeout: timeout)
        defer { watch?.cancel() }
        return try await client.call(method, request, node: node, placement: archive.placement, timeout: timeout)
    }
}

extension RestoreTransfer.Findings {
    init(_ begun: Claviger_V1_StartRestoreResponse, _ result: Claviger_V1_RestoreResult) {
        self.init(
            missingApprovals: begun.missingApprovals,
            federation: result.hasFederation ? FederationPart(result.federation) : nil,
            protections: result.hasProtections ? BackupProtections(result.protections) : nil,
            resourceCounts: ResourceTally(result.resources))
    }
}
