import Cluster
import KeyModel
import Raft
import Storage
import Synchronization

/// Reads what a `KeyReplica` keeps in memory of a table, apart from the replica.
final class KeyTableLoader: TableLoader {
    struct Contents: Sendable {
        var view: KeyViewState
        var applyRows: ApplyRows
    }

    private let resourceCatalog: ResourceCatalog
    private let idempotencyLimit: Int
    private let contents = Mutex<Contents?>(nil)

    init(resourceCatalog: ResourceCatalog, idempotencyLimit: Int) {
        self.resourceCatalog = resourceCatalog
        self.idempotencyLimit = idempotencyLimit
    }

    func read(_ table: any TableReader, at position: LogPosition) {
        let view = KeyViewState(reading: table, at: position, resourceCatalog: resourceCatalog)
        keep(Contents(view: view, applyRows: ApplyRows(reading: table, idempotencyLimit: idempotencyLimit)))
    }

    func release() { _ = take() }

    /// Nil before `read`.
    func take() -> Contents? { contents.withLock { exchange(&$0, with: nil) } }

    func keep(_ kept: Contents) { contents.withLock { $0 = kept } }
}
