import Bytes
package import KeyModel

/// The body of a call between nodes: length-prefixed fields and numbers, big-endian.
/// Layout: `docs/reference/formats.md`.
package struct PeerBodyWriter {
    package private(set) var bytes: [UInt8] = [1]

    /// Begins with the name of a placement, where one is given, and these numbers.
    package init(_ placement: PlacementName? = nil, numbers: [UInt64] = []) {
        if let placement { field(placement.rawValue.utf8) }
        for number in numbers { self.number(number) }
    }

    /// A length and so many bytes.
    package mutating func field(_ value: some Collection<UInt8>) {
        number(UInt64(value.count))
        bytes.append(contentsOf: value)
    }

    /// Eight bytes.
    package mutating func number(_ value: UInt64) { bytes.append(bigEndian: value) }
}

/// Takes such a body apart; anything else than what was written is refused.
package struct PeerBodyReader {
    private var reader: ByteReader<[UInt8]>

    package init(_ bytes: [UInt8]) throws(KMSError) {
        reader = ByteReader(bytes)
        guard reader.integer(UInt8.self) == 1 else { throw Self.malformed }
    }

    package static let malformed = KMSError(.invalidRequest, "a call between nodes is malformed")

    /// Eight bytes as a number.
    package mutating func number() throws(KMSError) -> UInt64 {
        guard let number = reader.integer(UInt64.self) else { throw Self.malformed }
        return number
    }

    /// A field of at most `limit` bytes.
    package mutating func field(limit: Int) throws(KMSError) -> [UInt8] {
        let count = try number()
        guard count <= UInt64(limit), let field = reader.take(Int(count)) else { throw Self.malformed }
        return field
    }

    /// A field that is UTF-8.
    package mutating func text(limit: Int) throws(KMSError) -> String {
        guard let text = String(validating: try field(limit: limit), as: UTF8.self) else { throw Self.malformed }
        return text
    }

    /// Refuses bytes that are left.
    package func finish() throws(KMSError) {
        guard reader.isAtEnd else { throw Self.malformed }
    }
}
