import NIOCore

/// Writes the proto3 wire format in one pass. The replies of frequent calls use it, since a generated message is
/// built, measured and written through generic code. Fields that have their default value are left out.
struct ProtobufWriter {
    private var output: [UInt8] = []

    /// The message that `body` writes.
    static func buffer(_ body: (inout ProtobufWriter) -> Void) -> ByteBuffer {
        var writer = ProtobufWriter()
        writer.output.reserveCapacity(512)
        body(&writer)
        return ByteBuffer(bytes: writer.output)
    }

    mutating func unsigned(_ field: UInt64, _ value: UInt64) {
        guard value != 0 else { return }
        varint(field << 3)
        varint(value)
    }

    mutating func signed(_ field: UInt64, _ value: Int64) { unsigned(field, UInt64(bitPattern: value)) }

    mutating func flag(_ field: UInt64, _ value: Bool) { unsigned(field, value ? 1 : 0) }

    mutating func bytes(_ field: UInt64, _ value: [UInt8]) { value.withUnsafeBufferPointer { delimited(field, $0) } }

    mutating func text(_ field: UInt64, _ value: String) {
        var value = value
        value.withUTF8 { delimited(field, $0) }
    }

    /// A nested message, which is present even if it is empty.
    mutating func message(_ field: UInt64, _ body: (inout ProtobufWriter) -> Void) {
        varint(field << 3 | 2)
        var last = output.count
        output.append(0)
        body(&self)
        var length = output.count - last - 1
        // Each further byte of the length moves the message by one.
        while length >= 0x80 {
            output.insert(UInt8(truncatingIfNeeded: length) | 0x80, at: last)
            last += 1
            length >>= 7
        }
        output[last] = UInt8(length)
    }

    private mutating func delimited(_ field: UInt64, _ value: UnsafeBufferPointer<UInt8>) {
        guard !value.isEmpty else { return }
        varint(field << 3 | 2)
        varint(UInt64(value.count))
        output.append(contentsOf: value)
    }

    private mutating func varint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            output.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        output.append(UInt8(rest))
    }
}
