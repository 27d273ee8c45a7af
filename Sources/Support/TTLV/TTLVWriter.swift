/// The length with the zeros that make it a multiple of 8.
func padded(_ length: Int) -> Int { (length + 7) & ~7 }

extension TTLVItem {
    /// The number of bytes of `encoded`, without encoding anything.
    package var encodedSize: Int {
        switch value {
        case .structure(let children): children.reduce(Self.headerSize) { $0 + $1.encodedSize }
        case .text(let text): Self.headerSize + padded(text.utf8.count)
        case .bytes(let bytes): Self.headerSize + padded(bytes.count)
        case .bigInteger(let bytes): Self.headerSize + padded(max(bytes.count, 1))
        case .integer, .longInteger, .enumeration, .boolean, .dateTime, .interval, .dateTimeExtended:
            Self.headerSize + 8
        }
    }

    /// The item's bytes. They are allocated once, so that no partial copy of a key stays behind in freed memory.
    package var encoded: [UInt8] {
        var output = [UInt8](repeating: 0, count: encodedSize)
        output.withUnsafeMutableBytes { buffer in
            var writer = Writer(output: buffer)
            writer.write(self)
        }
        return output
    }
}

/// Writes into zeros, which leaves nothing to do for padding.
private struct Writer {
    let output: UnsafeMutableRawBufferPointer
    var offset = 0

    mutating func write(_ item: TTLVItem) {
        let start = offset
        offset += TTLVItem.headerSize
        write(item.value)
        let length = UInt32(offset - start - TTLVItem.headerSize)
        let header = UInt64(item.tag.number) << 40 | UInt64(item.type.rawValue) << 32 | UInt64(length)
        output.storeBytes(of: header.bigEndian, toByteOffset: start, as: UInt64.self)
        offset = padded(offset)
    }

    private mutating func write(_ value: TTLVValue) {
        switch value {
        case .structure(let children):
            for child in children { write(child) }
        case .integer(let number): write(number: number)
        case .enumeration(let number), .interval(let number): write(number: number)
        case .longInteger(let number), .dateTime(let number), .dateTimeExtended(let number): write(number: number)
        case .boolean(let flag): write(number: flag ? 1 : 0 as UInt64)
        case .text(var text): text.withUTF8 { write(bytes: UnsafeRawBufferPointer($0)) }
        case .bytes(let bytes): bytes.withUnsafeBytes { write(bytes: $0) }
        case .bigInteger(let bytes):
            let isNegative = bytes.first.map { $0 >= 0x80 } ?? false
            for _ in bytes.count..<padded(max(bytes.count, 1)) { write(number: isNegative ? 0xff : 0 as UInt8) }
            bytes.withUnsafeBytes { write(bytes: $0) }
        }
    }

    private mutating func write<Number: FixedWidthInteger & BitwiseCopyable>(number: Number) {
        output.storeBytes(of: number.bigEndian, toByteOffset: offset, as: Number.self)
        offset += MemoryLayout<Number>.size
    }

    private mutating func write(bytes: UnsafeRawBufferPointer) {
        UnsafeMutableRawBufferPointer(rebasing: output[offset..<offset + bytes.count]).copyMemory(from: bytes)
        offset += bytes.count
    }
}
