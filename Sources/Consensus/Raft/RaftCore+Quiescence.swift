/// For a driver that sleeps between ticks, and gives none at all to a group without work.
extension RaftCore {
    /// Ticks until one of them does anything; at least one.
    package var ticksUntilDue: Int {
        guard role == .leader else { return isPromotable ? max(1, electionTimeout - electionElapsed) : .max }
        return max(
            1, min(configuration.heartbeatTicks - heartbeatElapsed, configuration.electionTicks - electionElapsed))
    }

    /// Whether a leader is known, the whole log is committed and applied, and no change of either is under way. The
    /// leader of a region that is alone never is, so its followers need not know the mode.
    package var isSettled: Bool {
        leader != .none && leadTransferee == .none && log.applied == log.lastIndex && !hasReady && !membership.isJoint
            && membership.contains(replica) && mode == .both
    }

    /// Whether a leader has reads, also of its followers, that wait for answers to heartbeats.
    package var hasWaitingReads: Bool { !reads.heartbeatContext.isEmpty }

    /// The leader has said, so many ticks ago and not by a message of this group, that it still leads in this term.
    package mutating func hearLeader(ticksAgo: Int) {
        if role == .follower { electionElapsed = min(electionElapsed, ticksAgo) }
    }

    /// Ticks come again after a time without. A follower counts on from when it last heard its leader. A leader sends
    /// heartbeats with the next tick, and has an election timeout to hear of a quorum.
    package mutating func unquiesce(leaderSilentFor ticks: Int) {
        guard role == .leader else {
            electionElapsed = ticks
            return
        }
        electionElapsed = 0
        heartbeatElapsed = configuration.heartbeatTicks
        for row in progress.rows.indices where progress.rows[row].replica != replica {
            progress.rows[row].recentActive = false
        }
    }
}
