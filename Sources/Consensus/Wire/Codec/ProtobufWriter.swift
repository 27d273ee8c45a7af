/// Takes protobuf fields: `ProtobufSizer` counts their bytes and `ProtobufWriter` stores them, so that one description
/// of a message serves both. Field numbers are below 16, whose keys have one byte.
protocol ProtobufSink {
    mutating func varint(_ value: UInt64)
    mutating func fixed(_ value: UInt64)
    mutating func bytes(_ value: [UInt8])
    mutating func message(_ number: UInt64, _ value: some ProtobufFields)
}

/// A value that gives its fields in the order of their numbers, as the generated code does.
protocol ProtobufFields {
    func write(to sink: inout some ProtobufSink)
}

extension ProtobufFields {
    var encodedSize: Int {
        var sizer = ProtobufSizer()
        write(to: &sizer)
        return sizer.size
    }
}

/// Fields of proto3, which leaves out zero and empty values.
extension ProtobufSink {
    @inline(__always)
    mutating func varint(_ number: UInt64, _ value: UInt64) {
        guard value != 0 else { return }
        varint(number << 3)
        varint(value)
    }

    @inline(__always)
    mutating func fixed(_ number: UInt64, _ value: UInt64) {
        guard value != 0 else { return }
        varint(number << 3 | 1)
        fixed(value)
    }

    @inline(__always)
    mutating func bytes(_ number: UInt64, _ value: [UInt8]) {
        guard !value.isEmpty else { return }
        varint(number << 3 | 2)
        varint(UInt64(value.count))
        bytes(value)
    }
}

/// Counts the bytes of fields.
struct ProtobufSizer: ProtobufSink {
    private(set) var size = 0

    @inline(__always)
    mutating func varint(_ value: UInt64) { size += (70 - (value | 1).leadingZeroBitCount) / 7 }
    mutating func fixed(_ value: UInt64) { size += 8 }
    mutating func bytes(_ value: [UInt8]) { size += value.count }

    mutating func message(_ number: UInt64, _ value: some ProtobufFields) {
        let inner = value.encodedSize
        varint(UInt64(inner))
        size += 1 + inner
    }
}

/// Stores fields in memory that a `ProtobufSizer` has measured. Every store checks the bounds.
struct ProtobufWriter: ProtobufSink {
    private let buffer: UnsafeMutableRawBufferPointer
    private(set) var offset = 0

    init(_ buffer: UnsafeMutableRawBufferPointer) { self.buffer = buffer }

    @inline(__always)
    private mutating func byte(_ value: UInt8) {
        precondition(offset < buffer.count)
        buffer[offset] = value
        offset += 1
    }

    @inline(__always)
    mutating func varint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            byte(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        byte(UInt8(truncatingIfNeeded: rest))
    }

    mutating func fixed(_ value: UInt64) {
        precondition(8 <= buffer.count - offset)
        buffer.storeBytes(of: value.littleEndian, toByteOffset: offset, as: UInt64.self)
        offset += 8
    }

    mutating func bytes(_ value: [UInt8]) {
        precondition(value.count <= buffer.count - offset)
        let target = UnsafeMutableRawBufferPointer(rebasing: buffer[offset..<offset + value.count])
        value.withUnsafeBytes { target.copyMemory(from: $0) }
        offset += value.count
    }

    mutating func message(_ number: UInt64, _ value: some ProtobufFields) {
        varint(number << 3 | 2)
        varint(UInt64(value.encodedSize))
        value.write(to: &self)
    }
}
