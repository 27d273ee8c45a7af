import Sovereignty

/// A value that a KMIP client stores with a key. It is not secret, and no policy reads it.
package struct KeyAttribute: Hashable, Sendable {
    /// The attribute whose values are unique in a tenant. Its value is a text in UTF-8.
    package static let objectName = "Name"
    /// The `type` of a text.
    package static let textType: UInt32 = 7
    /// The most attributes of one key, and the most bytes of their names and values together.
    package static let maximumCount = 64
    package static let maximumBytes = 16 << 10

    package var name: String
    /// Tells the attributes of one name apart. It stays when others are deleted.
    package var index: UInt32
    /// The protocol's number for the type of the value. It decides nothing.
    package var type: UInt32
    package var value: [UInt8]

    package init(name: String, index: UInt32 = 0, type: UInt32, value: [UInt8]) {
        self.name = name
        self.index = index
        self.type = type
        self.value = value
    }

    package init(objectName: String, type: UInt32 = 1) {
        self.init(name: Self.objectName, type: type, value: Array(objectName.utf8))
    }

    package var isObjectName: Bool { NameRules.same(name, Self.objectName) }

    /// The value, if it is a text.
    package var text: String? { isObjectName || type == Self.textType ? String(validating: value, as: UTF8.self) : nil }

    /// Names are compared as bytes, never by Unicode equivalence.
    package static func == (a: Self, b: Self) -> Bool {
        NameRules.same(a.name, b.name) && a.index == b.index && a.type == b.type && a.value == b.value
    }
}

extension [KeyAttribute] {
    /// Appends the attribute with the next index of its name, and returns it as it is stored.
    @discardableResult
    package mutating func add(_ attribute: KeyAttribute) -> KeyAttribute {
        let highest = filter { NameRules.same($0.name, attribute.name) }.map(\.index).max()
        var added = attribute
        added.index = highest.map { $0 &+ 1 } ?? 0
        append(added)
        return added
    }

    /// Whether every attribute has a name and an index of its own, and every Name is a text.
    var areWellFormed: Bool {
        enumerated().allSatisfy { place, attribute in
            let isRepeated = self[..<place].contains {
                $0.index == attribute.index && NameRules.same($0.name, attribute.name)
            }
            return !attribute.name.isEmpty && !isRepeated && (!attribute.isObjectName || attribute.text != nil)
        }
    }
}

/// A Name within its tenant, by which an object is found.
package struct ObjectName: Hashable, Sendable {
    package let tenant: TenantName
    package let bytes: [UInt8]

    package init(_ bytes: [UInt8], of tenant: TenantName) {
        self.tenant = tenant
        self.bytes = bytes
    }
}
