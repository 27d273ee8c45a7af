import Bytes
package import KeyModel

/// The canonical bytes of a record that has no place in a log yet. They always decode.
package struct EncodedRecord: Hashable, Sendable {
    /// With any sequence.
    private let bytes: [UInt8]

    package init(_ record: AuditRecord) { bytes = AuditRecordCodec.encode(record, sequence: 0) }

    /// What decoding the bytes, setting these fields and encoding would give, at the cost of one copy. Nil where only
    /// `AuditRecordCodec.decode` can judge the bytes: they are malformed, or have text beyond ASCII.
    package init?(patching source: [UInt8], change: AuditedChange, keyID: [UInt8]?, mark: ChangeMark? = nil) {
        guard (keyID?.count ?? 0) <= AuditRecordCodec.textLimit,
            let layout = source.withUnsafeBytes({ RecordLayout($0) }), layout.isASCII
        else { return nil }
        let marked = Array((mark?.storedText ?? "").utf8)
        let doorLength = layout.door.count - 2 + marked.count
        guard doorLength <= AuditRecordCodec.textLimit else { return nil }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(source.count + 24 + (keyID?.count ?? 0) + marked.count)
        source.withUnsafeBufferPointer { source in
            var copied = 0
            if !marked.isEmpty {
                // The mark follows the protocol, and a trace stays last.
                let text = layout.door.dropFirst(2)
                copied = source[text].firstIndex(of: UInt8(ascii: " ")) ?? text.upperBound
                bytes.append(contentsOf: UnsafeBufferPointer(rebasing: source[..<layout.door.lowerBound]))
                bytes.append(bigEndian: UInt16(doorLength))
                bytes.append(contentsOf: UnsafeBufferPointer(rebasing: source[text.lowerBound..<copied]))
                bytes.append(contentsOf: marked)
            }
            if let keyID {
                bytes.append(contentsOf: UnsafeBufferPointer(rebasing: source[copied..<layout.keyID.lowerBound]))
                bytes.append(bigEndian: UInt16(keyID.count))
                bytes.append(contentsOf: keyID)
                copied = layout.keyID.upperBound
            }
            bytes.append(contentsOf: UnsafeBufferPointer(rebasing: source[copied..<layout.change.lowerBound]))
            bytes.append(1)
            bytes.append(bigEndian: change.group)
            bytes.append(bigEndian: change.term)
            bytes.append(bigEndian: change.index)
            bytes.append(contentsOf: UnsafeBufferPointer(rebasing: source[layout.change.upperBound...]))
        }
        self.bytes = bytes
    }

    /// Appends the canonical bytes that the record has at this place in the log.
    package func append(to buffer: inout [UInt8], sequence: Int64) {
        let start = buffer.count
        buffer.append(contentsOf: bytes)
        buffer.withUnsafeMutableBytes { $0.storeBytes(of: sequence.bigEndian, toByteOffset: start + 1, as: Int64.self) }
    }
}
