import TraceContext

/// The fields of a record that a search compares, found without a copy. Valid as long as the record's bytes are.
package struct SearchedFields {
    /// Milliseconds since 1970.
    package let time: Int64
    private let bytes: UnsafeRawBufferPointer
    private let requestID: Range<Int>
    private let principal: Range<Int>
    private let door: Range<Int>
    private let action: Range<Int>
    private let placementName: Range<Int>
    private let tenant: Range<Int>
    private let keyName: Range<Int>
    private let outcome: Range<Int>

    /// Nil where the bytes end before the outcome. Only `AuditRecordCodec.decode` says whether they are a record.
    package init?(_ bytes: UnsafeRawBufferPointer) {
        var cursor = FieldCursor(bytes: bytes)
        // Format, sequence and time come first. Authentication and source are stepped over.
        guard cursor.skip(17), let requestID = cursor.field(), let principal = cursor.field(), cursor.field() != nil,
            cursor.field() != nil, let door = cursor.field(), let action = cursor.field(),
            let placement = cursor.field(), let tenant = cursor.field(), let keyName = cursor.field()
        else { return nil }
        // The key's id, its version, the decision and the rules stand before the outcome.
        guard cursor.field() != nil, cursor.skip(9), let rules = cursor.byte() else { return nil }
        for _ in 0..<rules where cursor.field() == nil { return nil }
        guard let outcome = cursor.field() else { return nil }
        time = Int64(bigEndian: bytes.loadUnaligned(fromByteOffset: 9, as: Int64.self)) / 1_000_000
        self.bytes = bytes
        self.requestID = requestID
        self.principal = principal
        self.door = door
        self.action = action
        placementName = placement
        self.tenant = tenant
        self.keyName = keyName
        self.outcome = outcome
    }

    package var placement: UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: bytes[placementName]) }

    /// The field's text in UTF-8.
    package func value(of field: AuditFilter.Field) -> UnsafeRawBufferPointer {
        let range: Range<Int> =
            switch field {
            case .action: action
            case .principal: principal
            case .tenant: tenant
            case .key: keyName
            case .outcome: outcome
            case .requestID: requestID
            case .traceID: traceID
            }
        return UnsafeRawBufferPointer(rebasing: bytes[range])
    }

    /// Where a trace has its ID, if the door ends with one.
    private var traceID: Range<Int> {
        guard door.count > TraceParent.length else { return 0..<0 }
        let start = door.upperBound - TraceParent.length
        guard bytes[(start - 1)...].starts(with: " 00-".utf8) else { return 0..<0 }
        return (start + TraceParent.traceIDRange.lowerBound)..<(start + TraceParent.traceIDRange.upperBound)
    }
}
