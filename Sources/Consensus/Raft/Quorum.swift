/// How a vote stands.
package enum VoteOutcome: Hashable, Sendable {
    /// Votes that are still out decide.
    case pending
    case lost
    case won
}

/// A set of voters of which more than half decide. An empty set agrees to everything, which makes it neutral in a joint
/// quorum.
package struct MajorityQuorum: Hashable, Sendable {
    package var voters: [ReplicaID]

    package init(_ voters: [ReplicaID]) { self.voters = voters }

    /// The highest value that more than half of the voters have acknowledged; nil counts as zero.
    package func agreed(_ acknowledged: (ReplicaID) -> UInt64?) -> UInt64 {
        guard !voters.isEmpty else { return .max }
        var values = voters.map { acknowledged($0) ?? 0 }
        values.sort()
        return values[voters.count - (voters.count / 2 + 1)]
    }

    /// The outcome, given each voter's vote; nil is a vote that is still out.
    package func outcome(_ vote: (ReplicaID) -> Bool?) -> VoteOutcome {
        guard !voters.isEmpty else { return .won }
        var granted = 0
        var missing = 0
        for voter in voters {
            switch vote(voter) {
            case true?: granted += 1
            case false?: break
            case nil: missing += 1
            }
        }
        let needed = voters.count / 2 + 1
        if granted >= needed { return .won }
        return granted + missing >= needed ? .pending : .lost
    }
}

/// Two sets of voters that must both agree while a group changes its voters (Ongaro's thesis, section 4.3).
package struct JointQuorum: Hashable, Sendable {
    package var incoming: MajorityQuorum
    /// Empty outside of a joint configuration.
    package var outgoing: MajorityQuorum
    /// The second region of each half that needs two.
    package var further: [MajorityQuorum]

    package init(
        incoming: MajorityQuorum, outgoing: MajorityQuorum = MajorityQuorum([]), further: [MajorityQuorum] = []
    ) {
        self.incoming = incoming
        self.outgoing = outgoing
        self.further = further
    }

    /// The highest value that all majorities have acknowledged.
    package func agreed(_ acknowledged: (ReplicaID) -> UInt64?) -> UInt64 {
        let halves = min(incoming.agreed(acknowledged), outgoing.agreed(acknowledged))
        return further.reduce(halves) { min($0, $1.agreed(acknowledged)) }
    }

    /// Won when all majorities have won, lost when one has lost.
    package func outcome(_ vote: (ReplicaID) -> Bool?) -> VoteOutcome {
        further.reduce(incoming.outcome(vote).and(outgoing.outcome(vote))) { $0.and($1.outcome(vote)) }
    }
}

extension VoteOutcome {
    fileprivate func and(_ other: VoteOutcome) -> VoteOutcome {
        if self == other { return self }
        return self == .lost || other == .lost ? .lost : .pending
    }
}

extension Membership {
    /// Who decides in this configuration, unless a region is alone.
    package var quorum: JointQuorum { quorum(in: .both) }
}

/// The votes a candidate has received. The first vote of a replica counts.
struct VoteTally {
    private var votes: [(replica: ReplicaID, granted: Bool)] = []

    mutating func reset() { votes.removeAll() }

    mutating func record(_ replica: ReplicaID, granted: Bool) {
        if vote(of: replica) == nil { votes.append((replica, granted)) }
    }

    func vote(of replica: ReplicaID) -> Bool? { votes.first { $0.replica == replica }?.granted }
}
