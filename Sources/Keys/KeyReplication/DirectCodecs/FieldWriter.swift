import KeyModel

/// Writes protobuf fields as the generated code does, without building its messages. The caller names them in the order
/// of their numbers.
struct FieldWriter {
    private let buffer: UnsafeMutableRawBufferPointer
    /// Goes on counting past the end of the buffer, where nothing is written.
    private var count = 0

    /// What `write` writes, in an array of that size. `write` runs twice for more than 1 KiB.
    @inline(__always)
    static func bytes(_ write: (inout FieldWriter) -> Void) -> [UInt8] {
        var size = 0
        let short: [UInt8]? = withUnsafeTemporaryAllocation(byteCount: 1024, alignment: 1) { buffer in
            var writer = FieldWriter(buffer: buffer)
            write(&writer)
            size = writer.count
            return size <= buffer.count ? [UInt8](UnsafeRawBufferPointer(rebasing: buffer[..<size])) : nil
        }
        if let short { return short }
        var long = [UInt8](repeating: 0, count: size)
        long.withUnsafeMutableBytes { buffer in
            var writer = FieldWriter(buffer: buffer)
            write(&writer)
        }
        return long
    }

    // MARK: - Fields that are left out when zero or empty

    mutating func put(_ field: UInt64, _ value: UInt64) { if value != 0 { put(field, present: value) } }
    mutating func put(_ field: UInt64, _ value: UInt32) { put(field, UInt64(value)) }
    mutating func put(_ field: UInt64, _ value: Int64) { put(field, UInt64(bitPattern: value)) }
    mutating func put(_ field: UInt64, _ value: Bool) { if value { put(field, present: 1) } }
    mutating func put(_ field: UInt64, _ value: [UInt8]) { if !value.isEmpty { put(field, present: value) } }

    mutating func put(_ field: UInt64, _ value: String) {
        var text = value
        text.withUTF8 { if !$0.isEmpty { put(field, raw: UnsafeRawBufferPointer($0)) } }
    }

    // MARK: - Fields that are always written

    mutating func put(_ field: UInt64, present value: UInt64) {
        varint(field << 3)
        varint(value)
    }

    mutating func put(_ field: UInt64, present value: [UInt8]) { value.withUnsafeBytes { put(field, raw: $0) } }

    /// A repeated string.
    mutating func put(_ field: UInt64, strings: [String]) {
        for text in strings { put(field, present: Array(text.utf8)) }
    }

    mutating func put(_ field: UInt64, optional value: Int64?) {
        if let value { put(field, present: UInt64(bitPattern: value)) }
    }

    mutating func put(_ field: UInt64, _ id: KeyID) {
        withUnsafeBytes(of: (id.high.bigEndian, id.low.bigEndian)) { put(field, raw: $0) }
    }

    /// A message of the fields that `write` writes.
    @inline(__always)
    mutating func message(_ field: UInt64, _ write: (inout FieldWriter) -> Void) {
        varint(field << 3 | 2)
        count += 1
        let start = count
        write(&self)
        writeLength(ofMessageAt: start)
    }

    /// One byte was left free for the length. A message that needs more moves back.
    private mutating func writeLength(ofMessageAt start: Int) {
        let length = count - start
        let extra = length < 0x80 ? 0 : (Int.bitWidth - 1 - length.leadingZeroBitCount) / 7
        if extra > 0, count + extra <= buffer.count, let base = buffer.baseAddress {
            (base + start + extra).copyMemory(from: base + start, byteCount: length)
        }
        count = start - 1
        varint(UInt64(length))
        count += length
    }

    private mutating func put(_ field: UInt64, raw bytes: UnsafeRawBufferPointer) {
        varint(field << 3 | 2)
        varint(UInt64(bytes.count))
        if count + bytes.count <= buffer.count, let base = buffer.baseAddress, let source = bytes.baseAddress {
            (base + count).copyMemory(from: source, byteCount: bytes.count)
        }
        count += bytes.count
    }

    private mutating func varint(_ value: UInt64) {
        var rest = value
        repeat {
            if count < buffer.count { buffer[count] = UInt8(truncatingIfNeeded: rest < 0x80 ? rest : rest | 0x80) }
            count += 1
            rest >>= 7
        } while rest != 0
    }
}
