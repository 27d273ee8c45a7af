import Bytes

/// 16 opaque bytes that name a key for ever. Drawn by the proposer, never reused. Two words, so that hashing it is
/// cheap.
package struct KeyID: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let high: UInt64
    package let low: UInt64

    package init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// Nil unless there are 16 bytes; big-endian.
    package init?(_ bytes: ArraySlice<UInt8>) {
        guard bytes.count == 16 else { return nil }
        high = bytes.bigEndian(at: 0)
        low = bytes.bigEndian(at: 8)
    }

    package init?(_ bytes: some Collection<UInt8>) { self.init(Array(bytes)[...]) }

    /// Nil unless the text is 32 lower-case hexadecimal digits.
    package init?(hexadecimal text: String) {
        guard text.utf8.count == 32, let bytes = Hexadecimal.decode(text) else { return nil }
        self.init(bytes)
        // One key has one name: no capitals.
        guard description == text else { return nil }
    }

    /// The 16 bytes, big-endian.
    package var bytes: [UInt8] { [UInt8](bigEndian: UInt128(high) << 64 | UInt128(low)) }

    package var description: String { Hexadecimal.encode(bytes) }

    package static func < (a: Self, b: Self) -> Bool { (a.high, a.low) < (b.high, b.low) }
}

extension KeyID {
    private static let dashPositions = [8, 13, 18, 23]

    /// The id in the form of a UUID.
    package var uuid: String {
        var text = Array(description.utf8)
        for position in Self.dashPositions { text.insert(UInt8(ascii: "-"), at: position) }
        return String(decoding: text, as: UTF8.self)
    }

    /// Nil unless `uuid` can have made the text.
    package init?(uuid text: String) {
        let bytes = Array(text.utf8)
        guard bytes.count == 36, Self.dashPositions.allSatisfy({ bytes[$0] == UInt8(ascii: "-") }) else { return nil }
        self.init(hexadecimal: String(decoding: bytes.filter { $0 != UInt8(ascii: "-") }, as: UTF8.self))
    }

    /// Sets the six bits that mark a random UUID, because some clients check them.
    package var asRandomUUID: KeyID { KeyID(high: high & ~0xf000 | 0x4000, low: low >> 2 | 1 << 63) }
}
