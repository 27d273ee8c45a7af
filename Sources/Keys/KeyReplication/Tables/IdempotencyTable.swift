import KeyModel

/// The idempotency records of a group, decoded: found by principal and key, and known in the order of their log
/// indexes. Every command looks one up and makes one, so none of them may cost a read of the store.
///
/// The newest `limit` records are *recent*. The others are *older*, and are also kept by principal. That division
/// follows from the rows alone, so a replica that has loaded them decides as one that has applied every entry.
struct IdempotencyTable: Sendable {
    private struct Name: Hashable {
        let principal: String
        let key: [UInt8]
        /// Computed once: a dictionary hashes neighbours again whenever one is removed.
        private let digest: Int

        init(principal: String, key: [UInt8]) {
            self.principal = principal
            self.key = key
            var hasher = Hasher()
            key.withUnsafeBytes { hasher.combine(bytes: $0) }
            // A string's own hash would look for equivalent Unicode.
            var text = principal
            text.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
            digest = hasher.finalize()
        }

        static func == (a: Self, b: Self) -> Bool {
            // Principals are ASCII, or their commands are refused.
            a.digest == b.digest && a.key == b.key && a.principal == b.principal
        }

        func hash(into hasher: inout Hasher) { hasher.combine(digest) }
    }

    private final class Entry: Sendable {
        let record: IdempotencyRecord
        /// As it stands in the table.
        let row: [UInt8]
        let name: Name

        init(_ record: IdempotencyRecord, row: [UInt8]) {
            self.record = record
            self.row = row
            name = Name(principal: record.principal, key: record.key)
        }
    }

    /// Entries by log index. Nearly all come last and leave first, and a search would miss the processor's cache.
    private struct Queue {
        private(set) var list = SortedList<Entry>()
        private(set) var count = 0

        mutating func insert(_ entry: Entry) {
            let index = entry.record.index
            if let last = list.last, last.record.index < index {
                list.append(entry)
            } else {
                list.insert(entry) { $0.record.index < index }
            }
            count += 1
        }

        mutating func remove(_ entry: Entry) {
            let index = entry.record.index
            if list.first === entry {
                list.removeFirst()
            } else {
                list.remove { $0.record.index < index }
            }
            count -= 1
        }
    }

    /// Where a principal stands: the one with most older records first, and among equals the one with the oldest.
    private struct Rank {
        let count: Int
        let oldest: Entry

        init?(_ share: Queue) {
            guard let first = share.list.first else { return nil }
            count = share.count
            oldest = first
        }

        func precedes(_ other: Rank) -> Bool {
            count == other.count ? oldest.record.index < other.oldest.record.index : count > other.count
        }
    }

    let limit: Int
    private var entries: [Name: Entry] = [:]
    private var recent = Queue()
    private var older = Queue()
    /// The older records by principal. None is empty.
    private var shares: [String: Queue] = [:]
    private var ranks = SortedList<Rank>()

    init(limit: Int) { self.limit = limit }

    var count: Int { entries.count }
    /// The oldest by log index.
    var oldest: IdempotencyRecord? { (older.list.first ?? recent.list.first)?.record }
    /// See `KeyTable.oldestRecordOfBusiestPrincipal`.
    var oldestOfBusiest: IdempotencyRecord? { ranks.first?.oldest.record }

    func record(principal: String, key: [UInt8]) -> IdempotencyRecord? {
        entries[Name(principal: principal, key: key)]?.record
    }

    /// Index above every earlier one, and no record for the same principal and key.
    mutating func add(_ record: IdempotencyRecord, row: [UInt8]) {
        let entry = Entry(record, row: row)
        entries[entry.name] = entry
        recent.insert(entry)
        guard recent.count > limit, let aged = recent.list.first else { return }
        recent.remove(aged)
        older.insert(aged)
        changeShare(of: aged.record.principal) { $0.insert(aged) }
    }

    /// Gives back the record's row; nil when there is no such record.
    mutating func remove(_ record: IdempotencyRecord) -> [UInt8]? {
        let name = Name(principal: record.principal, key: record.key)
        guard let entry = entries[name], entry.record.index == record.index else { return nil }
        entries[name] = nil
        guard let newestOlder = older.list.last else {
            recent.remove(entry)
            return entry.row
        }
        if record.index <= newestOlder.record.index {
            removeOlder(entry)
        } else {
            recent.remove(entry)
            removeOlder(newestOlder)
            recent.insert(newestOlder)
        }
        return entry.row
    }

    private mutating func removeOlder(_ entry: Entry) {
        older.remove(entry)
        changeShare(of: entry.record.principal) { $0.remove(entry) }
    }

    private mutating func changeShare(of principal: String, _ change: (inout Queue) -> Void) {
        var share = shares.removeValue(forKey: principal) ?? Queue()
        if let before = Rank(share) { ranks.remove { $0.precedes(before) } }
        change(&share)
        guard let after = Rank(share) else { return }
        ranks.insert(after) { $0.precedes(after) }
        shares[principal] = share
    }
}
