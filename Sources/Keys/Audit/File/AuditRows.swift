/// The rows of one commit, chained and in one buffer.
struct AuditRows {
    /// The chain after the last row.
    private(set) var head: AuditHead
    /// Each record, and the chain's value after it.
    private var bytes: [UInt8] = []
    private var recordEnds: [Int] = []
    private static let hashSize = 32

    /// No rows yet, and room for about `capacity`.
    init(after head: AuditHead, capacity: Int) {
        self.head = head
        bytes.reserveCapacity((capacity + 1) * 448)
        recordEnds.reserveCapacity(capacity)
    }

    var count: Int { recordEnds.count }
    var byteCount: Int { bytes.count }

    mutating func append(_ record: AuditRecord) {
        let start = bytes.count
        AuditRecordCodec.append(record, sequence: head.sequence + 1, to: &bytes)
        chain(from: start)
    }

    mutating func append(_ record: EncodedRecord) {
        let start = bytes.count
        record.append(to: &bytes, sequence: head.sequence + 1)
        chain(from: start)
    }

    /// Shows the rows in their order.
    func visit(_ body: (BorrowedRow) throws -> Void) rethrows {
        try bytes.withUnsafeBytes { bytes in
            var start = 0
            var sequence = head.sequence - Int64(count)
            for end in recordEnds {
                sequence += 1
                try body(
                    BorrowedRow(
                        sequence: sequence, record: UnsafeRawBufferPointer(rebasing: bytes[start..<end]),
                        hash: UnsafeRawBufferPointer(rebasing: bytes[end..<end + Self.hashSize])))
                start = end + Self.hashSize
            }
        }
    }

    private mutating func chain(from start: Int) {
        var hash = exchange(&head.hash, with: [])
        bytes.withUnsafeBytes { AuditChain.advance(&hash, by: UnsafeRawBufferPointer(rebasing: $0[start...])) }
        recordEnds.append(bytes.count)
        bytes.append(contentsOf: hash)
        head = AuditHead(sequence: head.sequence + 1, hash: hash)
    }
}

/// A row whose bytes are valid only during the call that shows it.
package struct BorrowedRow {
    package let sequence: Int64
    package let record: UnsafeRawBufferPointer
    /// The chain's value after the record.
    package let hash: UnsafeRawBufferPointer
}
