package import KeyModel
package import Raft

/// Where the log of a replica ends. It needs no quorum, and tells nothing of what is in the log.
package struct LogReport: Hashable, Sendable {
    package let last: LogPosition
    package let commit: LogIndex
    package let term: Term
    package let isLeader: Bool
    /// Whether the replica has stopped and waits for a recovery. Older programs say neither this nor what follows.
    package var isFenced = false
    /// Whether the node is about to found the group.
    package var isFounding = false
    /// Counts the restores in the replica's history.
    package var generation: UInt64 = 0

    package init(last: LogPosition, commit: LogIndex, term: Term, isLeader: Bool) {
        self.last = last
        self.commit = commit
        self.term = term
        self.isLeader = isLeader
    }

    package var position: HistoryPosition {
        HistoryPosition(generation: generation, term: last.term.rawValue, index: last.index.rawValue)
    }
}
