import Cluster
import Synchronization

/// The indexes that a view has given up. Freeing them takes a time that grows with the placement.
final class DroppedContents: Sendable {
    /// So many rows are freed in less time than it takes to start a thread.
    private static let fewRows = 1000

    private let indexes: Mutex<(KeyIndex, RowsByID, ResourceIndex)?>
    private let rowCount: Int

    init(keys: KeyIndex, usage: RowsByID, resources: ResourceIndex) {
        indexes = Mutex((keys, usage, resources))
        rowCount = keys.count + resources.count
    }

    /// Frees the rows on the thread that runs it, whoever else still refers to this object. Nil for few rows.
    var release: BackgroundWork? {
        guard rowCount > Self.fewRows else { return nil }
        return .release { self.indexes.withLock { $0 = nil } }
    }
}
