/// The digests of rows that were overwritten of late, so that the next write of such a row neither reads nor hashes
/// its old value. Direct-mapped: a row has one slot, and takes it from whoever had it.
///
/// It stays true because every write of a row in force goes through it, and rows that come in another way, by a
/// snapshot or with a new group, come under a new `table` number.
struct RowDigestCache {
    /// A row's key and table, inline.
    struct Name: Equatable {
        private var table: UInt64 = 0
        /// The key, filled up with zeros, and its length in the last byte.
        private var words: (UInt64, UInt64, UInt64) = (0, 0, 0)

        fileprivate init() {}

        /// Nil for a key that is too long to be kept. Tables count from 1.
        init?(table: UInt64, key: [UInt8]) {
            guard key.count < 24 else { return nil }
            self.table = table
            withUnsafeMutableBytes(of: &words) { bytes in
                key.withUnsafeBytes { bytes.copyMemory(from: $0) }
                bytes[23] = UInt8(key.count)
            }
        }

        static func == (a: Name, b: Name) -> Bool { a.table == b.table && a.words == b.words }

        /// Keys that are chosen to meet in a slot cost a read each, as without the cache.
        fileprivate var slot: Int {
            func mix(_ sum: UInt64, _ word: UInt64) -> UInt64 { (sum ^ sum >> 32 ^ word) &* 0x9E37_79B9_7F4A_7C15 }
            return Int(mix(mix(mix(mix(table, words.0), words.1), words.2), 0) >> UInt64(64 - RowDigestCache.bits))
        }
    }

    /// 16,384 slots of 64 bytes, made when the first is filled.
    private static let bits = 14
    private var slots: [(name: Name, digest: RowDigest)] = []
    private var tables: UInt64 = 0

    /// A number that no table had before.
    mutating func newTable() -> UInt64 {
        tables += 1
        return tables
    }

    /// Removes a row's digest and gives it, if it is there.
    mutating func take(_ name: Name) -> RowDigest? {
        let slot = name.slot
        guard !slots.isEmpty, slots[slot].name == name else { return nil }
        slots[slot].name = Name()
        return slots[slot].digest
    }

    mutating func keep(_ digest: RowDigest, for name: Name) {
        if slots.isEmpty { slots = Array(repeating: (Name(), RowDigest()), count: 1 << Self.bits) }
        slots[name.slot] = (name, digest)
    }
}
