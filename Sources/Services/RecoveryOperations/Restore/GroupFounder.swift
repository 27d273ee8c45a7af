import Cluster
import FederationOperations
import KeyModel
import KeyReplication
import Raft
import ServiceCore
import Synchronization

/// Gives a restore a working group. Where all replicas are empty, one of them begins the history anew, and the
/// directory decides which.
struct GroupFounder: Sendable {
    let core: NodeCore

    /// Makes every check that `prepare` makes, and changes nothing.
    func check(_ runtime: PlacementRuntime, for backup: HistoryPosition) async throws(KMSError) {
        let state = try await confirmedDirectory()
        guard runtime.status.lastIndex == .zero else { return try await checkWorking(runtime, for: backup) }
        try await checkOthersAreEmpty(runtime, for: backup)
        // A non-voter hands the lead over at once, and the next leader would open the placement before it is closed.
        if let group = state.group(runtime.group.rawValue), group.nonVoters.contains(own) {
            let voters = group.nodes.compactMap { state.node($0)?.name }.joined(separator: ", ")
            throw KMSError(
                .invalidRequest,
                "node \(core.node) is a non-voter of placement \(runtime.name): release the shares to one of "
                    + "\(voters), and restore there")
        }
        guard let founder = state.group(runtime.group.rawValue)?.founder, founder.replica != own,
            let rival = state.node(replica: founder.replica), replicas(of: runtime).contains(founder.replica)
        else { return }
        throw KMSError(Refusal(.groupClaimed, .placement(runtime.name), .name(rival.name)))
    }

    /// Founds the group anew where all its replicas are empty, and returns when it works with all of them.
    ///
    /// - Parameter close: closes the placement for the backup. In a new group it runs before there is an epoch key,
    ///   since a key that a client made there would keep the backup out.
    func prepare<Value>(
        _ runtime: PlacementRuntime, for backup: HistoryPosition, in context: RequestContext,
        close: () async throws -> Value
    ) async throws -> Value {
        try await check(runtime, for: backup)
        guard runtime.status.lastIndex == .zero else {
            try await wait(at: runtime, until: isReady, in: context)
            return try await close()
        }
        let closed = try await whileFounding(runtime) {
            try await found(runtime, for: backup, in: context)
            try await wait(at: runtime, until: hasFeatureLevel, in: context)
            return try await close()
        }
        try await wait(at: runtime, until: isReady, in: context)
        return closed
    }

    private func whileFounding<Value>(
        _ runtime: PlacementRuntime, _ body: () async throws -> Value
    ) async throws -> Value {
        guard core.founding.begin(runtime.group) else { throw Self.busy(core.node) }
        defer { core.founding.end(runtime.group) }
        return try await body()
    }

    private func wait(
        at runtime: PlacementRuntime, until isReached: (PlacementRuntime) -> Bool, in context: RequestContext
    ) async throws(KMSError) {
        while !isReached(runtime) {
            guard context.remaining > .seconds(1), !Task.isCancelled else {
                throw KMSError(.noLeader, "placement \(runtime.name) is not ready on all its holders yet")
            }
            try? await Task.sleep(for: .milliseconds(50))
        }
    }

    private var own: UInt64 { core.cluster.replica.rawValue }

    private func confirmedDirectory() async throws(KMSError) -> DirectoryState {
        try await core.cluster.confirmDirectoryForRecovery()
        let state = core.directory.state
        try FeatureLevel.require(FeatureLevel.keyLifecycle, inForce: state.cluster?.featureLevel ?? 0)
        return state
    }

    private func found(
        _ runtime: PlacementRuntime, for backup: HistoryPosition, in context: RequestContext
    ) async throws(KMSError) {
        var term = Term(backup.term)
        if core.directory.state.cluster?.featureLevel ?? 0 >= FeatureLevel.safeRestores {
            let claim = GroupClaim(group: runtime.group.rawValue, replica: own, lastTerm: 0, highestTerm: backup.term)
            term = try await core.proposer.claim(claim, in: context)
            try await checkOthersAreEmpty(runtime, for: backup)
        } else {
            // An older directory takes no claim. Each node sets its flag before it asks, so one of two sees the other.
            try await checkOthersAreEmpty(runtime, for: backup, yieldsToFounders: true)
        }
        do throws(ClusterError) {
            _ = try await core.cluster.forceSoleMember(
                of: runtime.group, HistoryStart(after: term, lastIndex: .zero))
        } catch {
            throw KMSError(error, wasProposed: false)
        }
    }

    private static func busy(_ node: String) -> KMSError {
        KMSError(
            .generationConflict, "another restore is beginning at node \(node): let it finish, or retry the command")
    }

    /// The present incarnations of all nodes that hold the group or held it lately. A non-voter may have the last copy,
    /// so it is left out only if its disk was given up and it has not come back.
    private func replicas(of runtime: PlacementRuntime) -> [UInt64] {
        let state = core.directory.state
        let group = state.group(runtime.group.rawValue)
        let nonVoters = (group?.nonVoters ?? []).filter { replica in
            state.node(replica: replica).map { $0.hasJoined || core.cluster.isReturningWithStores($0) } ?? false
        }
        let all = Set((group?.previous ?? []) + (group?.replicas ?? []) + nonVoters)
        return all.filter { state.node(replica: $0) != nil }.sorted()
    }

    private func checkOthersAreEmpty(
        _ runtime: PlacementRuntime, for backup: HistoryPosition, yieldsToFounders: Bool = false
    ) async throws(KMSError) {
        var survivors: [(node: String, log: LogReport)] = []
        for replica in replicas(of: runtime) where replica != own {
            let node = core.directory.state.node(replica: replica)?.name ?? ""
            guard let log = await LogReport.ask(ReplicaID(replica), about: runtime.group, from: core) else {
                let isNonVoter = core.directory.state.group(runtime.group.rawValue)?.nonVoters.contains(replica) == true
                let advice =
                    isNonVoter
                    ? ". That command also gives up a non-voter that is permanently lost, without a start" : ""
                throw KMSError(
                    reason: .nodeUnreachable,
                    "node \(node) has not confirmed that its replica is empty: start the node, and if it has lost "
                        + "its disk, run `claviger node rejoin \(node)`" + advice)
            }
            if log.isFounding, yieldsToFounders { throw Self.busy(node) }
            if log.last != .zero { survivors.append((node, log)) }
        }
        guard let best = survivors.max(by: { $0.log.position < $1.log.position }) else { return }
        guard !survivors.contains(where: \.log.isLeader) else {
            throw KMSError(
                .generationConflict,
                "placement \(runtime.name) has a leader, which is adding this node, so another restore may have "
                    + "begun: check `claviger federation status`, and retry the command")
        }
        throw Self.survivorRefusal(best.node, best.log.position, backup: backup, of: runtime.name)
    }

    /// A replica with a log but without a majority is a survivor, too.
    private func checkWorking(_ runtime: PlacementRuntime, for backup: HistoryPosition) async throws(KMSError) {
        guard (try? await core.cluster.barrier(runtime.group, timeout: .seconds(5))) == nil else { return }
        guard runtime.view.hasIrreplaceableData, let log = await LogReport.own(runtime.group, at: core) else {
            throw KMSError(
                .noLeader,
                "placement \(runtime.name) has no majority: start its holders, or run `claviger placement recover "
                    + "\(runtime.name)` first")
        }
        throw Self.survivorRefusal(core.node, log.position, backup: backup, of: runtime.name)
    }

    private static func survivorRefusal(
        _ node: String, _ survivor: HistoryPosition, backup: HistoryPosition, of placement: PlacementName
    ) -> KMSError {
        let facts = "node \(node) still has placement \(placement) up to \(survivor), and the backup has \(backup)"
        let standing = backup == survivor ? "not ahead" : "behind"
        let advice =
            backup > survivor
            ? "the backup is ahead"
            : "the backup is \(standing), so run `claviger placement recover \(placement)`"
        return KMSError(reason: .survivorExists(placement, isBackupAhead: backup > survivor), "\(facts): \(advice)")
    }

    private func hasFeatureLevel(_ runtime: PlacementRuntime) -> Bool {
        runtime.view.featureLevel >= core.directory.state.cluster?.featureLevel ?? FeatureLevel.keyLifecycle
    }

    private func isReady(_ runtime: PlacementRuntime) -> Bool {
        hasFeatureLevel(runtime)
            && runtime.view.epochStatus.current.flatMap { try? core.materials.epochKey($0, at: runtime) } != nil
            && core.directory.state.group(runtime.group.rawValue)?.isSettled == true
    }
}

extension ClusterNode {
    /// Throws, with the next step, unless the directory has a majority.
    func confirmDirectoryForRecovery() async throws(KMSError) {
        guard (try? await barrier(GroupID.directory, timeout: .seconds(5))) != nil else {
            throw KMSError(
                reason: .directoryWithoutQuorum, "the directory has no majority")
        }
    }

}

extension Proposer {
    /// Asks the directory for the right to go on with a placement's group alone. Returns the term to go beyond.
    func claim(_ claim: GroupClaim, in context: RequestContext) async throws(KMSError) -> Term {
        guard case .group(let group) = try await proposeToDirectory(.claimGroup(claim), in: context).value,
            let founder = group.founder
        else { throw KMSError(.internalError, "the claim had an outcome of another kind") }
        return Term(founder.term)
    }
}
