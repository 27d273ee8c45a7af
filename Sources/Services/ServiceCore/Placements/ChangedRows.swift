package import Cluster
package import KeyModel
package import KeyReplication
package import Raft
package import Storage
import Synchronization

/// Which keys and tenants of a placement were written, so that a controller need not walk all keys to find out.
package final class ChangedRows: Sendable {
    /// What was written since it was last taken. An id may stand more than once.
    package struct Batch: Sendable {
        package var keys: [KeyID] = []
        /// Keys whose usage row was written.
        package var used: [KeyID] = []
        /// Buckets of tenants, as they are stored.
        package var tenants: [[UInt8]] = []
    }

    /// Most rows that wait to be taken.
    private static let limit = 65_536

    /// Nil while nothing is collected.
    private let batch = Mutex<Batch?>(nil)

    package init() {}

    /// Nil where changes were missed: at first, after `stop`, after a snapshot, and where too many waited. They are
    /// collected from this call on.
    package func take() -> Batch? { batch.withLock { exchange(&$0, with: Batch()) } }

    /// Collects nothing until the next `take`.
    package func stop() { batch.withLock { $0 = nil } }

    fileprivate func note(_ changes: TableChanges) {
        batch.withLock { stored in
            guard var batch = stored.take() else { return }
            for write in changes.writes {
                switch write.key.first.flatMap(RowKey.Kind.init(rawValue:)) {
                case .tenants: if let value = write.value { batch.tenants.append(value) }
                case .key: if let id = KeyID(write.key.dropFirst()) { batch.keys.append(id) }
                case .usage: if let id = KeyID(write.key.dropFirst()) { batch.used.append(id) }
                default: break
                }
            }
            if batch.keys.count + batch.used.count + batch.tenants.count <= Self.limit { stored = batch }
        }
    }
}

/// A placement's state machine that notes which rows it has written, after its view shows them.
package final class TrackedReplica: ReplicatedStateMachine {
    private let replica: KeyReplica
    private let changed: ChangedRows

    package init(_ replica: KeyReplica, noting changed: ChangedRows) {
        self.replica = replica
        self.changed = changed
    }

    package var compactionLimit: LogIndex? { replica.compactionLimit }

    package func apply(_ payload: [UInt8], at position: LogPosition, to tables: inout TableTransaction) -> ApplyResult {
        replica.apply(payload, at: position, to: &tables)
    }

    package func admits(_ change: MembershipProposal, in tables: inout TableTransaction) -> Bool? {
        replica.admits(change, in: &tables)
    }

    package func didCommit(_ changes: TableChanges, at position: LogPosition) {
        replica.didCommit(changes, at: position)
        changed.note(changes)
    }

    package func witnessLineage(after commands: [LoggedCommand]) -> WitnessLineage? {
        replica.witnessLineage(after: commands)
    }

    package func takeRelease() -> BackgroundWork? { replica.takeRelease() }

    package func didLoad(_ table: any TableReader, at position: LogPosition) {
        replica.didLoad(table, at: position)
        changed.stop()
    }

    package func wouldLoseWrites(to table: any TableReader) -> Bool { replica.wouldLoseWrites(to: table) }

    package func makeLoader() -> (any TableLoader)? { replica.makeLoader() }

    package func didLoad(_ table: any TableReader, at position: LogPosition, readBy loader: any TableLoader) {
        replica.didLoad(table, at: position, readBy: loader)
        changed.stop()
    }
}
