package import Raft

extension MembershipPlan {
    /// Whether the voters are to be in two regions, each with a majority of its own.
    var wantsRegions: Bool { !regions.isEmpty }

    /// The voters by region. Nil unless they are in exactly two.
    package func divided(_ voters: [ReplicaID]) -> [RegionVoters]? {
        let places = voters.compactMap { regions[$0.node] }
        let names = Set(places).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        guard names.count == 2, places.count == voters.count else { return nil }
        return names.map { name in RegionVoters(name, voters: voters.filter { regions[$0.node] == name }.sorted()) }
    }

    /// For members that are as wanted, except perhaps for their regions.
    func stepToRegions(of members: Membership, leader: ReplicaID, in mode: QuorumMode, isFit: (ReplicaID) -> Bool)
        -> Step
    {
        var next = members
        next.regions = divided(members.voters) ?? []
        guard next != members else { return .done }
        guard next.quorum(in: mode).outcome(isFit) == .won else { return .wait }
        return .change([.init(.updateReplica, leader)], regions: next.regions)
    }

    /// Makes all of the changes or none, since voters in three regions have no quorum that survives as two do.
    func stepBetweenRegions(
        making changes: [MembershipChange.Change], from members: Membership, in mode: QuorumMode,
        isFit: (ReplicaID) -> Bool
    ) -> Step {
        var next = Membership(voters: Self.voters(members.voters, after: changes))
        next.regions = divided(next.voters) ?? []
        if next.voters == members.voters, next.regions == members.regions {
            return changes.isEmpty ? .wait : .change(changes)
        }
        // A configuration without a working quorum could never be left again.
        guard next.hasRegions, next.quorum(in: mode).outcome(isFit) == .won else { return .wait }
        return .change(changes, regions: next.regions)
    }
}
