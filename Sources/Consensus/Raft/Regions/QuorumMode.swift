/// Whose majorities decide in one term. Only a group with regions has a choice.
package enum QuorumMode: Hashable, Sendable {
    /// A majority in each region. This is the mode of all other groups too.
    case both
    /// A majority in this region. A witness must have granted the term, since the other region could do the same.
    case alone(String)

    /// Nil for `both`.
    package var region: String? {
        if case .alone(let region) = self { region } else { nil }
    }
}

/// One history of a witness and its group. A recovery of either begins another, in which nothing said before counts.
package struct WitnessLineage: Hashable, Comparable, Sendable {
    /// It rises when a recovery continues from a fenced node.
    package var origin: UInt64
    /// The date of the witness's last recovery, or zero.
    package var recovery: UInt64
    /// The term of the last claim to recover or restore the group, or zero.
    package var claim: UInt64

    package init(origin: UInt64, recovery: UInt64, claim: UInt64 = 0) {
        self.origin = origin
        self.recovery = recovery
        self.claim = claim
    }

    package static func < (a: Self, b: Self) -> Bool {
        (a.origin, a.recovery, a.claim) < (b.origin, b.recovery, b.claim)
    }
}

extension Membership {
    /// Who decides in this configuration and mode.
    ///
    /// A region has no privilege in a half in which it has no voters. So a region that is alone can replace the other
    /// one, but cannot hand the group to others without their majorities.
    package func quorum(in mode: QuorumMode) -> JointQuorum {
        guard hasRegions else {
            return JointQuorum(incoming: MajorityQuorum(voters), outgoing: MajorityQuorum(votersOutgoing))
        }
        let new = Self.majorities(of: voters, regions, in: mode)
        let old = Self.majorities(of: votersOutgoing, regionsOutgoing, in: mode)
        return JointQuorum(incoming: new[0], outgoing: old[0], further: Array(new.dropFirst() + old.dropFirst()))
    }

    private static func majorities(of voters: [ReplicaID], _ regions: [RegionVoters], in mode: QuorumMode)
        -> [MajorityQuorum]
    {
        guard !regions.isEmpty else { return [MajorityQuorum(voters)] }
        let alone = regions.filter { $0.name == mode.region }
        return (alone.isEmpty ? regions : alone).map { MajorityQuorum($0.voters) }
    }
}
