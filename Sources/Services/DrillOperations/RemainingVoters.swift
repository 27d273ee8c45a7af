package import Raft

/// Whether a group can go on without the nodes of a drill.
package struct RemainingVoters: Sendable, Equatable {
    package let remaining: Int
    package let voters: Int

    /// Nil if a majority remains. During a change of voters, the old ones and the new ones each need a majority.
    ///
    /// - Parameter confirmed: the replicas that stay, and have shown that they are live and caught up.
    package init?(lackingIn membership: Membership, confirmed: Set<ReplicaID>) {
        let halves = membership.isJoint ? [membership.voters, membership.votersOutgoing] : [membership.voters]
        guard let half = halves.first(where: { $0.count(where: confirmed.contains) * 2 <= $0.count }) else {
            return nil
        }
        remaining = half.count(where: confirmed.contains)
        voters = half.count
    }
}
