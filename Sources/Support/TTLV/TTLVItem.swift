/// The type of an item, with its number on the wire.
package enum TTLVType: UInt8, CaseIterable, Sendable {
    case structure = 1
    case integer, longInteger, bigInteger, enumeration, boolean, text, bytes, dateTime, interval, dateTimeExtended

    /// The type's name in the KMIP specification.
    package var name: String {
        switch self {
        case .structure: "Structure"
        case .integer: "Integer"
        case .longInteger: "Long Integer"
        case .bigInteger: "Big Integer"
        case .enumeration: "Enumeration"
        case .boolean: "Boolean"
        case .text: "Text String"
        case .bytes: "Byte String"
        case .dateTime: "Date-Time"
        case .interval: "Interval"
        case .dateTimeExtended: "Date-Time Extended"
        }
    }

    /// The first version that has the type.
    package var introduced: KMIPVersion { self == .dateTimeExtended ? .v20 : .v10 }
}

/// The value of an item. It can be key material, so descriptions and mirrors show only its type.
package enum TTLVValue: Sendable {
    case structure([TTLVItem])
    case integer(Int32)
    case longInteger(Int64)
    /// Two's complement, most significant byte first. The writer extends the sign to a multiple of 8 bytes.
    case bigInteger([UInt8])
    case enumeration(UInt32)
    case boolean(Bool)
    case text(String)
    case bytes([UInt8])
    /// Seconds since 1970.
    case dateTime(Int64)
    /// Seconds.
    case interval(UInt32)
    /// Microseconds since 1970.
    case dateTimeExtended(Int64)

    package var type: TTLVType {
        switch self {
        case .structure: .structure
        case .integer: .integer
        case .longInteger: .longInteger
        case .bigInteger: .bigInteger
        case .enumeration: .enumeration
        case .boolean: .boolean
        case .text: .text
        case .bytes: .bytes
        case .dateTime: .dateTime
        case .interval: .interval
        case .dateTimeExtended: .dateTimeExtended
        }
    }
}

/// One item of KMIP's encoding: a tag, a type, a length and a value.
///
/// Two items are equal if their encodings are. Texts are therefore compared as bytes, and not as Unicode does.
package struct TTLVItem: Sendable {
    package var tag: TTLVTag
    package var value: TTLVValue

    package init(_ tag: TTLVTag, _ value: TTLVValue) {
        self.tag = tag
        self.value = value
    }

    package var type: TTLVType { value.type }
}

extension TTLVItem: Hashable {
    package static func == (left: Self, right: Self) -> Bool { left.tag == right.tag && left.encoded == right.encoded }

    package func hash(into hasher: inout Hasher) { hasher.combine(encoded) }
}

extension TTLVValue: CustomStringConvertible, CustomReflectable {
    package var description: String { type.name }
    package var customMirror: Mirror { Mirror(self, children: [:]) }
}

extension TTLVItem: CustomStringConvertible, CustomReflectable {
    /// The tags and types of the item and of all that it contains, without any value.
    package var description: String {
        guard case .structure(let children) = value else { return "\(tag): \(value)" }
        return "\(tag) {\(children.map(\.description).joined(separator: ", "))}"
    }

    package var customMirror: Mirror { Mirror(self, children: [:]) }
}
