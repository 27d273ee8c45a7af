import Audit
import KeyModel
import KeyReplication
import RemnantOperations
import ServiceCore

/// How a restore begins, given what the placement has. A rehearsal and the real run decide that alike.
struct RestoreStart: Sendable {
    /// A restore that has written nothing for this long counts as interrupted.
    private static let quietTime = Duration.milliseconds(1500)
    /// More entries than one chunk makes. A node may finish its chunk after the command has died.
    private static let entriesOfLiveRestore: UInt64 = 32

    let step: RestoreStartStep
    /// Whether the placement has to be closed for the source first.
    private var closesFirst = false
    private let source: RestoreSource
    private var origin: Restoration.Origin { source.origin }
    private let options: RestoreOptions
    private let runtime: PlacementRuntime
    private let core: NodeCore
    /// Nil in a replica without rows.
    private let present: PlacementRecord?

    /// Throws where the backup cannot be restored now, and says what to do.
    init(
        _ source: RestoreSource, _ options: RestoreOptions, at runtime: PlacementRuntime, of core: NodeCore,
        in context: RequestContext
    ) async throws(KMSError) {
        self.source = source
        self.options = options
        self.runtime = runtime
        self.core = core
        let record = try await Self.recordAtRest(of: runtime, in: context)
        present = record
        guard let record else {
            step = .load
            return
        }
        guard !options.givesWay(at: runtime) else {
            (step, closesFirst) = try RestoreStartStep.givingWay(
                from: record, in: runtime.view, to: source.origin, opening: options.opening)
            return
        }
        step = try RestoreStartStep.next(
            from: record, in: runtime.view, to: source.origin, opening: options.opening, replaces: options.replaces)
    }

    /// The placement's record, once it is plain that no other restore is running.
    private static func recordAtRest(
        of runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) -> PlacementRecord? {
        var record = runtime.view.placement
        guard let first = record?.restoration, first.stage == .loading else { return record }
        var quietSince = ContinuousClock.now
        while .now - quietSince < quietTime {
            try? await Task.sleep(for: .milliseconds(50))
            let latest = runtime.view.placement
            if latest?.restoration != record?.restoration { quietSince = .now }
            record = latest
            guard let now = latest?.restoration, now.attempt == first.attempt, now.stage == .loading,
                now.entries &- first.entries <= entriesOfLiveRestore, !Task.isCancelled, context.deadline > .now
            else {
                throw KMSError(
                    reason: .restoreRunning(runtime.name),
                    "another restore of placement \(runtime.name) is running: let it finish")
            }
        }
        return record
    }

    /// How many approvers the real run would wait for.
    func missingApprovals(for requester: String) throws(KMSError) -> UInt32 {
        guard !closesFirst else {
            return try runtime.view.missingApprovals(for: requester) { $0.contains("by \(source.name.phrase), with") }
        }
        guard let present, step != .redo, present.restoring != origin.backup else { return 0 }
        guard step == .load || present.needsApproval(toBeReplacedBy: origin.backup) else { return 0 }
        return try runtime.view.missingApprovals(for: requester) { $0.contains("\"\(origin.backup)\", with") }
    }

    /// Closes the placement for the rows of the backup. Returns the attempt, at the feature level that counts them.
    func carryOut(keepingRowsIn remnants: RemnantKeeper, call: inout Call) async throws(KMSError) -> UInt64? {
        guard runtime.view.featureLevel >= FeatureLevel.safeRestores else {
            guard !options.replaces, options.opening.firstStage == nil else {
                throw KMSError(Refusal(.upgradeNotFinished))
            }
            try await core.proposer.propose(
                .backup(.beginRestore(backup: origin.backup)), idempotencyKey: [], call: &call)
            return nil
        }
        let present = closesFirst ? try await close(call: &call) : present
        var seen = present?.restoration?.attempt ?? 0
        if step == .replace {
            // A rehearsal compares the rows with the backup's, but a caller need not make one.
            if present?.hasReplaceableSurvivor == true { try await remnants.keep(runtime.group, of: runtime.name) }
            let effect = exchange(&call.record.effect, with: .restore(.rowsGivenUp(forBackup: origin.backup)))
            let replacement = Restoration.Replacement(backup: origin.backup, position: origin.position)
            try await core.proposer.abandonRestore(seen, for: replacement, at: runtime, idempotencyKey: [], call: &call)
            call.record.effect = effect
            seen = 0
        }
        let begin = RestoreStep.begin(origin, generation: options.generation, after: seen, options.opening)
        try await core.proposer.propose(.backup(.restoration(begin)), idempotencyKey: [], call: &call)
        // The entry may stand in the log twice, so its index does not tell the attempt. Whoever took over since has
        // named this one, and the two then write the same rows.
        guard let restoration = runtime.view.placement?.restoration, restoration.origin == origin,
            restoration.stage == .loading
        else { throw KMSError(Refusal(.restoreTakenOver)) }
        return restoration.attempt
    }

    /// Uses up the approval, and returns the record after it. The later steps need none, also after a kill.
    private func close(call: inout Call) async throws(KMSError) -> PlacementRecord {
        let noted = try await core.note(source, at: runtime, call: &call)
        let effect = exchange(&call.record.effect, with: .restore(.closedForSource(origin.backup)))
        let giveWay = HistoryCommand.giveWay(to: noted.name, digest: noted.digest)
        try await core.proposer.propose(.backup(.history(giveWay)), idempotencyKey: [], call: &call)
        call.record.effect = effect
        guard let record = runtime.view.placement, record.successor == origin.backup else {
            throw KMSError(Refusal(.restoreTakenOver))
        }
        return record
    }
}

extension Proposer {
    /// Gives the rows of a restore or a recovery up, and returns when the last one is gone.
    func abandonRestore(
        _ attempt: UInt64, for replacement: Restoration.Replacement?, at runtime: PlacementRuntime,
        idempotencyKey: [UInt8], call: inout Call
    ) async throws(KMSError) {
        let step = RestoreStep.abandon(attempt: attempt, replacement: replacement)
        try await propose(.backup(.restoration(step)), idempotencyKey: idempotencyKey, call: &call)
        while runtime.view.rules.stage == .discarding {
            try await proposeRepeatable(.backup(.restoration(.discard)), at: runtime, in: call.context)
        }
    }
}

extension KeyView {
    /// How many approvers have yet to sign the requester's request with such a summary. Throws if too few could.
    func missingApprovals(for requester: String, isMeant: (String) -> Bool) throws(KMSError) -> UInt32 {
        let approvers = approvers
        guard !approvers.isEmpty else { return 0 }
        guard approvers.members.count(where: { $0.principal != requester }) >= approvers.required else {
            throw KMSError(Refusal(.tooFewEligibleApprovers))
        }
        let request = approvalRequests.last { $0.requester == requester && isMeant($0.summary) }
        guard let request, request.state(under: approvers) != .rejected else { return approvers.required }
        let signed = UInt32(request.voters(approving: true, among: approvers).count)
        return approvers.required - min(signed, approvers.required)
    }
}
