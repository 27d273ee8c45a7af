import Audit
import Backup
package import KeyModel
import KeyReplication
package import ServiceCore

/// Restores one tenant or one key into a running placement.
extension RestoreService {
    /// The changes stay in memory for the length of a session.
    private static let maximumChangeBytes = 256 << 10

    /// Opens a backup for a tenant's keys, or with `key` for one of them. The real run uses up its approval here.
    /// `changes` are texts of `RepeatedChange`, which are made to the backup's keys before they are added.
    package func beginPartial(
        _ file: [UInt8], shares: [[UInt8]], tenant: String, key: String, changes: [String] = [], isRehearsal: Bool,
        in context: RequestContext
    ) async throws(KMSError) -> StartedRestore {
        try await serve(.restoreBackup, in: context) { call in
            let manifest = try BackupManifest(file: file)
            let runtime = try await core.enterPlacement(manifest.placement, call: &call)
            let tenant = try TenantName(tenant)
            let name = key.isEmpty ? nil : try KeyName(placement: runtime.name, tenant: tenant, key: key)
            let scope = PartialRestore(backup: manifest.id, tenant: tenant, key: name)
            let present = try authorize(scope, at: runtime, call: &call)
            let changes = try Self.changes(changes, limit: Self.maximumChangeBytes)
            let released = try shares.map(EpochShare.init(file:))
            let custodians = Set(released.map(\.label.custodian)).sorted()
            call.record.effect = .restore(
                .partBegun(backup: manifest.id, custodians: custodians, isRehearsal: isRehearsal))
            if !changes.isEmpty { call.record.notes.append(.restore(.withLaterChanges(count: changes.count))) }
            let source = try RestoreSource(
                file, shares: released, for: present.placement, at: runtime, of: core, nodeKeys: keys)
            var started = StartedRestore(session: try core.randomBytes(16))
            if !isGranted(scope, in: present, to: context.principal) {
                if isRehearsal {
                    started.missingApprovals = try runtime.view.missingApprovals(for: context.principal) {
                        $0.contains("\(name?.description ?? "tenant \(tenant)") from backup \"\(manifest.id)\"")
                    }
                } else {
                    let begin = BackupCommand.restoration(.beginPartial(scope))
                    try await core.proposer.propose(.backup(begin), idempotencyKey: [], call: &call)
                }
            }
            let job = PartialRestoreJob(
                source, scope: scope, changes: changes, isRehearsal: isRehearsal, at: runtime, of: core)
            partialSessions.open(job, as: started.session, for: context)
            return started
        }
    }

    /// Takes a chunk, and returns what became of the items that end with it. The last chunk ends the restore.
    package func takePartial(
        _ chunk: [UInt8], as number: Int, of session: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> RestoredChunk {
        try await serve(.restoreBackup, in: context) { call in
            let job = try partialSessions.find(session, for: context)
            call.allow(at: job.runtime, by: ["session"])
            call.record.tenant = job.scope.tenant.rawValue
            call.record.effect = .restore(.chunk(number, backup: job.scope.backup))
            call.record.bytesIn = UInt64(chunk.count)
            return try await job.take(chunk, as: number, in: context)
        }
    }

    /// An interrupted restore goes on under its approval, as long as enough of that one's time is left.
    private func isGranted(_ scope: PartialRestore, in record: PlacementRecord, to principal: String) -> Bool {
        guard let granted = record.partialRestore else { return false }
        let isSame = granted.backup == scope.backup && granted.tenant == scope.tenant && granted.key == scope.key
        let isRecent = (core.wallClock() - granted.grantedAt).magnitude < PartialRestore.lifetime / 2
        return isSame && isRecent && granted.requester == principal
    }

    /// The right on the tenant or the key is enough. The job asks again for each key, whose tags are not known here.
    private func authorize(
        _ scope: PartialRestore, at runtime: PlacementRuntime, call: inout Call
    ) throws(KMSError) -> PlacementRecord {
        call.record.tenant = scope.tenant.rawValue
        var target = AccessTarget(placement: runtime.name, tenant: scope.tenant)
        if let name = scope.key {
            call.record.describe(name)
            target = runtime.view.target(name)
        }
        try requireOperator(in: runtime.view.rules.stage, call: &call)
        try core.authorize(target, call: &call)
        try FeatureLevel.require(FeatureLevel.safeRestores, inForce: runtime.view.featureLevel)
        guard let present = runtime.view.placement else { throw KMSError(Refusal(.groupNotInitialized)) }
        if let refusal = present.restoreRefusal { throw KMSError(reason: .placementNotOpen(refusal), refusal.message) }
        guard !present.isClosed else { throw KMSError(Refusal(.placementBeingRemoved, .placement(runtime.name))) }
        return present
    }
}
