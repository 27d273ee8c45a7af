/// Long walks over a column family: deleting, digesting.
enum RocksSweep {
    /// A deletion reads no more than this.
    private static let sliceBytes = 4 << 20

    /// Deletes the keys with the prefix, below `end` where given, not synced, in a time that does not grow with their
    /// number: a slice of them one by one, and more than that by a range tombstone, which slows reads down and so is
    /// rare. The reason when the write failed.
    static func delete(
        _ column: Column, prefix: [UInt8], before end: [UInt8]? = nil, in database: RocksDatabase
    ) throws(StorageError) -> String? {
        let end = end ?? RocksKeys.end(ofPrefix: prefix)
        let rows = RocksIterator(database, column, from: prefix, to: end, fillsCache: false)
        let batch = RocksBatch()
        var (count, bytes) = (0, 0)
        while rows.isValid {
            if count == RocksDBStore.slice || bytes > sliceBytes {
                batch.clear()
                batch.deleteRange(database.family(column), from: prefix, to: end)
                break
            }
            batch.delete(database.family(column), rows.key)
            count += 1
            bytes += rows.value.count
            rows.next()
        }
        try rows.check()
        return count > 0 ? database.write(batch, sync: false) : nil
    }

    /// Of the rows of one generation. Nil when `goesOn` says no to the size of a row.
    static func digest(
        ofRows prefix: [UInt8], in view: RocksSnapshot, while goesOn: (Int) -> Bool
    ) throws(StorageError) -> RowDigest? {
        let rows = view.rows(prefix: prefix)
        var digest = RowDigest()
        while rows.isValid {
            let (key, value) = (rows.key(after: prefix.count), rows.value)
            guard goesOn(prefix.count + key.count + value.count) else { return nil }
            digest.add(key: key, value: value)
            rows.next()
        }
        try rows.check()
        return digest
    }
}
