import Cluster
import FederationOperations
import KeyModel
import KeyReplication
import Peering
import Raft
import ServiceCore

/// What is left of a group, as one node finds it by asking every node that holds it or held it.
struct SurvivorSurvey {
    /// The most advanced log first.
    private(set) var survivors: [(node: String, log: LogReport)] = []
    /// Voters that do not answer.
    private(set) var lost: [(node: String, replica: ReplicaID)] = []
    /// Learners that do not answer. They are not fenced, since they cannot form a majority.
    private(set) var silentLearners: [String] = []
    private(set) var hasMajority = false

    /// `name` names the group in errors.
    init(of group: GroupID, named name: String, at core: NodeCore) async throws(KMSError) {
        let cluster = core.cluster
        let state = core.directory.state
        let isKept = cluster.publishedStatus(of: group)?.isFenced == true
        guard let status = await cluster.statuses().first(where: { $0.group == group }),
            isKept || status.stopped == nil && status.membership.contains(cluster.replica)
        else { throw KMSError(.stale, "node \(core.node) has no data of \(name)") }
        let members = status.membership
        var working: [ReplicaID] = []
        for replica in Set(members.replicas).sorted() {
            let entry = state.node(replica.node)
            let node = entry?.name ?? "number \(replica.node)"
            // A node that was fenced may be back as its next incarnation, with the replica that it had.
            let isOwn = replica.sharesNode(with: cluster.replica)
            let present = isOwn ? cluster.replica : max(replica, entry.map { ReplicaID($0.replica) } ?? replica)
            let log = await LogReport.ask(present, about: group, from: core)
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
            } else if members.voters.contains(replica) || members.votersOutgoing.contains(replica) {
                guard present != replica || !cluster.network.isConnected(to: replica) else {
                    throw KMSError(
                        reason: .nodeStillRunning,
                        "node \(node) is running, but its replica does not answer: stop the node first")
                }
                lost.append((node, replica))
            } else if log == nil, present == replica {
                silentLearners.append(node)
            }
        }
        hasMajority = [members.voters, members.votersOutgoing].allSatisfy { voters in
            voters.isEmpty || voters.count(where: working.contains) > voters.count / 2
        }
        survivors.sort { ($0.log.position, $1.node) > ($1.log.position, $0.node) }
    }
}
