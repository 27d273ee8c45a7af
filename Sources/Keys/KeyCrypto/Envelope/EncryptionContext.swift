import Bytes

/// The caller's named strings that a ciphertext is bound to. Sorted by the bytes of the key; keys compare as bytes, so
/// two spellings that Unicode calls equal are two keys.
package struct EncryptionContext: Sendable, Hashable {
    /// At most 32 pairs, with 8 KiB together.
    package static let pairLimit = 32
    package static let byteLimit = 8192

    /// The canonical bytes: a 16-bit count, then each key and value as length-prefixed fields.
    let encoded: [UInt8]

    /// No context. Not the same as a context with one empty value.
    package static let none = EncryptionContext(encoded: [0, 0])

    private init(encoded: [UInt8]) { self.encoded = encoded }

    /// Refuses duplicate or empty keys and anything over the limits with `invalidInput`.
    package init(_ pairs: [(key: String, value: String)]) throws(CryptoError) {
        guard !pairs.isEmpty else {
            self = .none
            return
        }
        guard pairs.count <= Self.pairLimit else { throw .invalidInput("encryption context: too many pairs") }
        var rows: [(key: [UInt8], value: [UInt8])] = []
        var total = 0
        for pair in pairs {
            let row = (key: [UInt8](pair.key.utf8), value: [UInt8](pair.value.utf8))
            guard !row.key.isEmpty else { throw .invalidInput("encryption context: a name is empty") }
            total += row.key.count + row.value.count
            rows.append(row)
        }
        guard total <= Self.byteLimit else { throw .invalidInput("encryption context: too long") }
        rows.sort { $0.key.lexicographicallyPrecedes($1.key) }
        for (row, next) in zip(rows, rows.dropFirst()) where row.key == next.key {
            throw .invalidInput("encryption context: a key appears twice")
        }
        var bytes = [UInt8](bigEndian: UInt16(rows.count))
        bytes.reserveCapacity(total + 4 * rows.count + 2)
        for row in rows {
            try bytes.append(field: row.key)
            try bytes.append(field: row.value)
        }
        encoded = bytes
    }
}
