import Audit
import Backup
import Bytes
import Cluster
package import KeyCrypto
package import KeyModel
import KeyReplication

/// Restores backups into empty placements, and rehearses that. Shares come together here, inside the jurisdiction,
/// and nowhere else.
package final class RestoreService: Sendable {
    private let service: KeyService
    private let keys: NodeKeys
    private let founder: GroupFounder
    private let sessions = Sessions<RestoreJob>()

    package init(service: KeyService, keys: NodeKeys) {
        self.service = service
        self.keys = keys
        founder = GroupFounder(service: service)
    }

    /// Ends forgotten sessions until cancelled.
    package func run() async { await repeatUntilCancelled(every: .seconds(60)) { sessions.closeIdle() } }

    /// The public key that shares are released to, if this node is to hold the placement.
    package func releaseKey(for placement: String) throws(KMSError) -> [UInt8] {
        _ = try service.runtime(of: try PlacementName(placement))
        return keys.publicKey
    }

    /// Opens a backup by released shares, or by epoch keys that this node still has. Returns the session.
    package func begin(
        _ file: [UInt8], shares: [[UInt8]], isRehearsal: Bool, in context: RequestContext
    ) async throws(KMSError) -> [UInt8] {
        try await audited(isRehearsal: isRehearsal, in: context) { record in
            let manifest = try BackupManifest(file: file)
            let name = try PlacementName(manifest.placement)
            let runtime = try service.runtime(of: name)
            let placement = try authorize(at: runtime, isRehearsal: isRehearsal, in: context, record: &record)
            let released = try shares.map(EpochShare.init(file:))
            let custodians = Set(released.map(\.label.custodian)).sorted().joined(separator: ", ")
            record.effect =
                "\(isRehearsal ? "rehearsal" : "restore") of backup \(manifest.id) begun, shares: [\(custodians)]"
            guard manifest.cluster == Hexadecimal.encode(service.clusterID) else {
                throw BackupError(
                    "the backup is of another federation: its keys are bound to cluster \(manifest.cluster)")
            }
            guard placement.allowedJurisdictions.allSatisfy(manifest.jurisdictions.contains) else {
                throw KMSError(
                    .sovereigntyViolation,
                    "the backup must stay under \(manifest.jurisdictions.joined(separator: ", ")), "
                        + "and placement \(name) allows more")
            }
            let epochKeys = try manifest.epochs.map { try key(of: $0, in: manifest, from: released) }
            _ = try BackupManifest(file: file, authenticatedBy: BackupCipher(epochKey: epochKeys[epochKeys.count - 1]))
            if !isRehearsal {
                try await founder.prepare(runtime, for: manifest.position, in: context)
                _ = try await service.change(
                    .backup(.beginRestore(backup: manifest.id)), at: runtime, [], context, &record)
            }
            let session = try service.randomBytes(16)
            let job = try RestoreJob(
                manifest, keys: epochKeys, at: runtime, of: service, rehearsing: isRehearsal ? placement : nil)
            sessions.open(job, as: session, for: context)
            return session
        }
    }

    /// Takes a chunk. Policies are not asked again: the backup's own ones take their place on the way.
    package func take(
        _ chunk: [UInt8], as number: Int, of session: [UInt8], in context: RequestContext
    ) async throws(KMSError) {
        try await continued(session, in: context) { job, record in
            (record.effect, record.bytesIn) = ("chunk \(number) of backup \(job.manifest.id)", UInt64(chunk.count))
            try await job.take(chunk, as: number, in: context)
        }
    }

    /// Lets the placement serve. Returns how many versions a rehearsal has opened.
    package func finish(_ session: [UInt8], in context: RequestContext) async throws(KMSError) -> Int {
        try await continued(session, in: context) { job, record in
            try await job.checkWhole()
            let manifest = job.manifest
            record.effect = "backup \(manifest.id) \(job.isRehearsal ? "rehearsed" : "restored"): \(manifest.keys) keys"
            if !job.isRehearsal {
                _ = try await service.change(.backup(.finishRestore), at: job.runtime, session, context, &record)
            }
            sessions.close(session)
            return await job.versions
        }
    }

    private func continued<Value: Sendable>(
        _ session: [UInt8], in context: RequestContext, _ body: (RestoreJob, inout AuditRecord) async throws -> Value
    ) async throws(KMSError) -> Value {
        let found = Result { () throws(KMSError) in try sessions.find(session, for: context) }
        return try await audited(isRehearsal: (try? found.get())?.isRehearsal ?? false, in: context) { record in
            let job = try found.get()
            (record.placement, record.decision, record.rules) = (job.runtime.name.rawValue, .allow, ["session"])
            return try await body(job, &record)
        }
    }

    /// A rehearsal shows its caller nothing, so whoever may make backups may try them.
    private func audited<Value: Sendable>(
        isRehearsal: Bool, in context: RequestContext, _ body: (inout AuditRecord) async throws -> Value
    ) async throws(KMSError) -> Value {
        try await service.audited(isRehearsal ? .createBackup : .restoreBackup, in: context) { record in
            do {
                return try await body(&record)
            } catch let error as BackupError {
                throw KMSError(.invalidRequest, error.description)
            } catch let error as CodecError {
                throw KMSError(.invalidRequest, "the backup has what this version does not know: \(error)")
            }
        }
    }

    /// A replica without rows has no rule of its own, and goes by the directory's.
    private func authorize(
        at runtime: PlacementRuntime, isRehearsal: Bool, in context: RequestContext, record: inout AuditRecord
    ) throws(KMSError) -> Placement {
        record.placement = runtime.name.rawValue
        guard let placement = runtime.view.placement?.placement ?? service.directory.state.placement(runtime.name),
            context.jurisdiction.map(placement.allowedJurisdictions.contains) ?? true
        else { throw KMSError(.permissionDenied, "this caller may not do this") }
        var checked = context
        checked.jurisdiction = nil
        // Policies that are half restored cannot be changed, so they must not lock out who would go on.
        let policies = runtime.view.placement?.restoreRefusal == nil ? runtime.view.policies : CompiledPolicies([])
        try service.authorize(
            isRehearsal ? .createBackup : .restoreBackup, AccessTarget(placement: runtime.name), by: policies,
            in: checked,
            record: &record)
        return placement
    }

    private func key(
        of epoch: BackupManifest.Epoch, in manifest: BackupManifest, from shares: [EpochShare]
    ) throws(BackupError) -> SharedSecret {
        let store = service.materials.epochs
        let isHeld = store.list().contains {
            $0.id.placement == manifest.placement && $0.id.epoch == epoch.number
                && Hexadecimal.encode($0.checkValue) == epoch.checkValue
        }
        // Who brings shares wants them tried.
        if shares.isEmpty, isHeld, let key = store.get(placement: manifest.placement, epoch: epoch.number) {
            return key
        }
        return try EpochShare.combine(shares, to: epoch, of: manifest, at: keys)
    }
}

extension BackupManifest {
    /// Backups of format 1 do not say how many restores came before them.
    var position: HistoryPosition { HistoryPosition(generation: generation ?? 0, term: term, index: index) }
}
