import Audit
import Backup
package import KeyModel
import KeyReplication
import RemnantOperations
package import ServiceCore

/// A backup or a remnant, as a caller names it for a merge or a discard.
package struct SourceRequest: Sendable {
    package let placement: String
    package let name: SourceName
    /// Of a backup. A discard needs none for a backup that is on record.
    package var manifest: [UInt8] = []
    package var shares: [[UInt8]] = []
    /// Of a remnant's own approvers.
    package var approvals: [ApprovalVote] = []
    package var isRehearsal = false

    package init(_ name: SourceName, of placement: String) {
        self.name = name
        self.placement = placement
    }
}

/// Merges and discards sources. The rules are in `docs/design/recovery.md`.
extension RestoreService {
    private static let maximumTakenSecrets = 1000

    /// Opens a source. The real run uses up its approval here.
    ///
    /// - Parameter takenSecrets: names of secrets whose newest value in the source becomes their next version.
    package func beginMerge(_ request: SourceRequest, takingSecrets takenSecrets: [String], in context: RequestContext)
        async throws(KMSError) -> StartedRestore
    {
        try await serve(.restoreBackup, in: context) { call in
            let (runtime, placement) = try await enter(for: request, call: &call)
            guard takenSecrets.count <= Self.maximumTakenSecrets else {
                throw KMSError(.invalidRequest, "one merge takes at most \(Self.maximumTakenSecrets) secrets")
            }
            let taken = try takenSecrets.map(SecretName.init(parsing:)).filter { $0.placement == runtime.name }
            let shares = try request.shares.map(EpochShare.init(file:))
            let custodians = Set(shares.map(\.label.custodian)).sorted()
            call.record.effect = .restore(
                .sourceOpened(request.name.description, custodians: custodians, isRehearsal: request.isRehearsal))
            let source =
                request.name.isRemnant
                ? try RestoreSource(
                    await remnants.open(request.name, of: runtime.name), for: placement, at: runtime, of: core)
                : try RestoreSource(
                    request.manifest, shares: shares, for: placement, at: runtime, of: core, nodeKeys: keys)
            var started = StartedRestore(chunks: source.chunkCount)
            started.consent = source.remnant?.source.consent(
                to: .merge, votes: request.approvals, at: runtime, in: context)
            guard request.isRehearsal || started.consent?.isGiven != false else { return started }
            let wasReadBefore = runtime.view.ledger.source(source.name)?.state == .partlyMerged
            if request.isRehearsal {
                started.missingApprovals = try missingApprovals(toMerge: source.name, at: runtime, in: context)
            } else {
                let digest = try await core.note(source, at: runtime, call: &call).digest
                if !hasPermit(for: source.name, at: runtime, in: context) {
                    let begin = HistoryCommand.beginMerge(source.name, digest: digest)
                    try await core.proposer.propose(.backup(.history(begin)), idempotencyKey: [], call: &call)
                }
            }
            started.session = try core.randomBytes(16)
            let run = MergeRun(source, isRehearsal: request.isRehearsal, at: runtime, of: core)
            mergeSessions.open(
                MergeJob(run, takingSecrets: taken, wasReadBefore: wasReadBefore), as: started.session, for: context)
            return started
        }
    }

    /// Takes a chunk, and returns what became of the rows that end with it. The last chunk ends the merge.
    package func takeMerged(
        _ chunk: [UInt8], as number: Int, of session: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> MergedChunk {
        try await serve(.restoreBackup, in: context) { call in
            let job = try mergeSessions.find(session, for: context)
            call.allow(at: job.runtime, by: ["session"])
            call.record.effect = .restore(.sourceChunk(number, source: job.name.description))
            call.record.bytesIn = UInt64(chunk.count)
            return try await job.take(chunk, as: number, in: context)
        }
    }

    /// Gives up all that only the source has. The result has no session.
    package func discard(_ request: SourceRequest, in context: RequestContext) async throws(KMSError) -> StartedRestore
    {
        try await serve(.restoreBackup, in: context) { call in
            let (runtime, _) = try await enter(for: request, call: &call)
            let name = request.name
            call.record.effect = .restore(.sourceDiscarded(name.description, isRehearsal: request.isRehearsal))
            var result = StartedRestore()
            // Opening puts a remnant on record. The record names its approvers, also if it is damaged or out of reach.
            if name.isRemnant, runtime.view.ledger.source(name) == nil {
                _ = try? await remnants.open(name, of: runtime.name)
            }
            var recorded = runtime.view.ledger.source(name)
            result.consent = recorded?.consent(to: .discard, votes: request.approvals, at: runtime, in: context)
            let isAtHand = !name.isRemnant && !request.manifest.isEmpty
            guard isAtHand || recorded != nil else {
                throw KMSError(Refusal(.noSuchSource, .name(name.description)))
            }
            guard !request.isRehearsal, result.consent?.isGiven != false else {
                call.record.effect = .restore(.sourceDiscarded(name.description, isRehearsal: true))
                result.missingApprovals = try runtime.view.missingApprovals(for: context.principal) {
                    $0 == "discard \(name.phrase)"
                }
                return result
            }
            if isAtHand {
                try await core.noteBackup(request.manifest, at: runtime, call: &call)
                recorded = runtime.view.ledger.source(name)
            }
            guard recorded?.state != .discarded else { return result }
            let discard = HistoryCommand.discard(name, digest: recorded?.digest ?? [])
            try await core.proposer.propose(.backup(.history(discard)), idempotencyKey: [], call: &call)
            return result
        }
    }

    /// A source has rows of all tenants, so the right on some of them is not enough.
    private func enter(for request: SourceRequest, call: inout Call) async throws -> (PlacementRuntime, Placement) {
        let runtime = try await core.enterPlacement(request.placement, call: &call)
        let placement = try authorize(.restoreBackup, at: runtime, call: &call)
        let target = AccessTarget(placement: runtime.name)
        let decision = core.access.decide(call.context.request(.restoreBackup, on: target), by: runtime.view.policies)
        guard !decision.isPartial else {
            call.record.decision = .deny
            throw KMSError.denied(
                .restoreBackup, on: target, to: call.context.principal, detail: "it is needed for all tenants and keys")
        }
        try FeatureLevel.require(FeatureLevel.markedHistories, inForce: runtime.view.featureLevel)
        if let refusal = runtime.view.placement?.restoreRefusal {
            throw KMSError(reason: .placementNotOpen(refusal), refusal.message)
        }
        if !request.name.isRemnant, !request.manifest.isEmpty {
            let manifest = try BackupManifest(file: request.manifest)
            guard manifest.id == request.name.id, manifest.placement == request.placement else {
                throw BackupError("the manifest is not that of \(request.name.phrase) of placement \(runtime.name)")
            }
        }
        return (runtime, placement)
    }

    /// An interrupted merge goes on under its approval, as long as enough of that one's time is left.
    private func hasPermit(for name: SourceName, at runtime: PlacementRuntime, in context: RequestContext) -> Bool {
        let permit = runtime.view.ledger.source(name)?.permits.first { $0.requester == context.principal }
        return permit.map { (core.wallClock() - $0.grantedAt).magnitude < PartialRestore.lifetime / 2 } ?? false
    }

    private func missingApprovals(toMerge name: SourceName, at runtime: PlacementRuntime, in context: RequestContext)
        throws(KMSError) -> UInt32
    {
        guard !hasPermit(for: name, at: runtime, in: context) else { return 0 }
        return try runtime.view.missingApprovals(for: context.principal) { $0 == "merge \(name.phrase)" }
    }
}

extension MergeSource {
    /// Nil unless the remnant's own approvers must sign.
    func consent(
        to purpose: RemnantConsent.Purpose, votes: [ApprovalVote], at runtime: PlacementRuntime,
        in context: RequestContext
    ) -> RemnantConsent? {
        // While other rows are on their way in or out, their approvers are not the ones who have decided.
        let restoration = runtime.view.placement?.restoration
        let isInFlux = restoration?.stage == .loading || restoration?.stage == .discarding
        let present = isInFlux ? restoration?.formerApprovers ?? ApproverSet() : runtime.view.approvers
        return RemnantConsent(
            to: purpose, self, of: runtime.name, beside: present, requester: context.principal,
            votes: votes)
    }
}
