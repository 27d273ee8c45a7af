import Bytes

/// The fields of the bodies of databases and leases. A text has a length of 16 bits.
enum LeaseFields {
    static let format: UInt8 = 1

    static func append(_ text: String, to bytes: inout [UInt8]) {
        bytes.append(bigEndian: UInt16(clamping: text.utf8.count))
        bytes += text.utf8
    }

    static func text(from reader: inout ByteReader<[UInt8]>) -> String? {
        reader.field().flatMap { String(validating: $0, as: UTF8.self) }
    }

    /// Milliseconds since 1970, within bounds that let no sum overflow.
    static func date(from reader: inout ByteReader<[UInt8]>) -> Int64? {
        reader.integer(Int64.self).flatMap { Milliseconds.isDate($0) ? $0 : nil }
    }
}
