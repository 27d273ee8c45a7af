/// An election that the driver has decided on, in a term and a mode of its choice.
package struct Candidacy: Hashable, Sendable {
    package var mode: QuorumMode
    package var term: Term
    /// The payload of the term's first entry, so that no entry of the term comes before it.
    package var opening: [UInt8]

    package init(_ mode: QuorumMode, term: Term, opening: [UInt8] = []) {
        self.mode = mode
        self.term = term
        self.opening = opening
    }
}

extension RaftCore {
    /// What votes, commits, reads and the check of the quorum need in this term.
    var activeQuorum: JointQuorum { membership.quorum(in: mode) }

    /// Stands for election in any role, without a pre-vote and whatever lease a voter has. Returns whether it does.
    ///
    /// For a region alone, the driver vouches that the witness has granted this very term.
    @discardableResult
    package mutating func stand(for candidacy: Candidacy) -> Bool {
        guard candidacy.term > term, isPromotable, !hasUnappliedMembershipChange,
            !log.isOfHistory(before: candidacy.term),
            candidacy.mode == .both || candidacy.mode.region == membership.region(of: replica)
        else { return false }
        becomeCandidate(in: candidacy.term)
        mode = candidacy.mode
        opening = candidacy.opening
        requestVotes(.transfer)
        return true
    }

    /// Whether the pre-vote under way shows that this replica could be elected in that mode.
    package func hasSupport(in mode: QuorumMode) -> Bool {
        role == .preCandidate && membership.quorum(in: mode).outcome(ballots.vote(of:)) == .won
    }

    /// On a leader: the last index that a quorum of that mode has acknowledged.
    package func acknowledged(in mode: QuorumMode) -> LogIndex {
        LogIndex(membership.quorum(in: mode).agreed { progress[$0]?.match.rawValue })
    }

    /// The entries after an index, committed or not. Nil if the log cannot be read there.
    package func entries(after index: LogIndex) -> [LogEntry]? {
        var entries: [LogEntry] = []
        var next = index.next
        while next <= log.lastIndex {
            guard let page = try? log.entries(from: next, within: configuration.applyingLimit), let last = page.last
            else { return nil }
            entries += page
            next = last.index.next
        }
        return entries
    }

    /// A successor in a region that is alone must not stand at once, because it needs a grant of its own.
    mutating func orderTakeover(by successor: ReplicaID) {
        let staysAlone = mode != .both && mode.region == membership.region(of: successor)
        send(Message(kind: .timeoutNow, to: successor, context: staysAlone ? Message.aloneContext : []))
    }

    /// Whether the leader of a region that is alone has told this replica to take over. Asking forgets it.
    package mutating func takeOrderToGoAlone() -> Bool { exchange(&isOrderedToGoAlone, with: false) }
}
