import Audit
import KeyCrypto
package import KeyModel
import KeyReplication
package import ServiceCore

/// Answers the pulls of partners. Material and leases leave only after the log entry that records them is applied.
package struct PullService: Sendable {
    /// The most versions whose material one answer has, over all of its keys. The next pull brings the others.
    static let maximumVersions = PublishedKey.maximumDelivered(of: .aes256)

    let core: NodeCore

    /// Returns an answer for each report. Each report that writes has an audit record, and the pull itself has none.
    package func pull(_ pull: SealedPull, in context: RequestContext) async throws(KMSError) -> [SealedAnswer] {
        try await core.serve(.pullKeys, in: context) { call in
            let (runtime, partner, site) = try await admit(pull, call: &call)
            let responders = responders(to: pull.request, of: partner, at: site, in: runtime.view)
            let outcomes = await record(responders, at: runtime, admittedBy: call)
            var answers: [SealedAnswer] = []
            for (responder, outcome) in zip(responders, outcomes) {
                answers.append(try await answer(of: responder, after: outcome, to: pull, at: runtime))
            }
            runtime.pulls.noteAnswer(
                to: partner, versions: answers.reduce(0) { $0 + $1.material.count },
                isComplete: answers.allSatisfy { $0.failure == nil }, now: monotonicNow())
            call.omitRecord()
            return answers
        }
    }

    private func admit(_ pull: SealedPull, call: inout Call) async throws(KMSError)
        -> (runtime: PlacementRuntime, partner: String, site: PartnerSite)
    {
        let runtime = try await core.enter(.placement(pull.ownerPlacement), call: &call)
        let name = try core.authorizePartnerNode(call: &call).name
        guard runtime.pulls.admit(reports: pull.request.reports.count, from: name, now: monotonicNow()) else {
            throw KMSError(
                .quotaExceeded,
                "a node takes at most \(PullLog.maximumReports) reports of a partner in "
                    + "\(PullRequest.interval / 1000) s"
            )
        }
        try pull.request.check()
        guard pull.recipient.count == RecipientKey.publicKeySize else { throw KMSError(Refusal(.malformedPull)) }
        try await core.quorumRead(of: runtime, in: call.context)
        // This replica may have learned only now that the partner was removed or replaced.
        let partner = try core.authorizePartnerNode(call: &call)
        guard pull.ownerCluster == core.clusterID else {
            throw KMSError(
                .invalidRequest,
                "the pull is meant for another federation: the subscriber must add its partner again, from a new "
                    + "output of `claviger partner describe`")
        }
        guard let site = partner.site, site.cluster == pull.subscriberCluster, site.placement == pull.request.placement
        else {
            throw KMSError(
                .invalidRequest,
                "placement \(runtime.name) knows another placement or federation as the partner \(partner.name): its "
                    + "operators must add the partner from `claviger partner describe \(pull.request.placement)`")
        }
        return (runtime, partner.name, site)
    }

    /// A report whose versions exceed what is left of the pull's limit gets none of them.
    private func responders(to request: PullRequest, of partner: String, at site: PartnerSite, in view: KeyView)
        -> [PullResponder]
    {
        let now = core.wallClock()
        var room = Self.maximumVersions
        return request.reports.map { report in
            let whole = PullResponder(to: report, of: request, partner: partner, site: site, in: view, now: now)
            let count = whole.delivery?.versions.count ?? 0
            guard count > room else {
                room -= count
                return whole
            }
            return PullResponder(
                to: report, of: request, partner: partner, site: site, in: view, now: now, grants: false)
        }
    }

    /// Proposes all commands at once, so that they share the syncs of the log. Nil stands for a report without one.
    private func record(_ responders: [PullResponder], at runtime: PlacementRuntime, admittedBy call: Call) async
        -> [Result<CommandOutcome, KMSError>?]
    {
        await withTaskGroup(of: Recorded.self) { group in
            for (place, responder) in responders.enumerated() {
                guard let command = responder.command, let key = responder.delivery?.key else { continue }
                group.addTask {
                    let outcome = await record(command, of: key, at: runtime, admittedBy: call)
                    return Recorded(place: place, outcome: outcome)
                }
            }
            var outcomes = [Result<CommandOutcome, KMSError>?](repeating: nil, count: responders.count)
            for await recorded in group { outcomes[recorded.place] = recorded.outcome }
            return outcomes
        }
    }

    private struct Recorded: Sendable {
        let place: Int
        let outcome: Result<CommandOutcome, KMSError>
    }

    private func record(
        _ command: KeyCommand.Body, of key: KeyID, at runtime: PlacementRuntime, admittedBy pull: Call
    ) async -> Result<CommandOutcome, KMSError> {
        var context = pull.context
        // The answer must still bring the key's states if the log takes no entry.
        context.deadline -= context.remaining / 4
        do throws(KMSError) {
            let outcome = try await core.serve(.pullKeys, in: context) { call in
                call.allow(at: runtime, by: pull.record.rules)
                if let name = runtime.view.key(key)?.key.name { call.record.describe(name) }
                call.record.keyID = key.bytes
                // The command may stand in the log twice. Idempotency records of renewals would push callers' out.
                return try await core.proposer.propose(command, idempotency: nil, call: &call).value
            }
            return .success(outcome)
        } catch {
            return .failure(error)
        }
    }

    /// One key that fails does not keep the states of the others from the partner.
    private func answer(
        of responder: PullResponder, after outcome: Result<CommandOutcome, KMSError>?, to pull: SealedPull,
        at runtime: PlacementRuntime
    ) async throws(KMSError) -> SealedAnswer {
        let response = responder.response(after: try? outcome?.get(), in: runtime.view, now: core.wallClock())
        var sealed = SealedAnswer(response.answer)
        if let error = outcome?.failure, error.code != .generationConflict { sealed.failure = error.code }
        guard let key = response.key, !response.versions.isEmpty else { return sealed }
        do throws(KMSError) {
            sealed.material = try await seal(response.versions, of: key, for: pull, at: runtime)
        } catch {
            // Another holder may have the epoch key.
            if error.code == .sealed { throw error }
            core.failures.report(error, during: Action.pullKeys.rawValue)
            sealed.answer.grantsLease = false
            sealed.failure = error.code
        }
        return sealed
    }

    private func seal(_ versions: [KeyVersion], of key: Key, for pull: SealedPull, at runtime: PlacementRuntime)
        async throws(KMSError) -> [SealedAnswer.Version]
    {
        var material: [SealedAnswer.Version] = []
        for version in versions {
            let secret = try core.materials.secret(of: version, in: key, at: runtime, now: monotonicNow())
            let delivery = VersionDelivery(of: version.number, of: key.id, in: pull)
            let sealed = try await WorkerPool.operations.run(for: key.name, cost: VersionDelivery.cost) { _ in
                try delivery.seal(secret, to: pull.recipient)
            }
            material.append(SealedAnswer.Version(number: version.number, sealed: sealed))
        }
        return material
    }
}

extension VersionDelivery {
    /// The weight of sealing or opening one version in the fair queue.
    static let cost = KeyType.postQuantum(.xWing).cost

    init(of version: KeyVersionNumber, of key: KeyID, in pull: SealedPull) {
        self.init(
            ownerCluster: pull.ownerCluster, subscriberCluster: pull.subscriberCluster, keyID: key.bytes,
            version: version.rawValue)
    }
}
