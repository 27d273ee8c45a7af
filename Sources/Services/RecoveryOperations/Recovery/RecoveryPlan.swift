package import FederationOperations
package import KeyModel
import Raft

/// What a caller asks of a recovery.
package struct RecoveryRequest: Sendable {
    /// The name of the placement, which is empty for the directory.
    package var placement: String
    /// The last index that the caller was shown; nil to make the plan only.
    package var shownIndex: UInt64?
    package var approvals: [ApprovalVote] = []
    package var opening = Restoration.Opening()
    /// The subjects that a recovery of the directory revokes again.
    package var revocations: [String] = []
    /// The fenced node from which the directory is recovered, or an empty name.
    package var fencedNode = ""

    package init(placement: String) { self.placement = placement }
}

/// What is left of a group that has lost its majority, as one survivor sees it. Times are milliseconds since 1970.
package struct RecoveryPlan: Sendable {
    package let group: UInt64
    /// The one with the most advanced log first: it has all that any of them knows to be committed.
    package var survivors: [(node: String, log: LogReport)] = []
    /// Voters and non-voters that do not answer.
    package var lost: [String] = []
    /// Every write that was acknowledged before this time is here; zero if not known.
    package var confirmedAt: Int64 = 0
    /// What approvers sign; empty where the placement has none.
    package var request = ""
    package var required: UInt32 = 0
    package var approvedBy: [String] = []
    /// Where this replica knows that backups or their shares were written, the latest last.
    package var backupLocations: [String] = []
    /// Of the directory: the subjects that are revoked here, and the date of the last command.
    package var revoked: [String] = []
    package var lastCommandAt: Int64 = 0
    /// Sentences for the operator.
    package var warnings: [String] = []
    /// Other placements that have no majority without the lost nodes, and may need their disks.
    package var placementsInNeed: [String] = []
    /// Lost nodes that are back already, as their next incarnation.
    package var returned: [String] = []
    package var isDone = false
}

extension RecoveryPlan {
    /// A fence is on a node, so it takes a voter from every placement that the node holds.
    mutating func noteOtherPlacements(in state: DirectoryState, without replicas: [UInt64]) {
        let nodes = replicas.compactMap { state.node(ReplicaID($0).node) }
        let isGone = { (node: DirectoryNode) in replicas.contains(node.replica) || !node.hasJoined }
        returned = nodes.filter { !isGone($0) }.map(\.name)
        for other in state.groups where other.id != group {
            let hit = nodes.filter { isGone($0) && other.nodes.contains($0.number) }.map(\.name)
            let left = other.nodes.compactMap(state.node(_:)).filter { !isGone($0) }
            // One that was recovered already goes on with its survivor until the others are back.
            let isRecovered = !other.isSettled && left.contains { $0.replica == other.founder?.replica }
            for node in nodes where isGone(node) && other.nonVoterNodes.contains(node.number) {
                warnings.append("placement \(other.placement) loses its non-voter \(node.name) too")
            }
            guard !hit.isEmpty, !isRecovered else { continue }
            let names = hit.joined(separator: ", ")
            guard left.count <= other.nodes.count / 2 else {
                warnings.append("placement \(other.placement) loses the replicas of \(names) too")
                continue
            }
            placementsInNeed.append(other.placement.rawValue)
            warnings.append("placement \(other.placement) has no majority without \(names), and may need their disks")
            let nonVoters = other.nonVoterNodes.compactMap(state.node(_:)).filter { !isGone($0) }
            guard left.isEmpty, !nonVoters.isEmpty else { continue }
            warnings.append(
                "placement \(other.placement) has no voter left, and a non-voter that lacks an epoch key cannot "
                    + "recover it: a voter must then rejoin with its old disk")
        }
    }
}
