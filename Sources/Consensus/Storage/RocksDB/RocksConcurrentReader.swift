package import Raft

/// Reads one generation of a group's rows, in force or staged. It does not keep the database open.
// SAFETY: the properties never change after init, loading a weak reference is atomic, and RocksDB reads on any thread.
final class RocksConcurrentReader: ConcurrentRowReader, TableReader, @unchecked Sendable {
    private weak var database: RocksDatabase?
    private let rowPrefix: [UInt8]

    init(_ database: RocksDatabase, rowPrefix: [UInt8]) {
        self.database = database
        self.rowPrefix = rowPrefix
    }

    func value(for key: [UInt8], fillsCache: Bool) throws(StorageError) -> [UInt8]? {
        guard let database else { throw .failed("the store is closed") }
        return try database.value(.state, rowPrefix + key, fillsCache: fillsCache)
    }

    func value(for key: [UInt8]) throws(StorageError) -> [UInt8]? { try value(for: key, fillsCache: false) }

    func rows(withPrefix prefix: [UInt8], after: [UInt8]?, limit: Int) throws(StorageError) -> [TableRow] {
        guard let database else { throw .failed("the store is closed") }
        return try database.tableRows(under: rowPrefix, withPrefix: prefix, after: after, limit: limit)
    }
}

extension RocksDBStore {
    package func concurrentReader(of group: GroupID) throws(StorageError) -> (any ConcurrentRowReader)? {
        RocksConcurrentReader(try database(), rowPrefix: try find(group).rowPrefix)
    }
}
