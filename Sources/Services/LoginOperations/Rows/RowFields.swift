import Bytes

/// One entry of the metadata of a token or a secret id.
package typealias MetadataEntry = (key: String, value: String)

/// Writes the fields of a body behind its format byte. A text or a list has a length of 16 bits.
struct RowWriter {
    static let format: UInt8 = 1

    private(set) var bytes = [Self.format]

    mutating func add(_ number: some FixedWidthInteger) { bytes.append(bigEndian: number) }

    mutating func add(_ isSet: Bool) { bytes.append(isSet ? 1 : 0) }

    /// A longer text than 16 bits can count makes the body too large for any resource.
    mutating func add(_ text: String) {
        add(UInt16(clamping: text.utf8.count))
        bytes += text.utf8
    }

    mutating func add(_ texts: [String]) {
        add(UInt16(clamping: texts.count))
        for text in texts { add(text) }
    }

    mutating func add(_ metadata: [MetadataEntry]) {
        add(metadata.map(\.key))
        add(metadata.map(\.value))
    }
}

/// Reads what `RowWriter` has written. Every read answers nil for other bytes.
struct RowReader {
    private var reader: ByteReader<[UInt8]>

    init?(_ body: [UInt8]) {
        reader = ByteReader(body)
        guard reader.integer(UInt8.self) == RowWriter.format else { return nil }
    }

    var isAtEnd: Bool { reader.isAtEnd }

    mutating func integer<Integer: FixedWidthInteger>(_ type: Integer.Type) -> Integer? { reader.integer(type) }

    mutating func flag() -> Bool? { reader.integer(UInt8.self).flatMap { $0 <= 1 ? $0 == 1 : nil } }

    mutating func text() -> String? { reader.field().flatMap { String(validating: $0, as: UTF8.self) } }

    mutating func texts() -> [String]? {
        guard let count = reader.integer(UInt16.self) else { return nil }
        var texts: [String] = []
        for _ in 0..<count {
            guard let text = text() else { return nil }
            texts.append(text)
        }
        return texts
    }

    mutating func metadata() -> [MetadataEntry]? {
        guard let keys = texts(), let values = texts(), keys.count == values.count else { return nil }
        return zip(keys, values).map { (key: $0, value: $1) }
    }
}
