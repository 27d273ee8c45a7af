/// Reads protobuf fields with keys of one byte from memory that it does not own. Every read checks the bounds.
struct ProtobufReader {
    /// The bytes are not what the reader takes. It gives no reason: the generated code judges them next.
    struct Declined: Error {}

    private let buffer: UnsafeRawBufferPointer
    private var offset = 0

    init(_ buffer: UnsafeRawBufferPointer) { self.buffer = buffer }

    var isAtEnd: Bool { offset >= buffer.count }

    /// The next byte, which between fields is a key: the field's number times eight, plus its wire type.
    @inline(__always)
    mutating func byte() -> UInt8? {
        guard offset < buffer.count else { return nil }
        defer { offset += 1 }
        return buffer[offset]
    }

    @inline(__always)
    mutating func varint() throws(Declined) -> UInt64 {
        var value: UInt64 = 0
        var shift: UInt64 = 0
        while let byte = byte(), shift < 63 || byte <= 1 {
            value |= UInt64(byte & 0x7F) &<< shift
            if byte < 0x80 { return value }
            shift += 7
        }
        throw Declined()
    }

    /// A term, an index or an id.
    @inline(__always)
    mutating func counter() throws(Declined) -> UInt64 {
        let value = try varint()
        guard value <= WireLimits.largestCounter else { throw Declined() }
        return value
    }

    mutating func fixed() throws(Declined) -> UInt64 {
        guard buffer.count - offset >= 8 else { throw Declined() }
        defer { offset += 8 }
        return UInt64(littleEndian: buffer.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
    }

    /// A reader for the content of a length-delimited field.
    @inline(__always)
    mutating func nested() throws(Declined) -> ProtobufReader {
        let length = try varint()
        guard length <= UInt64(buffer.count - offset) else { throw Declined() }
        let start = offset
        offset += Int(length)
        return ProtobufReader(UnsafeRawBufferPointer(rebasing: buffer[start..<offset]))
    }

    mutating func bytes(atMost limit: Int) throws(Declined) -> [UInt8] {
        let source = try nested().buffer
        guard source.count <= limit else { throw Declined() }
        return [UInt8](unsafeUninitializedCapacity: source.count) { target, count in
            UnsafeMutableRawBufferPointer(target).copyMemory(from: source)
            count = source.count
        }
    }

    /// How many of the remaining fields have `key`, so that their array is allocated once and within `limit`.
    func count(of key: UInt8, atMost limit: Int) throws(Declined) -> Int {
        var rest = self
        var count = 0
        while let next = rest.byte() {
            switch next & 0x87 {
            case 0: _ = try rest.varint()
            case 2: _ = try rest.nested()
            default: throw Declined()
            }
            if next == key { count += 1 }
        }
        guard count <= limit else { throw Declined() }
        return count
    }
}
