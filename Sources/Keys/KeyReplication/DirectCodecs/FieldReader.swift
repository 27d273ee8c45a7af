import KeyModel

/// Reads protobuf fields in the one form that `ProtobufWriter` gives them: by number, in the shortest varints, and
/// without zeros that could be left out. So what it takes needs no second encoding to prove that nothing was dropped.
///
/// Anything else spoils the reader, as does text that is not ASCII. Reads go on within bounds, and `read` gives nil.
struct FieldReader {
    private let buffer: UnsafeRawBufferPointer
    private var position = 0
    /// Of the innermost message; never past the buffer's.
    private var end: Int
    private var isSpoiled = false

    /// What `body` makes of the bytes; nil unless it took all of them.
    @inline(__always)
    static func read<Value>(_ bytes: [UInt8], _ body: (inout FieldReader) -> Value?) -> Value? {
        bytes.withUnsafeBytes { buffer in
            var reader = FieldReader(buffer: buffer, end: buffer.count)
            let value = body(&reader)
            return reader.isSpoiled || reader.position != buffer.count ? nil : value
        }
    }

    /// Spoils the reader unless the condition holds.
    mutating func require(_ condition: Bool) { if !condition { isSpoiled = true } }

    // MARK: - Fields that are zero or empty when left out

    mutating func uint64(_ field: UInt64) -> UInt64 {
        guard let value = optionalUInt64(field) else { return 0 }
        require(value != 0)
        return value
    }

    mutating func uint32(_ field: UInt64) -> UInt32 { narrow(uint64(field)) }
    mutating func int64(_ field: UInt64) -> Int64 { Int64(bitPattern: uint64(field)) }

    mutating func bool(_ field: UInt64) -> Bool {
        let value = uint64(field)
        require(value <= 1)
        return value == 1
    }

    mutating func bytes(_ field: UInt64) -> [UInt8] {
        guard let bytes = raw(field) else { return [] }
        require(!bytes.isEmpty)
        return [UInt8](bytes)
    }

    mutating func string(_ field: UInt64) -> String {
        guard let bytes = raw(field) else { return "" }
        var bits: UInt8 = 0
        for place in 0..<bytes.count { bits |= bytes[place] }
        require(!bytes.isEmpty && bits < 0x80)
        return String(decoding: bytes, as: UTF8.self)
    }

    /// A repeated string.
    mutating func strings(_ field: UInt64) -> [String] {
        var values: [String] = []
        while let bytes = raw(field) {
            require(bytes.allSatisfy { $0 < 0x80 })
            values.append(String(decoding: bytes, as: UTF8.self))
        }
        return values
    }

    // MARK: - Fields that are nil when left out

    mutating func optionalUInt64(_ field: UInt64) -> UInt64? { takes(tag: field << 3) ? varint() : nil }
    mutating func optionalUInt32(_ field: UInt64) -> UInt32? { optionalUInt64(field).map { narrow($0) } }
    mutating func optionalInt64(_ field: UInt64) -> Int64? { optionalUInt64(field).map { Int64(bitPattern: $0) } }
    mutating func optionalBytes(_ field: UInt64) -> [UInt8]? { raw(field).map { [UInt8]($0) } }

    mutating func id(_ field: UInt64) -> KeyID? {
        guard let bytes = raw(field) else { return nil }
        require(bytes.count == 16)
        return bytes.count == 16 ? KeyID(in: bytes, at: 0) : nil
    }

    /// What `body` makes of a message. It must take all of it, and give a value.
    @inline(__always)
    mutating func message<Value>(_ field: UInt64, _ body: (inout FieldReader) -> Value?) -> Value? {
        guard let length = length(field) else { return nil }
        let outer = end
        end = position + length
        let value = body(&self)
        require(value != nil && position == end)
        (position, end) = (end, outer)
        return value
    }

    /// A repeated message.
    @inline(__always)
    mutating func messages<Value>(_ field: UInt64, _ body: (inout FieldReader) -> Value?) -> [Value] {
        var values: [Value] = []
        while let value = message(field, body) { values.append(value) }
        return values
    }

    // MARK: - Bytes

    private mutating func narrow(_ value: UInt64) -> UInt32 {
        require(value <= UInt32.max)
        return UInt32(truncatingIfNeeded: value)
    }

    private mutating func raw(_ field: UInt64) -> UnsafeRawBufferPointer? {
        guard let length = length(field) else { return nil }
        position += length
        return UnsafeRawBufferPointer(rebasing: buffer[position - length..<position])
    }

    private mutating func length(_ field: UInt64) -> Int? {
        guard takes(tag: field << 3 | 2) else { return nil }
        let length = varint()
        require(length <= end - position)
        return isSpoiled ? nil : Int(length)
    }

    /// Steps over the tag if it comes next. Tags here have one byte or two.
    @inline(__always)
    private mutating func takes(tag: UInt64) -> Bool {
        if tag < 0x80 {
            guard position < end, buffer[position] == tag else { return false }
            position += 1
        } else {
            guard position + 1 < end, buffer[position] == tag & 0x7f | 0x80, buffer[position + 1] == tag >> 7
            else { return false }
            position += 2
        }
        return true
    }

    private mutating func varint() -> UInt64 {
        var (value, shift): (UInt64, UInt64) = (0, 0)
        while position < end, shift < 64 {
            let byte = buffer[position]
            position += 1
            value |= UInt64(byte & 0x7f) &<< shift
            if byte < 0x80 {
                require(shift == 0 || byte != 0 && (shift < 63 || byte == 1))
                return value
            }
            shift += 7
        }
        isSpoiled = true
        return 0
    }
}

extension KeyID {
    /// The 16 bytes at `offset`, which the caller knows to be there.
    init(in bytes: UnsafeRawBufferPointer, at offset: Int) {
        precondition(offset + 16 <= bytes.count)
        self.init(
            high: UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)),
            low: UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: offset + 8, as: UInt64.self)))
    }
}
