import Audit
import Cluster
import FederationOperations
package import KeyModel
import KeyReplication
import Peering
import Raft
package import ServiceCore

/// What the directory takes over from a replica. It has no voters if the directory has forgotten nothing.
package struct AdoptionPlan: Sendable {
    package var voters: [String] = []
    package var nonVoters: [String] = []
    package var warnings: [String] = []
    package var isDone = false
}

extension RecoveryService {
    /// Tells the directory of this node's replica, whose placement or move it has lost in a recovery.
    package func adopt(
        _ placement: String, isRehearsal: Bool, in context: RequestContext
    ) async throws(KMSError) -> AdoptionPlan {
        try await core.serve(.recoverPlacement, in: context) { call in
            let request = RecoveryRequest(placement: placement)
            try checkFence(request)
            try core.authorizeInFederation(as: .applyTopology, call: &call)
            guard let runtime = try authorized(request, call: &call) else {
                throw KMSError(.invalidRequest, "name the placement that the directory is to adopt")
            }
            try FeatureLevel.require(
                FeatureLevel.safeRestores, inForce: core.directory.state.cluster?.featureLevel ?? 0)
            call.record.effect = .restore(.adoptionPlanned)
            try await confirmOwnDirectory()
            guard let adoption = await adoption(of: runtime) else { return AdoptionPlan() }
            var plan = try await plan(adoption, at: runtime)
            guard !isRehearsal else { return plan }
            call.record.effect = .restore(.adopted(group: adoption.group.id, voters: plan.voters))
            try await core.proposer.proposeToDirectory(.adoptGroup(adoption), in: context)
            plan.isDone = true
            return plan
        }
    }

    /// A recovery by a forgetful directory would overlook holders, and could not bring them in.
    func checkIsNotForgotten(_ runtime: PlacementRuntime) async throws(KMSError) {
        guard hasClaims, await adoption(of: runtime) != nil else { return }
        // The directory here may merely lag.
        try await confirmOwnDirectory()
        guard await adoption(of: runtime) != nil else { return }
        throw KMSError(
            reason: .placementForgotten(runtime.name.rawValue),
            "the directory has forgotten holders of placement \(runtime.name) that node \(core.node) knows")
    }

    private func confirmOwnDirectory() async throws(KMSError) {
        guard core.cluster.publishedStatus(of: GroupID.directory)?.isStopped != true else {
            throw KMSError(
                reason: .directoryHalted(node: core.node),
                "the directory has halted at node \(core.node)")
        }
        try await core.cluster.confirmDirectoryForRecovery()
    }

    private func adoption(of runtime: PlacementRuntime) async -> GroupAdoption? {
        guard let log = await LogReport.own(runtime.group, at: core), let record = runtime.view.placement else {
            return nil
        }
        return core.directory.state.adoption(
            ofGroup: runtime.group.rawValue, record: record, holders: runtime.view.holders,
            former: runtime.view.lifecycle.formerHolders,
            lastTerm: log.last.term.rawValue)
    }

    private func plan(_ adoption: GroupAdoption, at runtime: PlacementRuntime) async throws(KMSError) -> AdoptionPlan {
        let state = core.directory.state
        var plan = AdoptionPlan()
        plan.voters = adoption.group.nodes.compactMap { state.node($0)?.name }
        plan.nonVoters = adoption.group.nonVoterNodes.compactMap { state.node($0)?.name }
        guard !plan.voters.isEmpty else {
            throw KMSError(
                reason: .adoptionRefused, "no voter of placement \(runtime.name) is in the topology: add them first")
        }
        for holder in runtime.view.holders {
            let entry = state.node(ReplicaID(holder.replica).node)
            if let entry, entry.name != holder.node {
                throw KMSError(
                    reason: .adoptionRefused,
                    "the number of the holder \(holder.node) belongs to node \(entry.name) now: restore a backup")
            }
            if entry?.isRemoved ?? true {
                plan.warnings.append("\(holder.node) is left out: it is not in the topology")
            }
        }
        if let displaced = state.group(adoption.displaced) {
            try await checkNeverWorked(displaced, in: state)
            plan.warnings.append("the placement that was created again as \(runtime.name) never worked, and is dropped")
        }
        return plan
    }

    private func checkNeverWorked(_ group: DirectoryGroup, in state: DirectoryState) async throws(KMSError) {
        let problem = "placement \(group.placement) was created again"
        let others = state.nodes.filter { group.involves($0.number) && $0.number != core.cluster.replica.node }
        let logs = await LogReport.ask(each: others.map { ReplicaID($0.replica) }, about: GroupID(group.id), from: core)
        guard logs.values.allSatisfy({ $0.last == .zero }) else {
            throw KMSError(
                reason: .adoptionRefused, "\(problem), and has begun to work: remove it from the topology first")
        }
        if let silent = others.first(where: { !core.cluster.network.isConnected(to: ReplicaID($0.replica)) }) {
            throw KMSError(
                reason: .adoptionRefused, "\(problem), and node \(silent.name) may have keys of it: start that node")
        }
    }
}
