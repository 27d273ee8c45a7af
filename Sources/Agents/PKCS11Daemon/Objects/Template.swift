import Bytes

/// Attributes with their values, which have this machine's layout: a number has 8 bytes in the machine's order.
package struct Template: Hashable, Sendable {
    static let maximumAttributes = 64
    /// The limit for all values together.
    static let maximumBytes = 60_000

    struct Attribute: Hashable {
        let type: UInt
        let value: [UInt8]
    }

    private(set) var attributes: [Attribute] = []

    package init() {}

    /// Appends an attribute.
    package mutating func add(_ type: UInt, _ value: [UInt8]) { attributes.append(Attribute(type: type, value: value)) }

    /// Appends an attribute whose value is a CK_ULONG.
    package mutating func add(_ type: UInt, number: UInt) { add(type, withUnsafeBytes(of: number) { Array($0) }) }

    /// Appends an attribute whose value is a CK_BBOOL.
    package mutating func add(_ type: UInt, flag: Bool) { add(type, [flag ? 1 : 0]) }

    /// The first value of this type.
    subscript(type: UInt) -> [UInt8]? { attributes.first { $0.type == type }?.value }

    /// Whether an object with these attributes has every value that a search wants.
    func satisfies(_ wanted: Template) -> Bool { wanted.attributes.allSatisfy { self[$0.type] == $0.value } }

    var encoded: [UInt8] {
        var bytes = [UInt8](bigEndian: UInt32(attributes.count))
        for attribute in attributes {
            bytes.append(bigEndian: attribute.type)
            bytes += .field(attribute.value)
        }
        return bytes
    }
}
