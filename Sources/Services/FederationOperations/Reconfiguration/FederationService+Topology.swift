import Audit
import Cluster
package import KeyModel
import KeyReplication
import Raft
package import ServiceCore
import Topology

/// Changes of the federation. Each returns the steps that are left; all of them for a rehearsal.
extension FederationService {
    /// Brings the federation as near to a topology as it can be without waiting. `policyProblem` says what is wrong
    /// with the text of a policy. With `allowedRemovals`, nothing is changed if another removal is needed. With
    /// `scope`, nothing is changed if there is a difference outside of it.
    package func apply(
        topology text: String, isRehearsal: Bool, repeats: Bool = false, abandoning: [String] = [],
        wording: TopologySteps.Wording = .plain, allowedRemovals: [String]? = nil, scope: TopologyScope? = nil,
        in context: RequestContext, policyProblem: @escaping @Sendable (String) -> String? = { _ in nil }
    ) async throws(KMSError) -> TopologySteps {
        try await core.serve(.applyTopology, in: context) { call in

            try await core.admitToFederation(call: &call)
            let topology: FederationTopology
            do {
                topology = try FederationTopology.parse(text, source: "topology")
            } catch {
                throw KMSError(reason: .topologyUnreadable, "\(error)")
            }
            let isConfirmed = try await self.confirmDirectory(isNeeded: repeats && !isRehearsal)
            if !isRehearsal { await self.beginWithCommonLevel(in: context) }
            let caller = TopologySteps.Caller(
                principal: context.principal, repeats: repeats, abandoned: abandoning, wording: wording)
            var plan = try await self.plan { seen in
                var seen = seen
                seen.awaitsFirstLevel = isRehearsal && seen.state.groups.isEmpty
                return try TopologySteps(from: seen, to: topology, for: caller, policyProblem: policyProblem)
            }
            plan.isConfirmed = isConfirmed
            call.record.effect = .federation(isRehearsal ? .rehearsal : .topologyApplied(changes: plan.lines.count))
            if let allowedRemovals { try plan.checkRemovals(among: allowedRemovals) }
            try plan.confine(to: scope)
            guard !isRehearsal else { return plan }
            if !plan.lines.isEmpty {
                call.record.notes = [
                    .federation(.topologyText(digest: NoteText.digest(of: Array(text.utf8)))),
                    .federation(.plan(plan.lines)),
                ]
            }
            return try await self.carryOut(plan, call: &call)
        }
    }

    /// Takes the next steps of a node's removal. An empty `successor` leaves the choice to the federation.
    package func remove(
        node: String, successor: String, isRehearsal: Bool, abandoning: [String],
        wording: TopologySteps.Wording = .plain, scope: TopologyScope? = nil, in context: RequestContext
    ) async throws(KMSError) -> TopologySteps {
        try await core.serve(.applyTopology, in: context) { call in
            // It moves replicas, which is more than `manageNodes` was ever given for.
            try await core.admitToFederation(call: &call)
            let isConfirmed = try await self.confirmDirectory(isNeeded: !isRehearsal)
            let caller = TopologySteps.Caller(
                principal: context.principal, repeats: true, abandoned: abandoning, wording: wording)
            var plan = try await self.plan {
                try TopologySteps(from: $0, removing: node, successor: successor.isEmpty ? nil : successor, for: caller)
            }
            plan.isConfirmed = isConfirmed
            call.record.effect = .federation(isRehearsal ? .rehearsal : .nodeRemoved(node))
            try plan.confine(to: scope, as: .removal)
            if !isRehearsal, !plan.lines.isEmpty { call.record.notes = [.federation(.plan(plan.lines))] }
            return isRehearsal ? plan : try await self.carryOut(plan, call: &call)
        }
    }

    /// A plan may be shown from old rows while the directory has no quorum, but nothing moves by them. Returns
    /// whether a quorum has answered.
    private func confirmDirectory(isNeeded: Bool) async throws(KMSError) -> Bool {
        do {
            try await core.cluster.quorumRead(of: GroupID.directory)
            return true
        } catch {
            if isNeeded { throw error }
            return false
        }
    }

    /// Plans once to learn which groups must be asked, and again with their answers.
    private func plan(_ make: (TopologySteps.Observation) throws -> TopologySteps) async throws -> TopologySteps {
        var seen = TopologySteps.Observation(state: directory, members: await members())
        seen.unreachable = seen.state.nodes.filter { !isReachable($0) }.map(\.number)
        for group in seen.state.groups where !group.nonVoters.isEmpty {
            let serving = await ServingNonVoters.ask(about: group, from: core)
            seen.servingNonVoters[group.id] = serving
        }
        let groups = try make(seen).groupsToAsk
        seen.reports = await withTaskGroup(of: (UInt64, GroupReport?).self) { tasks in
            for group in groups {
                tasks.addTask {
                    let report = await GroupReport.ask(about: group, from: self.core)
                    return (group.id, report)
                }
            }
            var reports: [UInt64: GroupReport] = [:]
            for await (id, report) in tasks { reports[id] = report }
            return reports
        }
        return try make(seen)
    }

    private func carryOut(_ plan: TopologySteps, call: inout Call) async throws(KMSError) -> TopologySteps {
        guard plan.obstacles.isEmpty else {
            throw KMSError(
                reason: .topologyRefused,
                "nothing was changed, because these changes are not possible: "
                    + "\(plan.obstacles.joined(separator: "; "))")
        }
        let context = call.context
        // A call that only waits has changed nothing.
        if core.directory.featureLevel >= FeatureLevel.markedHistories { call.record.mark = .unwritten }
        var rest = plan
        let end = ContinuousClock.now + min(.seconds(1), context.remaining / 2)
        for step in plan.steps {
            switch step.action {
            case .propose(let body): try await core.proposer.proposeToDirectory(body, call: &call)
            case .createGroup(let name, let replicas): try await createGroup(of: name, on: replicas, call: &call)
            case .close(let group): _ = await GroupReport.ask(about: group, closing: true, from: core)
            case .wait:
                guard plan.caller.repeats || rest.steps.allSatisfy({ $0.action == .wait }) else {
                    throw KMSError(
                        reason: .topologyIncomplete, "the change is not complete yet: \(step.text), then apply again")
                }
                return rest
            }
            rest.steps.removeFirst()
            // The steps for hundreds of placements take longer than a call may.
            if plan.caller.repeats, rest.steps.count > 32, .now >= end { break }
        }
        return rest
    }

    /// Gives a new placement its group. Another caller may take the next id first.
    private func createGroup(of name: PlacementName, on replicas: [UInt64], call: inout Call)
        async throws(KMSError)
    {
        while case let state = directory, state.groups(of: name).isEmpty, let next = state.cluster?.nextGroup {
            do throws(KMSError) {
                let group = DirectoryGroup(id: next, placement: name, replicas: replicas)
                try await core.proposer.proposeToDirectory(.putGroup(group), call: &call)
            } catch {
                guard error.code == .generationConflict || error.code == .alreadyExists else { throw error }
            }
        }
    }
}
