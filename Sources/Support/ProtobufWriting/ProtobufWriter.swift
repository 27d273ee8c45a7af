/// Writes protobuf fields as the generated code does, without building its messages. Frames, rows and replies that come
/// with every call use it. The caller names the fields in the order of their numbers.
@usableFromInline
package struct ProtobufWriter {
    @usableFromInline let buffer: UnsafeMutableRawBufferPointer
    /// Goes on counting past the end of the buffer, where nothing is written.
    @usableFromInline var count: Int

    @inlinable
    init(buffer: UnsafeMutableRawBufferPointer) {
        self.buffer = buffer
        count = 0
    }

    // MARK: - Whole messages

    /// Stores the fields in `buffer`, and returns their size. If that is more than the buffer has, its content is void.
    @inlinable @inline(__always)
    package static func write(to buffer: UnsafeMutableRawBufferPointer, _ fields: (inout ProtobufWriter) -> Void) -> Int
    {
        var writer = ProtobufWriter(buffer: buffer)
        fields(&writer)
        return writer.count
    }

    /// The number of bytes that the fields take.
    @inlinable @inline(__always)
    package static func size(_ fields: (inout ProtobufWriter) -> Void) -> Int {
        write(to: UnsafeMutableRawBufferPointer(start: nil, count: 0), fields)
    }

    /// The fields in an array of their size. `fields` runs twice for more than 1 KiB.
    @inlinable @inline(__always)
    package static func bytes(_ fields: (inout ProtobufWriter) -> Void) -> [UInt8] {
        var size = 0
        let short: [UInt8]? = withUnsafeTemporaryAllocation(byteCount: 1024, alignment: 1) { buffer in
            size = write(to: buffer, fields)
            return size <= buffer.count ? [UInt8](UnsafeRawBufferPointer(rebasing: buffer[..<size])) : nil
        }
        if let short { return short }
        var long = [UInt8](repeating: 0, count: size)
        let written = long.withUnsafeMutableBytes { write(to: $0, fields) }
        precondition(written == size, "the fields changed between two runs")
        return long
    }

    // MARK: - Fields that are left out when zero or empty

    /// Writes a `uint64`.
    @inlinable
    package mutating func put(_ field: UInt64, _ value: UInt64) { if value != 0 { put(field, present: value) } }
    /// Writes a `uint32`.
    @inlinable
    package mutating func put(_ field: UInt64, _ value: UInt32) { put(field, UInt64(value)) }
    /// Writes an `int64`, or the number of an enum's case.
    @inlinable
    package mutating func put(_ field: UInt64, _ value: Int64) { put(field, UInt64(bitPattern: value)) }
    /// Writes a `bool`.
    @inlinable
    package mutating func put(_ field: UInt64, _ value: Bool) { if value { put(field, present: 1) } }
    /// Writes `bytes`.
    @inlinable
    package mutating func put(_ field: UInt64, _ value: [UInt8]) { if !value.isEmpty { put(field, present: value) } }

    /// Writes a `string`.
    @inlinable
    package mutating func put(_ field: UInt64, _ value: String) {
        var text = value
        text.withUTF8 { if !$0.isEmpty { put(field, raw: UnsafeRawBufferPointer($0)) } }
    }

    /// Writes a `fixed64`.
    @inlinable
    package mutating func put(_ field: UInt64, fixed value: UInt64) {
        guard value != 0 else { return }
        varint(field << 3 | 1)
        withUnsafeBytes(of: value.littleEndian) { append($0) }
    }

    // MARK: - Fields that are always written

    /// Writes a `uint64`, even if it is zero.
    @inlinable
    package mutating func put(_ field: UInt64, present value: UInt64) {
        varint(field << 3)
        varint(value)
    }

    /// Writes `bytes`, even if they are empty.
    @inlinable
    package mutating func put(_ field: UInt64, present value: [UInt8]) { value.withUnsafeBytes { put(field, raw: $0) } }

    /// Writes `bytes` that are in no array.
    @inlinable
    package mutating func put(_ field: UInt64, raw bytes: UnsafeRawBufferPointer) {
        varint(field << 3 | 2)
        varint(UInt64(bytes.count))
        append(bytes)
    }

    /// Writes a `repeated string`.
    @inlinable
    package mutating func put(_ field: UInt64, strings: [String]) {
        for text in strings { put(field, present: Array(text.utf8)) }
    }

    /// Writes an `optional int64`, if it has a value.
    @inlinable
    package mutating func put(_ field: UInt64, optional value: Int64?) {
        if let value { put(field, present: UInt64(bitPattern: value)) }
    }

    /// Writes a nested message in one run of `fields`. From 128 bytes on, it is moved to make room for its length.
    @inlinable @inline(__always)
    package mutating func message(_ field: UInt64, _ fields: (inout ProtobufWriter) -> Void) {
        varint(field << 3 | 2)
        count += 1
        let start = count
        fields(&self)
        writeLength(ofMessageAt: start)
    }

    /// Writes a nested message that may have megabytes. It is measured first, so that its bytes are never moved.
    @inlinable @inline(__always)
    package mutating func largeMessage(_ field: UInt64, _ fields: (inout ProtobufWriter) -> Void) {
        let size = Self.size(fields)
        varint(field << 3 | 2)
        varint(UInt64(size))
        if count + size <= buffer.count { fields(&self) } else { count += size }
    }

    // MARK: - Bytes

    /// One byte was left free for the length. A message that needs more moves back.
    @inlinable
    mutating func writeLength(ofMessageAt start: Int) {
        let length = count - start
        let extra = length < 0x80 ? 0 : (Int.bitWidth - 1 - length.leadingZeroBitCount) / 7
        if extra > 0, count + extra <= buffer.count, let base = buffer.baseAddress {
            (base + start + extra).copyMemory(from: base + start, byteCount: length)
        }
        count = start - 1
        varint(UInt64(length))
        count += length
    }

    @inlinable
    mutating func append(_ bytes: UnsafeRawBufferPointer) {
        if count + bytes.count <= buffer.count, let base = buffer.baseAddress, let source = bytes.baseAddress {
            (base + count).copyMemory(from: source, byteCount: bytes.count)
        }
        count += bytes.count
    }

    @inlinable
    mutating func varint(_ value: UInt64) {
        var rest = value
        repeat {
            if count < buffer.count { buffer[count] = UInt8(truncatingIfNeeded: rest < 0x80 ? rest : rest | 0x80) }
            count += 1
            rest >>= 7
        } while rest != 0
    }
}
