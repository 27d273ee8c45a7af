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
        guard let (action, placement) = bytes.withUnsafeBytes({ RecordLayout.subject(of: $0) }) else { return nil }
        return (String(decoding: bytes[action], as: UTF8.self), String(decoding: bytes[placement], as: UTF8.self))
    }
}
