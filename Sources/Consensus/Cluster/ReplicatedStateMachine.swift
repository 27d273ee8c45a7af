package import Raft
package import Storage

/// What applying one entry came to.
package enum ApplyResult: Sendable {
    /// The answer for the proposer, who knows its type. A refusal is an outcome too: a committed fact on which all
    /// replicas agree.
    case outcome(any Sendable)
    /// The entry is not understood or proves corruption: the group stops here and says why. It is never skipped.
    case halt(String)
}

/// A change of members as the state machine sees it, in apply.
package struct MembershipProposal: Hashable, Sendable {
    /// Replicas that become voters or learners and were neither before, sorted.
    package var added: [ReplicaID]
    /// Replicas that leave, sorted.
    package var removed: [ReplicaID]
    /// Replicas that become voters, sorted.
    package var promoted: [ReplicaID]
    package var context: [UInt8]

    package init(added: [ReplicaID], removed: [ReplicaID], promoted: [ReplicaID] = [], context: [UInt8]) {
        self.added = added
        self.removed = removed
        self.promoted = promoted
        self.context = context
    }
}

/// A command in the log, which may not be committed.
package struct LoggedCommand: Hashable, Sendable {
    package var payload: [UInt8]
    package var term: Term

    package init(_ payload: [UInt8], term: Term) {
        self.payload = payload
        self.term = term
    }
}

/// Reads a whole table into what a state machine keeps in memory, on another thread than the shard's.
package protocol TableLoader: AnyObject, Sendable {
    /// Changes nothing that the state machine or its readers see.
    func read(_ table: any TableReader, at position: LogPosition)
    /// Frees what it holds: the rows that it has read, or those that the state machine has given up for them.
    func release()
}

/// A deterministic function of a group's log. Same entries, same rows, on every replica and in every release.
///
/// It has no state of its own: all state is rows, so that snapshot, restart, replay and digest are written once, below.
/// It may keep rows decoded in memory, as `didLoad` and its own writes gave them.
/// It is called on the shard's thread only.
package protocol ReplicatedStateMachine: AnyObject {
    /// Applies one command. Reads and writes go through `tables`, which sees its own writes.
    func apply(_ payload: [UInt8], at position: LogPosition, to tables: inout TableTransaction) -> ApplyResult
    /// Whether the change may take effect. Decided from rows alone, so every replica decides alike. Nil when the rows
    /// cannot be read: the group stops here, for a replica that guessed could have other members than the rest.
    func admits(_ change: MembershipProposal, in tables: inout TableTransaction) -> Bool?
    /// The rows written since the last call are in the store, up to `position`.
    func didCommit(_ changes: TableChanges, at position: LogPosition)
    /// The work of freeing what the last commit has dropped from memory, if that is too much for the shard's thread.
    func takeRelease() -> BackgroundWork?
    /// The whole table was replaced: at start, or by a snapshot.
    func didLoad(_ table: any TableReader, at position: LogPosition)
    /// Nil if the table is always small enough for the shard's thread to read.
    func makeLoader() -> (any TableLoader)?
    /// As `didLoad`, in a time that does not grow with the table, because a loader of this machine has read it.
    func didLoad(_ table: any TableReader, at position: LogPosition, readBy loader: any TableLoader)
    /// Whether the present rows have writes that the history of a snapshot's table never had. It reads only a few rows.
    func wouldLoseWrites(to table: any TableReader) -> Bool
    /// The last entry that the log may drop; nil for any that is applied.
    var compactionLimit: LogIndex? { get }
    /// The witness that the rows would name after these further commands. Without one, no region can go alone.
    func witnessLineage(after commands: [LoggedCommand]) -> WitnessLineage?
}

extension ReplicatedStateMachine {
    package var compactionLimit: LogIndex? { nil }
    package func witnessLineage(after commands: [LoggedCommand]) -> WitnessLineage? { nil }
    package func takeRelease() -> BackgroundWork? { nil }
    package func wouldLoseWrites(to table: any TableReader) -> Bool { false }
    package func makeLoader() -> (any TableLoader)? { nil }
    package func didLoad(_ table: any TableReader, at position: LogPosition, readBy loader: any TableLoader) {
        didLoad(table, at: position)
    }
}
