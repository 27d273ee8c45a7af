import Cluster
import FederationOperations
import KeyModel
import KeyReplication
import Peering
import Raft
import ServiceCore

/// What is left of a group, as one node finds it by asking every node that holds it or held it.
struct SurvivorSurvey {
    /// The most advanced log first. Of equal logs, a voter's comes first.
    private(set) var survivors: [(node: String, log: LogReport)] = []
    /// Holders that do not answer, each node once. A non-voter may have followed the lost majority, and so have writes
    /// and epoch keys of which the new history knows nothing. Its fence keeps the former out. Receipts wait for
    /// the latter, through the rows or through `DirectoryState.unknownDisks`.
    private(set) var lost: [(node: String, replica: ReplicaID)] = []
    /// Learners of the directory that do not answer, and those that have left a placement. They are not fenced.
    private(set) var silentLearners: [String] = []
    private(set) var hasMajority = false
    /// Whether the node that asks is a non-voter, by the directory or by its own rows.
    private(set) var isAtNonVoter = false

    /// `name` names the group in errors.
    init(of group: GroupID, named name: String, at core: NodeCore) async throws(KMSError) {
        let cluster = core.cluster
        let state = core.directory.state
        let isKept = cluster.publishedStatus(of: group)?.isFenced == true
        let row = state.group(group.rawValue)
        guard let status = await cluster.statuses().first(where: { $0.group == group }),
            isKept || Self.canGoOn(status, as: cluster.replica, in: row)
        else { throw KMSError(.stale, "node \(core.node) has no data of \(name)") }
        let members = status.membership
        let possibleVoters = state.possibleVoters(of: group.rawValue, knownAs: members) {
            $0.hasJoined || cluster.isReturningWithStores($0)
        }
        isAtNonVoter = Self.nonVoters(of: row, at: core).contains(cluster.replica.node)
        var working: [ReplicaID] = []
        let replicas = Set(members.replicas + possibleVoters + [cluster.replica]).sorted()
        let incarnations = replicas.map { Self.presentIncarnation(of: $0, in: state, own: cluster.replica) }
        let logs = await LogReport.ask(each: incarnations, about: group, from: core)
        for (replica, present) in zip(replicas, incarnations) {
            let entry = state.node(replica.node)
            let node = entry?.name ?? "number \(replica.node)"
            let log = logs[present]
            if let log, log.isFenced || present == replica {
                if !survivors.contains(where: { $0.node == node }) { survivors.append((node, log)) }
                if !log.isFenced { working.append(replica) }
            } else if let log, log.isLeader {
                throw KMSError(
                    reason: .recoveryNotNeeded, "\(name) has a leader at node \(node), and needs no recovery")
            } else if log == nil, let entry, core.cluster.isReturningWithStores(entry) {
                throw KMSError(
                    reason: .nodeReturning,
                    "node \(node) is coming back with its stores, which may be ahead: wait for it, or discard "
                        + "those stores with `claviger node rejoin \(node)`")
            } else if possibleVoters.contains(replica) {
                if present != replica || !cluster.network.isConnected(to: replica) {
                    giveUp(replica, of: node, succeededBy: row != nil && entry?.hasJoined == true ? present : nil, core)
                } else if members.allVoters.contains(replica) || row?.holderNodes.contains(replica.node) == true {
                    // Only a node that is leaving may run without a replica.
                    throw KMSError(
                        reason: .nodeStillRunning,
                        "node \(node) is running, but its replica does not answer: stop the node first")
                }
            } else if log == nil, present == replica, members.learners.contains(replica) {
                silentLearners.append(node)
            }
        }
        if cluster.fence != nil {
            lost = state.nodes(givenUpBy: cluster.replica.node).map { ($0.name, ReplicaID($0.replica)) }
            silentLearners = []
        }
        hasMajority = [members.voters, members.votersOutgoing].allSatisfy { voters in
            voters.isEmpty || voters.count(where: working.contains) > voters.count / 2
        }
        // Every survivor must come to the same order, so only the directory says who has no vote here.
        let last = (row?.nonVoterNodes ?? []).compactMap { state.node($0)?.name }
        let rank = { (node: String) in last.contains(node) ? 0 : 1 }
        survivors.sort { ($0.log.position, rank($0.node), $1.node) > ($1.log.position, rank($1.node), $0.node) }
    }

    /// In a move, the log of a holder can end after its removal from the members, or before its addition.
    private static func canGoOn(_ status: GroupStatus, as own: ReplicaID, in row: DirectoryGroup?) -> Bool {
        guard status.stopped == nil else { return false }
        return status.membership.contains(own) || !status.membership.voters.isEmpty && row?.involves(own.node) == true
    }

    /// The log may end before the node's disk was replaced. The new disk may vote by now, so a silent one is lost too.
    private mutating func giveUp(
        _ replica: ReplicaID, of node: String, succeededBy successor: ReplicaID?, _ core: NodeCore
    ) {
        let silent = successor.flatMap { core.cluster.network.isConnected(to: $0) ? nil : $0 }
        lost.removeAll { $0.replica.sharesNode(with: replica) }
        lost.append((node, silent ?? replica))
    }

    /// A node that was fenced may be back as its next incarnation, with the replica that it had.
    private static func presentIncarnation(of replica: ReplicaID, in state: DirectoryState, own: ReplicaID) -> ReplicaID
    {
        guard !replica.sharesNode(with: own) else { return own }
        return max(replica, state.node(replica.node).map { ReplicaID($0.replica) } ?? replica)
    }

    /// The numbers of the nodes that the directory or this node's rows have as non-voters.
    private static func nonVoters(of row: DirectoryGroup?, at core: NodeCore) -> [UInt16] {
        guard let row else { return [] }
        let recorded = core.placements[row.placement]?.view.placement?.nonVotingReplicas ?? []
        return row.nonVoterNodes + recorded.map { ReplicaID($0).node }
    }
}
