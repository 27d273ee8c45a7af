package import Raft
import Storage
import Synchronization

/// The reading of a verified snapshot's rows, before the snapshot is installed. It writes nothing, so the replica goes
/// on with its former rows meanwhile, and a crash leaves the snapshot staged.
package final class SnapshotRead: Sendable {
    /// Stops at the next page once the read is cancelled, and remembers a failure.
    private struct WatchedTable: TableReader {
        let read: SnapshotRead

        func value(for key: [UInt8]) throws(StorageError) -> [UInt8]? {
            try read.watching { () throws(StorageError) -> [UInt8]? in try read.table.value(for: key) }
        }

        func rows(withPrefix prefix: [UInt8], after: [UInt8]?, limit: Int) throws(StorageError) -> [TableRow] {
            try read.watching { () throws(StorageError) -> [TableRow] in
                try read.table.rows(withPrefix: prefix, after: after, limit: limit)
            }
        }
    }

    let offer: SnapshotOffer
    let loader: any TableLoader
    private let table: any TableReader & Sendable
    private let firstFailure = Mutex<StorageError?>(nil)

    init(_ offer: SnapshotOffer, table: any TableReader & Sendable, loader: any TableLoader) {
        self.offer = offer
        self.table = table
        self.loader = loader
    }

    package var group: GroupID { offer.group }
    /// Why the loader does not have all rows.
    var failure: StorageError? { firstFailure.withLock { $0 } }

    func run() { loader.read(WatchedTable(read: self), at: offer.descriptor.metadata.position) }

    func cancel() { note(.snapshotRejected("the transfer was given up")) }

    private func note(_ error: StorageError) { firstFailure.withLock { $0 = $0 ?? error } }

    private func watching<Value>(_ body: () throws(StorageError) -> Value) throws(StorageError) -> Value {
        if let failure { throw failure }
        do {
            return try body()
        } catch {
            note(error)
            throw error
        }
    }
}
