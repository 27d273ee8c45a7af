import Raft

extension Membership {
    /// Members from one letter for each replica, counted from 1: the name of a voter's region, `v` for a voter of an
    /// ordinary group, `l` for a learner, and `-` for no member. With `outgoing`, the membership is joint.
    init(layout: String, outgoing: String = "") {
        self.init(
            voters: Self.voters(in: layout), learners: Self.replicas(in: layout) { $0 == "l" },
            votersOutgoing: Self.voters(in: outgoing), autoLeave: !outgoing.isEmpty)
        regions = Self.division(of: layout)
        regionsOutgoing = Self.division(of: outgoing)
    }

    private static func replicas(in layout: String, where isMeant: (Character) -> Bool) -> [ReplicaID] {
        layout.enumerated().filter { isMeant($0.element) }.map { ReplicaID(UInt64($0.offset + 1)) }
    }

    private static func voters(in layout: String) -> [ReplicaID] { Self.replicas(in: layout) { !"l-".contains($0) } }

    private static func division(of layout: String) -> [RegionVoters] {
        let letters: [Character] = Set(layout).filter { !"vl-".contains($0) }.sorted()
        return letters.map { letter in
            RegionVoters(String(letter), voters: Self.replicas(in: layout) { $0 == letter })
        }
    }
}
