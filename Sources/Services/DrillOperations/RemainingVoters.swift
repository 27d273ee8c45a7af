package import Raft

/// Whether a group can go on without the nodes of a drill.
package struct RemainingVoters: Sendable, Equatable {
    package let remaining: Int
    package let voters: Int

    /// Nil if a quorum remains. During a change of voters, the old ones and the new ones each need a majority.
    ///
    /// - Parameters:
    ///   - confirmed: the replicas that stay, and have shown that they are live and caught up.
    ///   - eitherRegionMayGoOn: whether the witness has on record that both regions have every write.
    package init?(lackingIn membership: Membership, confirmed: Set<ReplicaID>, eitherRegionMayGoOn: Bool = false) {
        let regions = eitherRegionMayGoOn ? membership.regions.map { QuorumMode.alone($0.name) } : []
        guard !regions.contains(where: { membership.quorum(in: $0).outcome(confirmed.contains) == .won }) else {
            return nil
        }
        let quorum = membership.quorum
        let majorities = [quorum.incoming, quorum.outgoing] + quorum.further
        guard let lacking = majorities.first(where: { $0.outcome(confirmed.contains) != .won }) else { return nil }
        remaining = lacking.voters.count(where: confirmed.contains)
        voters = lacking.voters.count
    }
}
