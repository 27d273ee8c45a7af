/// Bounds on what the reader accepts.
package struct TTLVLimits: Hashable, Sendable {
    /// The most bytes of a message, including its header.
    package var size: Int
    /// The most structures within each other. The outermost one counts.
    package var depth: Int

    package init(size: Int = 1 << 20, depth: Int = 16) {
        self.size = size
        self.depth = depth
    }
}

extension TTLVItem {
    /// The number of bytes that hold an item's tag, type and length.
    package static let headerSize = 8

    /// The number of bytes of the whole message that begins with `start`; nil until 8 bytes have arrived.
    ///
    /// A stream's reader calls this before it collects a message, so that it never waits for one that it would refuse.
    package static func messageLength(
        startingWith start: some Collection<UInt8>, tag: TTLVTag, limits: TTLVLimits = TTLVLimits()
    ) throws(TTLVError) -> Int? {
        guard start.count >= headerSize else { return nil }
        let header = Header(start.prefix(headerSize).reduce(0) { $0 << 8 | UInt64($1) })
        guard header.tag == tag, header.type == .structure else { throw .malformed("is no \(tag)", offset: 0) }
        guard headerSize + header.length <= limits.size else { throw .tooLong(limit: limits.size) }
        guard header.length.isMultiple(of: 8) else { throw .malformed(Reader.wrongLength, offset: 0) }
        return headerSize + header.length
    }

    /// Reads exactly one item. It accepts only what the writer would write, so `encoded` gives the same bytes back.
    package init(parsing bytes: [UInt8], limits: TTLVLimits = TTLVLimits()) throws(TTLVError) {
        self = try bytes.withUnsafeBytes { buffer in
            Result { () throws(TTLVError) in try TTLVItem(parsing: buffer, limits: limits) }
        }.get()
    }

    /// Reads exactly one item from bytes that stay where they are, such as those of a network buffer.
    package init(parsing bytes: UnsafeRawBufferPointer, limits: TTLVLimits = TTLVLimits()) throws(TTLVError) {
        guard bytes.count <= limits.size else { throw .tooLong(limit: limits.size) }
        var reader = Reader(bytes: bytes, maximumDepth: limits.depth)
        self = try reader.item(before: bytes.count, depth: 0)
        guard reader.offset == bytes.count else { throw .malformed("follows the message", offset: reader.offset) }
    }
}

private struct Header {
    let tag: TTLVTag
    let type: TTLVType?
    /// The bytes of the value, without its padding.
    let length: Int

    init(_ word: UInt64) {
        tag = TTLVTag(number: UInt32(word >> 40))
        type = TTLVType(rawValue: UInt8(truncatingIfNeeded: word >> 32))
        length = Int(word & 0xffff_ffff)
    }
}

private struct Reader {
    static let wrongLength = "has a length that does not fit its type"

    let bytes: UnsafeRawBufferPointer
    let maximumDepth: Int
    var offset = 0

    /// Reads the item at `offset`. Every later access relies on the two comparisons with `end`.
    mutating func item(before end: Int, depth: Int) throws(TTLVError) -> TTLVItem {
        let start = offset
        guard end - start >= TTLVItem.headerSize else { throw .malformed("is cut off", offset: start) }
        let header = Header(word(at: start))
        guard header.tag.isStandard || header.tag.isExtension else { throw .malformed("has no tag", offset: start) }
        guard let type = header.type else { throw .malformed("has an unknown type", offset: start) }
        guard type.allows(length: header.length) else { throw .malformed(Self.wrongLength, offset: start) }
        let first = start + TTLVItem.headerSize
        let next = first + padded(header.length)
        guard next <= end else { throw .malformed("is cut off", offset: start) }
        let content = first..<first + header.length
        for index in content.upperBound..<next where bytes[index] != 0 {
            throw .malformed("is padded with other bytes than zeros", offset: start)
        }
        let value = try value(of: type, in: content, depth: depth)
        offset = next
        return TTLVItem(header.tag, value)
    }

    private mutating func value(of type: TTLVType, in content: Range<Int>, depth: Int) throws(TTLVError) -> TTLVValue {
        let first = content.lowerBound
        switch type {
        case .structure: return .structure(try children(in: content, depth: depth + 1))
        case .integer: return .integer(Int32(truncatingIfNeeded: word(at: first) >> 32))
        case .enumeration: return .enumeration(UInt32(word(at: first) >> 32))
        case .interval: return .interval(UInt32(word(at: first) >> 32))
        case .longInteger: return .longInteger(Int64(bitPattern: word(at: first)))
        case .dateTime: return .dateTime(Int64(bitPattern: word(at: first)))
        case .dateTimeExtended: return .dateTimeExtended(Int64(bitPattern: word(at: first)))
        case .bigInteger: return .bigInteger([UInt8](slice(content)))
        case .bytes: return .bytes([UInt8](slice(content)))
        case .boolean:
            guard word(at: first) <= 1 else { throw .malformed("is neither true nor false", offset: offset) }
            return .boolean(word(at: first) == 1)
        case .text:
            guard let text = String(validating: slice(content), as: UTF8.self) else {
                throw .malformed("is not UTF-8", offset: offset)
            }
            return .text(text)
        }
    }

    private mutating func children(in content: Range<Int>, depth: Int) throws(TTLVError) -> [TTLVItem] {
        guard depth <= maximumDepth else { throw .tooDeep(limit: maximumDepth) }
        var children: [TTLVItem] = []
        // Most structures have few items, and most items have at least 16 bytes.
        children.reserveCapacity(min(content.count / 16, 8))
        offset = content.lowerBound
        while offset < content.upperBound { children.append(try item(before: content.upperBound, depth: depth)) }
        return children
    }

    private func word(at position: Int) -> UInt64 {
        UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: position, as: UInt64.self))
    }

    private func slice(_ range: Range<Int>) -> UnsafeBufferPointer<UInt8> {
        UnsafeRawBufferPointer(rebasing: bytes[range]).assumingMemoryBound(to: UInt8.self)
    }
}

extension TTLVType {
    fileprivate func allows(length: Int) -> Bool {
        switch self {
        case .integer, .enumeration, .interval: length == 4
        case .longInteger, .boolean, .dateTime, .dateTimeExtended: length == 8
        case .structure: length.isMultiple(of: 8)
        case .bigInteger: length > 0 && length.isMultiple(of: 8)
        case .text, .bytes: true
        }
    }
}
