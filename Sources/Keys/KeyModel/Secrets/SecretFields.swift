import Bytes

/// The fields that the bodies of secrets consist of.
extension ByteReader<[UInt8]> {
    mutating func secretID() -> SecretID? {
        guard let high = integer(UInt64.self), let low = integer(UInt64.self) else { return nil }
        return SecretID(high: high, low: low)
    }

    mutating func flag() -> Bool? { integer(UInt8.self).flatMap { $0 <= 1 ? $0 == 1 : nil } }

    mutating func utf8Field() -> String? { field().flatMap { String(validating: $0, as: UTF8.self) } }
}

extension [UInt8] {
    mutating func append(id: SecretID) {
        append(bigEndian: id.high)
        append(bigEndian: id.low)
    }

    /// Appends two bytes of length, and then the bytes. Every limit of a secret's fields is below 64 KiB.
    mutating func append(sized bytes: some Collection<UInt8>) {
        append(bigEndian: UInt16(clamping: bytes.count))
        append(contentsOf: bytes)
    }
}
