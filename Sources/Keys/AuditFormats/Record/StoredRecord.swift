import Bytes

/// A record as bytes that nobody has judged yet.
package struct StoredRecord: Hashable, Sendable {
    package var sequence: Int64
    /// What `AuditRecordCodec` made.
    package var bytes: [UInt8]
    /// The chain's value after it; empty in an export.
    package var hash: [UInt8]

    package init(sequence: Int64, bytes: [UInt8], hash: [UInt8] = []) {
        self.sequence = sequence
        self.bytes = bytes
        self.hash = hash
    }

    /// Nil where the bytes are no record, or one of another place.
    package var record: AuditRecord? {
        AuditRecordCodec.decode(bytes).flatMap { $0.sequence == sequence ? $0.record : nil }
    }

    /// Two fields without the cost of the others, for those who look at every record of a node.
    package var subject: (action: String, placement: String)? {
        var reader = ByteReader(bytes)
        func field() -> ArraySlice<UInt8>? { reader.integer(UInt16.self).flatMap { reader.slice(Int($0)) } }
        // Format, sequence and time; then request id, principal, authentication, source and door.
        guard reader.slice(17) != nil, (0..<5).allSatisfy({ _ in field() != nil }), let action = field(),
            let placement = field()
        else { return nil }
        return (String(decoding: action, as: UTF8.self), String(decoding: placement, as: UTF8.self))
    }
}
