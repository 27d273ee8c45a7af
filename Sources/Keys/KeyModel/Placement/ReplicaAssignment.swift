import Raft
import Sovereignty

/// The replicas that the directory wants, copied into the group's own log. It fences leaders whose directory lags
/// behind: they cannot bring back a replica that has been told to wipe itself.
package struct ReplicaAssignment: Hashable, Sendable {
    /// Of the group's row in the directory.
    package var version: UInt64
    /// Those that are to vote.
    package var replicas: [UInt64]
    /// From feature level `nonVoters` on.
    package var nonVoters: [UInt64]

    package init(version: UInt64, replicas: [UInt64], nonVoters: [UInt64] = []) {
        self.version = version
        self.replicas = replicas
        self.nonVoters = nonVoters
    }

    /// Whether the replica is to hold the placement, with or without a vote.
    package func contains(_ replica: UInt64) -> Bool { replicas.contains(replica) || nonVoters.contains(replica) }

    /// Throws if there are too many non-voters, or if one shares its node with another holder.
    static func validate(nonVoters: [UInt64], beside voters: [UInt64]) throws(Refusal) {
        guard nonVoters.count <= PlacementLimits.nonVoters else {
            throw Refusal(.tooManyNonVoters, .count(PlacementLimits.nonVoters))
        }
        let voting = voters.map { ReplicaID($0).node }
        let nodes = nonVoters.map { ReplicaID($0).node }
        for (place, node) in nodes.enumerated() {
            guard !voting.contains(node) else { throw Refusal(.voterAndNonVoter, .number(UInt64(node))) }
            guard !nodes[..<place].contains(node) else { throw Refusal(.duplicateReplicaNode, .number(UInt64(node))) }
        }
    }
}

extension PlacementRecord {
    /// The replicas that count for no majority: those that are assigned so, and those that were until they leave.
    package var nonVotingReplicas: [UInt64] { (assignment?.nonVoters ?? []) + leavingNonVoters }

    /// The holders that count for majorities. During a move these are the former voters and the new ones.
    package func voters(among holders: [Holder]) -> [Holder] {
        let others = nonVotingReplicas
        return holders.filter { !others.contains($0.replica) }
    }

    /// The other holders.
    package func nonVoters(among holders: [Holder]) -> [Holder] {
        let replicas = nonVotingReplicas
        return holders.filter { replicas.contains($0.replica) }
    }
}
