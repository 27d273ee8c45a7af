/// Where the index lists the records that have a value in a field. It is a hash, so other values may share it, and a
/// search compares the records that it finds.
///
/// Index files store these numbers. After any change to them, raise the format in `IndexSegment`.
struct ValueCode: Hashable {
    /// In the order of their buckets.
    static let fields: [AuditFilter.Field] = [.action, .principal, .tenant, .key, .outcome, .requestID, .traceID]
    static let bucketsPerField = 32
    static let bucketCount = fields.count * bucketsPerField

    /// Below `bucketCount`.
    let bucket: Int
    /// Tells the values of one bucket apart.
    let tag: UInt32

    /// `position` is that of the field in `fields`.
    init(_ value: UnsafeRawBufferPointer, inFieldAt position: Int) {
        var hash = Self.mixed(UInt64(value.count))
        var offset = 0
        while offset + 8 <= value.count {
            hash = Self.mixed(hash ^ UInt64(littleEndian: value.loadUnaligned(fromByteOffset: offset, as: UInt64.self)))
            offset += 8
        }
        var rest: UInt64 = 0
        while offset < value.count {
            rest = rest << 8 | UInt64(value[offset])
            offset += 1
        }
        hash = Self.mixed(Self.mixed(hash ^ rest))
        bucket = position * Self.bucketsPerField + Int(hash >> 32) % Self.bucketsPerField
        tag = UInt32(truncatingIfNeeded: hash)
    }

    /// Swift's own hasher differs between processes. This need not resist an attacker, who could only slow a search.
    private static func mixed(_ number: UInt64) -> UInt64 {
        let product = number &* 0x9E37_79B9_7F4A_7C15
        return product ^ (product >> 32)
    }
}

/// Records of a segment that follow each other and have the same code, as the 64 bits that a bucket stores.
struct RecordRun {
    let bits: UInt64

    init(bits: UInt64) { self.bits = bits }

    /// The records count from zero in their segment.
    init(tag: UInt32, first: UInt16, last: UInt16) {
        bits = UInt64(tag) << 32 | UInt64(first) << 16 | UInt64(last)
    }

    var tag: UInt32 { UInt32(truncatingIfNeeded: bits >> 32) }
    var first: UInt16 { UInt16(truncatingIfNeeded: bits >> 16) }
    var last: UInt16 { UInt16(truncatingIfNeeded: bits) }
}
