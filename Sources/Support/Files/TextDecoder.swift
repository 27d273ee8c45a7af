/// Does what `TextFile.decode` does, for bytes that come in pieces. It gives UTF-8 without a byte-order mark.
package struct TextDecoder {
    private enum Encoding {
        case utf8
        case utf16(mark: [UInt8])
    }

    /// The longest byte-order mark, and the longest character.
    private static let longestUnit = 4

    private let source: String
    /// Nil until the first bytes are decoded.
    private var encoding: Encoding?
    private var pending: [UInt8] = []
    private var line = 1

    /// `source` names the bytes in errors.
    package init(source: String) { self.source = source }

    /// Takes the next bytes, and returns the text that is certainly complete.
    package mutating func add(_ bytes: ArraySlice<UInt8>) throws(LocatedError) -> [UInt8] {
        pending += bytes
        guard pending.count >= 2 * Self.longestUnit else { return [] }
        return try decode(count: completeCount)
    }

    /// Returns the rest of the text.
    package mutating func finish() throws(LocatedError) -> [UInt8] { try decode(count: pending.count) }

    private var presentEncoding: Encoding {
        if let encoding { return encoding }
        let mark = Array(pending.prefix(2))
        return mark == [0xFF, 0xFE] || mark == [0xFE, 0xFF] ? .utf16(mark: mark) : .utf8
    }

    /// How many of the pending bytes stand before the last character, which may go on in the next piece.
    private var completeCount: Int {
        switch presentEncoding {
        case .utf8:
            return pending.suffix(Self.longestUnit).lastIndex { $0 & 0xC0 != 0x80 } ?? pending.count
        case .utf16(let mark):
            let even = pending.count - pending.count % 2
            let highByte = pending[mark[0] == 0xFF ? even - 1 : even - 2]
            return UTF16.isLeadSurrogate(UInt16(highByte) << 8) ? even - 2 : even
        }
    }

    private mutating func decode(count: Int) throws(LocatedError) -> [UInt8] {
        let isFirst = encoding == nil
        let present = presentEncoding
        let bytes = Array(pending.prefix(count))
        encoding = present
        pending.removeFirst(count)
        let text: [UInt8]
        if isFirst {
            text = Array(try TextFile.decode(bytes, source: source, droppingMark: true).utf8)
        } else if case .utf16(let mark) = present {
            text = Array(try TextFile.decodeUTF16(mark + bytes, source).utf8)
        } else if String(validating: bytes, as: UTF8.self) != nil {
            text = bytes
        } else {
            throw TextFile.notUTF8(bytes, source, firstLine: line)
        }
        line += text.count { $0 == 0x0A }
        return text
    }
}
