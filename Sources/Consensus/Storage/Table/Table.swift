import Glibc

/// Reads one group's rows. Keys are ordered as bytes.
package protocol TableReader {
    func value(for key: [UInt8]) throws(StorageError) -> [UInt8]?
    /// At most `limit` rows whose key begins with `prefix`, after `after` where given, in key order.
    func rows(withPrefix prefix: [UInt8], after: [UInt8]?, limit: Int) throws(StorageError) -> [TableRow]
}

/// Reads single rows of one group on any thread, without waiting for the thread that writes them. After a snapshot has
/// replaced the rows it may find none, or former ones, so it suits rows whose key determines their value.
package protocol ConcurrentRowReader: Sendable {
    /// Without `fillsCache` the row takes no room in the store's cache.
    func value(for key: [UInt8], fillsCache: Bool) throws(StorageError) -> [UInt8]?
}

/// One row of a group's table.
package struct TableRow: Hashable, Sendable {
    package var key: [UInt8]
    package var value: [UInt8]

    package init(key: [UInt8], value: [UInt8]) {
        self.key = key
        self.value = value
    }
}

/// The net effect of a transaction: each key at most once, in key order; a nil value deletes.
package struct TableChanges: Hashable, Sendable {
    package var writes: [TableWrite] = []

    package init() {}
}

/// One row written; a nil value deletes.
package struct TableWrite: Hashable, Sendable {
    package var key: [UInt8]
    package var value: [UInt8]?
    package var before: RowBefore

    package init(key: [UInt8], value: [UInt8]?, before: RowBefore = .unread) {
        self.key = key
        self.value = value
        self.before = before
    }
}

/// What the writer knows of a row that it writes: a store needs the old value for its digest, and reads it where nobody
/// says. It must be true: a wrong one spoils the digest.
package enum RowBefore: Hashable, Sendable {
    case unread
    case absent
    case value([UInt8])
}

/// Whether `a` sorts before `b` as unsigned bytes; a prefix sorts before what continues it.
func bytesPrecede(_ a: [UInt8], _ b: [UInt8]) -> Bool {
    a.withUnsafeBytes { left in
        b.withUnsafeBytes { right in bytesPrecede(left, right) }
    }
}

func bytesPrecede(_ a: UnsafeRawBufferPointer, _ b: UnsafeRawBufferPointer) -> Bool {
    let common = min(a.count, b.count)
    if common > 0, let left = a.baseAddress, let right = b.baseAddress {
        let order = memcmp(left, right, common)
        if order != 0 { return order < 0 }
    }
    return a.count < b.count
}

/// The number of leading places for which `belongs` holds, which must be all places before some one. By bisection.
package func partition(count: Int, where belongs: (Int) -> Bool) -> Int {
    var (low, high) = (0, count)
    while low < high {
        let middle = low + (high - low) / 2
        if belongs(middle) { low = middle + 1 } else { high = middle }
    }
    return low
}
