/// Where fields stand in the canonical bytes of a record, found without a copy.
package struct RecordLayout {
    /// With its length, as `keyID`.
    let door: Range<Int>
    let keyID: Range<Int>
    /// With its flag.
    let change: Range<Int>
    /// Whether every text is ASCII, and so valid UTF-8.
    let isASCII: Bool

    /// Nil where `AuditRecordCodec.decode` would refuse the bytes for anything but their UTF-8.
    init?(_ bytes: UnsafeRawBufferPointer) {
        var cursor = FieldCursor(bytes: bytes)
        guard cursor.byte() == AuditRecordCodec.format, cursor.skip(16), cursor.skipTexts(4),
            case let doorStart = cursor.offset, cursor.skipTexts(1), case let doorEnd = cursor.offset,
            cursor.skipTexts(4),
            let key = cursor.limitedField(), cursor.skip(8),
            // The version fits 32 bits.
            bytes.loadUnaligned(fromByteOffset: key.upperBound, as: UInt32.self) == 0,
            cursor.byte().flatMap(AuditDecision.init) != nil, let rules = cursor.byte(),
            rules <= AuditRecordCodec.ruleLimit, cursor.skipTexts(Int(rules) + 1), cursor.limitedField() != nil,
            cursor.skip(24), cursor.optional(8) != nil, cursor.skipTexts(2), let change = cursor.optional(24),
            cursor.skipTexts(1), cursor.offset == bytes.count
        else { return nil }
        door = doorStart..<doorEnd
        keyID = key.lowerBound - 2..<key.upperBound
        self.change = change
        isASCII = cursor.textBits < 0x80
    }

    /// The bytes of action and placement; nil where the record ends before them.
    package static func subject(of bytes: UnsafeRawBufferPointer) -> (action: Range<Int>, placement: Range<Int>)? {
        var cursor = FieldCursor(bytes: bytes)
        // Format, sequence and time; then request id, principal, authentication, source and door.
        guard cursor.skip(17) else { return nil }
        for _ in 0..<5 where cursor.field() == nil { return nil }
        guard let action = cursor.field(), let placement = cursor.field() else { return nil }
        return (action, placement)
    }

    /// The change that a record names; nil where it names none or is malformed.
    package static func change(of bytes: UnsafeRawBufferPointer) -> AuditedChange? {
        guard let range = RecordLayout(bytes)?.change, range.count > 1 else { return nil }
        func number(_ index: Int) -> UInt64 {
            UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: range.lowerBound + 1 + 8 * index, as: UInt64.self))
        }
        return AuditedChange(group: number(0), term: number(1), index: number(2))
    }
}

/// Steps over fields. Every step answers nil or false where too few bytes are left.
struct FieldCursor {
    let bytes: UnsafeRawBufferPointer
    var offset = 0
    /// The bits that are set in any byte of the skipped texts.
    var textBits: UInt8 = 0

    mutating func skip(_ count: Int) -> Bool {
        guard count <= bytes.count - offset else { return false }
        offset += count
        return true
    }

    mutating func byte() -> UInt8? { skip(1) ? bytes[offset - 1] : nil }

    mutating func field() -> Range<Int>? {
        guard skip(2) else { return nil }
        let start = offset
        return skip(Int(bytes[start - 2]) << 8 | Int(bytes[start - 1])) ? start..<offset : nil
    }

    mutating func limitedField() -> Range<Int>? {
        guard let range = field(), range.count <= AuditRecordCodec.textLimit else { return nil }
        return range
    }

    mutating func skipTexts(_ count: Int) -> Bool {
        var bits = textBits
        for _ in 0..<count {
            guard let range = limitedField() else { return false }
            for index in range { bits |= bytes[index] }
        }
        textBits = bits
        return true
    }

    /// A flag, and a value of this size if it is set.
    mutating func optional(_ size: Int) -> Range<Int>? {
        let start = offset
        guard let flag = byte(), flag <= 1, skip(Int(flag) * size) else { return nil }
        return start..<offset
    }
}
