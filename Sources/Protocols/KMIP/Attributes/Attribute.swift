import KeyModel
package import TTLV

/// One instance of an attribute. This type converts between the forms of KMIP 1.x and 2.0, so that no operation has to.
package struct Attribute: Sendable {
    let name: AttributeName
    /// Tells the instances of one name apart in KMIP 1.x.
    var index: UInt32 = 0
    let value: TTLVValue

    init(_ name: AttributeName, index: UInt32 = 0, _ value: TTLVValue) {
        self.name = name
        self.index = index
        self.value = value
    }

    /// Reads an Attribute of KMIP 1.x, or one item of the Attributes of KMIP 2.0.
    package init(_ item: TTLVItem, in version: KMIPVersion) throws {
        if version >= .v20, item.tag != .attribute {
            name = AttributeName(item.tag)
            value = item.value
            return
        }
        name = try AttributeName(version < .v20 ? item.required(.attributeName) : item, in: version)
        value = try item.required(.attributeValue).value
        index = try Self.index(in: item)
    }

    /// The Attribute Index of a Structure; zero if it has none.
    static func index(in item: TTLVItem) throws -> UInt32 {
        guard let index = UInt32(exactly: try item.optional(.attributeIndex)?.integer() ?? 0) else {
            throw KMIPFailure(.invalidField, "Attribute Index is negative")
        }
        return index
    }

    /// The attributes in a Structure that has other fields too: a Locate request, or a Key Value.
    static func all(within item: TTLVItem, in version: KMIPVersion) throws -> [Attribute] {
        let items = version < .v20 ? try item.all(.attribute) : try item.optional(.attributes)?.children() ?? []
        return try items.map { try Attribute($0, in: version) }
    }

    /// The value under the attribute's own tag, so that errors name the attribute.
    var content: TTLVItem { TTLVItem(name.tag ?? .attributeValue, value) }

    /// The attribute as a message of the version has it.
    package func item(in version: KMIPVersion) -> TTLVItem {
        let wrapped = TTLVItem(.attributeValue, value)
        guard version < .v20 else {
            return name.tag == nil ? .structure(.attribute, name.vendorFields + [wrapped]) : content
        }
        let position: TTLVItem? = index == 0 ? nil : .integer(.attributeIndex, Int32(clamping: index))
        return .structure(.attribute, [.text(.attributeName, name.text), position, wrapped])
    }

    /// Whether the version has the attribute's name, and every tag and type of its value.
    package func exists(in version: KMIPVersion) -> Bool { name.exists(in: version) && Self.has(version, value) }

    private static func has(_ version: KMIPVersion, _ value: TTLVValue) -> Bool {
        guard case .structure(let children) = value else { return value.type.introduced <= version }
        return children.allSatisfy { ($0.tag.isExtension || $0.tag.exists(in: version)) && has(version, $0.value) }
    }

    /// Reads the value. A wrong type or a missing field is the fault of this attribute, and not of the message.
    func read<Value>(_ reader: (TTLVItem) throws -> Value) throws -> Value {
        do {
            return try reader(content)
        } catch let error as TTLVError {
            throw KMIPFailure(.invalidField, error.description)
        }
    }

    /// The value of a date, in milliseconds since 1970.
    func milliseconds() throws -> Int64 {
        let seconds = try read { try $0.dateTime() }
        guard (0..<Milliseconds.latest / 1000).contains(seconds) else {
            throw KMIPFailure(.invalidField, "\(name) must lie between the years 1970 and 9999")
        }
        return seconds * 1000
    }

    /// Whether this is an Activation Date that activates a key at once. `now` is in seconds since 1970.
    func activates(at now: Int64) throws -> Bool {
        // Clients send their own time for "now", and their clocks may be ahead of the node's.
        let tolerance: Int64 = 300
        return try name.tag == .activationDate && read({ try $0.dateTime() }) <= now + tolerance
    }

    /// A Link to another object.
    static func link(_ type: KMIPLinkType, to id: KeyID) -> Self {
        Self(AttributeName(.link), .structure([.enumeration(type), .text(.linkedObjectIdentifier, id.uuid)]))
    }

    /// Whether this is a Link of the type.
    func isLink(_ type: KMIPLinkType) -> Bool {
        name.tag == .link && (try? content.optional(.linkType)) == .enumeration(type)
    }
}
