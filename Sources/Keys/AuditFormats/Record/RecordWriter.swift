/// Writes the fields of a record into an array's storage. An append to the array for each of about forty fields would
/// check its owner and its capacity each time, and cost more than hashing the record.
struct RecordWriter {
    /// Most records are shorter.
    static let usualSize = 512

    private let buffer: UnsafeMutableRawBufferPointer
    /// The size of all fields so far. Those that do not fit into the buffer are only counted.
    private var size = 0

    /// Appends what `body` writes. It runs a second time for a long record, and must then write the same.
    static func append(to bytes: inout [UInt8], _ body: (inout RecordWriter) -> Void) {
        let start = bytes.count
        var room = usualSize
        while true {
            bytes.append(contentsOf: repeatElement(0, count: start + room - bytes.count))
            let size = bytes.withUnsafeMutableBytes { storage in
                var writer = RecordWriter(buffer: UnsafeMutableRawBufferPointer(rebasing: storage[start...]))
                body(&writer)
                return writer.size
            }
            if size <= room { return bytes.removeLast(room - size) }
            room = size
        }
    }

    mutating func append(_ byte: UInt8) { append(bigEndian: byte) }

    mutating func append(bigEndian value: some FixedWidthInteger) {
        withUnsafeBytes(of: value.bigEndian) { copy($0) }
    }

    /// Length and bytes; what exceeds the limit is cut.
    mutating func append(field: [UInt8]) {
        field.withUnsafeBytes { append($0, count: min($0.count, AuditRecordCodec.textLimit)) }
    }

    /// Length and UTF-8; what exceeds the limit is cut at the edge of a scalar.
    mutating func append(text: String) {
        var text = text
        text.withUTF8 { utf8 in
            var count = min(utf8.count, AuditRecordCodec.textLimit)
            // A byte of the form 10xxxxxx continues a scalar.
            if count < utf8.count {
                while count > 0, utf8[count] & 0xC0 == 0x80 { count -= 1 }
            }
            append(UnsafeRawBufferPointer(utf8), count: count)
        }
    }

    private mutating func append(_ bytes: UnsafeRawBufferPointer, count: Int) {
        append(bigEndian: UInt16(count))
        copy(UnsafeRawBufferPointer(rebasing: bytes[..<count]))
    }

    @inline(__always)
    private mutating func copy(_ bytes: UnsafeRawBufferPointer) {
        let start = size
        size += bytes.count
        guard size <= buffer.count else { return }
        UnsafeMutableRawBufferPointer(rebasing: buffer[start..<size]).copyMemory(from: bytes)
    }
}
