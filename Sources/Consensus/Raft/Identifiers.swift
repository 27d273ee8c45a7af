/// An election term (Raft paper, section 5.1). Zero before the first election.
package struct Term: Hashable, Comparable, Sendable {
    package var rawValue: UInt64
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }
    package static let zero = Term(0)
    /// The terms that a recovery or a restore skips. Failed elections would need more than a week for half of them.
    package static let historyGap: UInt64 = 2_000_000
    package static func < (a: Term, b: Term) -> Bool { a.rawValue < b.rawValue }
}

/// A place in one group's log. The first entry has index 1; zero means "before the log".
package struct LogIndex: Hashable, Comparable, Sendable {
    package var rawValue: UInt64
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }
    package static let zero = LogIndex(0)
    package static func < (a: LogIndex, b: LogIndex) -> Bool { a.rawValue < b.rawValue }
}

/// The term and index of an entry: together they name its content (Log Matching, Raft paper, section 5.3).
package struct LogPosition: Hashable, Comparable, Sendable {
    package var term: Term
    package var index: LogIndex
    package init(term: Term, index: LogIndex) {
        self.term = term
        self.index = index
    }
    package static let zero = LogPosition(term: .zero, index: .zero)
    /// "At least as up to date" order of section 5.4.1: by term, then by index.
    package static func < (a: LogPosition, b: LogPosition) -> Bool { (a.term, a.index) < (b.term, b.index) }
}

/// One replica of one group. Never reused: a node whose disk was replaced comes back under a new one. Zero means
/// "none".
package struct ReplicaID: Hashable, Comparable, Sendable {
    package var rawValue: UInt64
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }
    package static let none = ReplicaID(0)
    /// The local thread that makes entries, hard state and snapshots durable (`RaftConfiguration.asyncStorageWrites`).
    package static let appendThread = ReplicaID(.max)
    /// The local thread that applies committed entries.
    package static let applyThread = ReplicaID(.max - 1)
    /// Whether this is one of the local threads and no replica.
    package var isStorageThread: Bool { self == .appendThread || self == .applyThread }
    package static func < (a: ReplicaID, b: ReplicaID) -> Bool { a.rawValue < b.rawValue }
}

/// A federation's replicas are numbered by their nodes: `node << 16 | incarnation`. An incarnation counts how often the
/// node came with an empty disk. Both begin at 1.
extension ReplicaID {
    package init(node: some BinaryInteger, incarnation: some BinaryInteger) {
        self.init(UInt64(node) << 16 | UInt64(incarnation))
    }

    /// A node's first replica.
    package init(node: some BinaryInteger) { self.init(node: node, incarnation: 1) }

    package var node: UInt16 { UInt16(truncatingIfNeeded: rawValue >> 16) }
    package var incarnation: UInt16 { UInt16(truncatingIfNeeded: rawValue) }
    /// Whether this is the number of a node's replica.
    package var isWellFormed: Bool { rawValue >> 32 == 0 && node > 0 && incarnation > 0 }

    /// Whether both are incarnations of one node.
    package func sharesNode(with other: ReplicaID) -> Bool { rawValue >> 16 == other.rawValue >> 16 }
}

/// One Raft group. Group 1 is the directory.
package struct GroupID: Hashable, Comparable, Sendable {
    package var rawValue: UInt64
    package init(_ rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (a: GroupID, b: GroupID) -> Bool { a.rawValue < b.rawValue }
}

extension LogIndex {
    /// Beyond every index a log can have: what an empty quorum agrees on.
    package static let max = LogIndex(.max)

    /// The index after this one. Indices of messages are checked to be far from the end of the range
    /// (`Message.isPlausible`).
    package var next: LogIndex { LogIndex(rawValue + 1) }

    /// The index before this one; zero stays zero.
    package var previous: LogIndex { LogIndex(rawValue == 0 ? 0 : rawValue - 1) }

    /// The index `count` places further.
    package func advanced(by count: Int) -> LogIndex { LogIndex(rawValue + UInt64(count)) }

    /// How many places `other` is after this index; zero when it is not.
    package func distance(to other: LogIndex) -> Int {
        other.rawValue <= rawValue ? 0 : Int(clamping: other.rawValue - rawValue)
    }
}

extension Term {
    package var next: Term { Term(rawValue + 1) }
}
