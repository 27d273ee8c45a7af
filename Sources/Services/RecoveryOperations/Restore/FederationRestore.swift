import Audit
import Cluster
import FederationOperations
package import KeyModel
import KeyReplication
import Raft
import ServiceCore
import Topology

/// What a restore does with the federation's part of a backup.
package struct FederationRestorePlan: Sendable {
    /// Those that the federation lacks.
    package var revocations: [Revocation] = []
    /// Those of the backup that the caller does not skip, whether they are installed or not.
    package var policies: [Policy] = []
    /// Only a directory that was set up anew and has no policy gets them.
    package var installsPolicies = false
    /// It is handed to the caller, and never applied.
    package var topology = ""
    /// Whether the backup's federation was set up apart from this one.
    package var isOfOtherFederation = false
    /// Whether this federation is a copy after the restore.
    package var isCopy = false
    /// The writes of the directory that the backup has.
    package var trail = Trail()
    /// The date of the backup, in milliseconds since 1970.
    package var time: Int64 = 0
    /// The stores of the federation that this one has replaced.
    var lostStores: [[UInt8]] = []
    /// Nil where the directory has nothing to note.
    var succession: SuccessionCommand?
}

/// Brings the revocations and policies of a backup into the directory, before the placement serves.
struct FederationRestore: Sendable {
    let federation: FederationService
    private var core: NodeCore { federation.core }

    /// Makes every check, and changes nothing. The right to restore a placement gives none over the federation.
    ///
    /// - Parameter image: nil for a backup of format 1.
    func plan(
        _ image: FederationImage?, of backup: String, into placement: PlacementName, _ options: RestoreOptions,
        in context: RequestContext
    ) async throws(KMSError) -> FederationRestorePlan {
        let keepsRecord = { (self.federation.directory.cluster?.featureLevel ?? 0) >= FeatureLevel.markedHistories }
        guard image != nil || keepsRecord() else { return FederationRestorePlan() }
        try await core.cluster.confirmDirectoryForRecovery()
        let state = federation.directory
        guard let cluster = state.cluster else { throw KMSError(Refusal(.federationNotStarted)) }
        if options.asCopy { try checkCopy(of: image, in: cluster, context) }
        var plan = FederationRestorePlan()
        if let image { plan = try await self.plan(image, of: backup, for: cluster, options, in: context) }
        plan.isCopy = options.asCopy || cluster.succession.isCopy
        if plan.isCopy { plan.lostStores = [] }
        guard keepsRecord() else { return plan }
        let own = state.placements.map(\.name)
        let named = plan.isOfOtherFederation ? Self.placements(in: plan.topology) : []
        let others = own.filter { named.contains($0.rawValue) }
        let note = SuccessionCommand.noteRestore(placement, beside: others, asCopy: options.asCopy)
        if cluster.succession(after: note, among: own) != cluster.succession { plan.succession = note }
        return plan
    }

    /// The backups of a copy count nowhere else, so the federation that is in production must never become one.
    private func checkCopy(of image: FederationImage?, in cluster: ClusterRecord, _ context: RequestContext)
        throws(KMSError)
    {
        guard !cluster.succession.isCopy else { return }
        try require(.manageNodes, for: "this federation as a copy", in: context)
        guard image?.isOf(cluster) != true else {
            throw KMSError(
                .invalidRequest,
                "this federation has made the backup, so it cannot be a copy: rehearse in a new federation")
        }
        guard !cluster.hasReplacedAnother, !cluster.succession.hasBegun else {
            throw KMSError(
                .invalidRequest,
                "this federation has already restored a backup as the original, so it cannot be a copy: rehearse in a "
                    + "new federation")
        }
    }

    /// None if the text cannot be read, which must not stop a restore.
    private static func placements(in topology: String) -> [String] {
        (try? FederationTopology.parse(topology, source: "backup"))?.placements.map(\.name) ?? []
    }

    private func plan(
        _ image: FederationImage, of backup: String, for cluster: ClusterRecord, _ options: RestoreOptions,
        in context: RequestContext
    ) async throws(KMSError) -> FederationRestorePlan {
        try FeatureLevel.require(FeatureLevel.safeRestores, inForce: cluster.featureLevel)
        let listed = cluster.revocations.map(\.subject)
        if let unknown = options.skippedRevocations.first(where: { !image.revocations.map(\.subject).contains($0) }) {
            throw KMSError(
                .invalidRequest, "the backup does not revoke \(unknown.prefix(200)), so it cannot be skipped")
        }
        var plan = FederationRestorePlan()
        plan.topology = image.topology
        plan.trail = image.trail
        plan.policies = image.policies.filter { !options.skippedPolicies.contains($0.name) }
        plan.revocations = image.revocations.filter { !(listed + options.skippedRevocations).contains($0.subject) }
        let isNew = !image.isOf(cluster)
        plan.isOfOtherFederation = isNew
        let mayInstall = isNew && federation.directory.policies.isEmpty || cluster.restoringPolicies == backup
        plan.installsPolicies = mayInstall && !plan.policies.isEmpty
        if isNew { plan.lostStores = image.stores }
        if !plan.revocations.isEmpty || isNew || !options.skippedRevocations.isEmpty {
            try require(.manageNodes, for: "its revocations", in: context)
        }
        if plan.installsPolicies { try require(.putPolicy, for: "its policies", in: context) }
        try await check(plan.revocations, beside: cluster, reach: options.reach)
        return plan
    }

    private func require(_ action: Action, for part: String, in context: RequestContext) throws(KMSError) {
        guard core.access.allowsInFederation(action, in: context) else {
            throw KMSError.denied(
                action, on: .cluster, to: context.principal, detail: "restoring the backup with \(part) requires it")
        }
    }

    /// The checks of `ca revoke`.
    private func check(
        _ added: [Revocation], beside cluster: ClusterRecord, reach: @escaping RevocationReachOf
    ) async throws(KMSError) {
        let all: [Revocation]
        do {
            all = try cluster.revocations(adding: added)
        } catch {
            throw KMSError(error)
        }
        if let own = added.first(where: { reach($0.subject).isCaller }) {
            throw KMSError(reason: .backupRevokesCaller, "the backup revokes \(own.subject), which is this caller")
        }
        let nodes = { (entry: Revocation) in reach(entry.subject).nodes(entry.subject) }
        guard let hit = added.first(where: { !nodes($0).isEmpty }) else { return }
        do {
            try await federation.requireQuorum(without: all.flatMap(nodes))
        } catch {
            throw KMSError(
                reason: .backupRevokesQuorum,
                "the backup revokes \(hit.subject), and the directory would lose its majority: give those nodes new "
                    + "certificates")
        }
    }

    /// Every step may be repeated. Returns when the holders that answer have the revocations.
    func carryOut(
        _ plan: FederationRestorePlan, of backup: String, at runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) {
        var steps: [(body: DirectoryCommand.Body, action: Action, effects: [AuditEffect])] = []
        // This comes first, because it takes disks that were turned away for the trace of an earlier restore.
        if let note = plan.succession {
            let effect = RestoreEffect.restoreNoted(placement: runtime.name.rawValue, asCopy: plan.isCopy)
            steps.append((.succession(note), .restoreBackup, [.restore(effect)]))
        }
        // An entry has 64 KiB, and a revocation up to 720 bytes.
        for part in plan.revocations.parts(of: 64) {
            let effects = part.map { AuditEffect.federation(.revoked(subject: $0.subject)) }
            steps.append((.restoreFederation(revocations: part, lostStores: []), .manageNodes, effects))
        }
        for part in plan.lostStores.parts(of: 1024) {
            let effect = AuditEffect.restore(.olderDisksTurnedAway(backup: backup))
            steps.append((.restoreFederation(revocations: [], lostStores: part), .manageNodes, [effect]))
        }
        for (place, policy) in plan.policies.enumerated() where plan.installsPolicies {
            let body = DirectoryCommand.Body.restorePolicy(
                policy, backup: backup, isLast: place + 1 == plan.policies.count)
            steps.append((body, .putPolicy, [.access(.policyRestored(name: policy.name, backup: backup))]))
        }
        var last: UInt64?
        for step in steps {
            let index = try await core.proposer.proposeToDirectory(step.body, in: context).token.index
            try await record(step.effects, as: step.action, of: step.body, at: index, in: context)
            last = index
        }
        if let last { await awaitHolders(of: runtime, having: LogIndex(last), in: context) }
    }

    /// Going on without a placement's data is as much as removing it and creating it again.
    func authorizeGoingWithoutRestore(in context: RequestContext) throws(KMSError) {
        guard core.access.allowsInFederation(.applyTopology, in: context) else {
            throw KMSError.denied(
                .applyTopology, on: .cluster, to: context.principal, detail: "going on without a restore requires it")
        }
    }

    /// Ends the directory's wait for a restore of the placement.
    func forgoRestore(at runtime: PlacementRuntime, in context: RequestContext) async throws(KMSError) {
        try authorizeGoingWithoutRestore(in: context)
        try FeatureLevel.require(FeatureLevel.markedHistories, inForce: federation.directory.cluster?.featureLevel ?? 0)
        let written = try await core.proposer.proposeToDirectory(.succession(.forgoRestore(runtime.name)), in: context)
        await awaitHolders(of: runtime, having: LogIndex(written.token.index), in: context)
    }

    private func record(
        _ effects: [AuditEffect], as action: Action, of body: DirectoryCommand.Body, at index: UInt64,
        in context: RequestContext
    ) async throws(KMSError) {
        let records = effects.map { effect in
            var record = core.begin(action, in: context).record
            record.decision = .allow
            record.rules = ["restore"]
            record.effect = effect
            core.mark(&record, after: body, at: index)
            if case .restorePolicy(let policy, _, _) = body { record.attachText(of: policy) }
            return record
        }
        try await core.recorder.write(records)
    }

    /// A holder that does not answer has to catch up before it serves, and is not waited for.
    private func awaitHolders(of runtime: PlacementRuntime, having index: LogIndex, in context: RequestContext) async {
        var behind = runtime.view.holders.map { ReplicaID($0.replica) }
        while !behind.isEmpty, context.remaining > .seconds(2), !Task.isCancelled {
            let logs = await LogReport.ask(each: behind, about: GroupID.directory, from: core)
            behind = logs.filter { $0.value.commit < index }.map(\.key)
            if !behind.isEmpty { try? await Task.sleep(for: .milliseconds(20)) }
        }
    }
}

extension Array {
    fileprivate func parts(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0...].prefix(size)) }
    }
}
