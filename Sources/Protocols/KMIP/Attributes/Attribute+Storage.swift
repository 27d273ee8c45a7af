import Bytes
package import KeyModel
package import TTLV

/// A key stores an attribute as its type and the bytes of its value. A Name is stored as its text, for the index.
extension Attribute {
    /// Nil for bytes that no request can have stored.
    package init?(_ stored: KeyAttribute) {
        let name = AttributeName(stored.name)
        if name.tag == .name {
            let text = TTLVItem.text(.nameValue, String(decoding: stored.value, as: UTF8.self))
            self.init(name, index: stored.index, .structure([text, TTLVItem(.nameType, .enumeration(stored.type))]))
            return
        }
        let header = [UInt8](bigEndian: TTLVTag.attributeValue.number << 8 | stored.type & 0xff)
        let length = [UInt8](bigEndian: UInt32(clamping: stored.value.count))
        let padding = [UInt8](repeating: 0, count: -stored.value.count & 7)
        guard let item = try? TTLVItem(parsing: header + length + stored.value + padding) else { return nil }
        self.init(name, index: stored.index, item.value)
    }

    /// Checks the value that a client of the version has sent, and returns what the key stores.
    package func stored(from version: KMIPVersion) throws -> KeyAttribute {
        switch name.tag {
        case TTLVTag.name?:
            return try read { item in
                try item.allowOnly([.nameValue, .nameType])
                let type = try item.required(.nameType).enumeration(as: KMIPNameType.self)
                return KeyAttribute(objectName: try item.required(.nameValue).text(), type: type.rawValue)
            }
        case TTLVTag.applicationSpecificInformation?:
            try read { item in
                try item.allowOnly([.applicationNamespace, .applicationData])
                _ = try item.required(.applicationNamespace).text()
                // Without data, the client asks the server to generate them.
                guard try item.optional(.applicationData)?.text() != nil else {
                    throw KMIPFailure(
                        .applicationNamespaceNotSupported, "the server generates no Application Data: send them")
                }
            }
        case TTLVTag.objectGroup?, TTLVTag.contactInformation?, TTLVTag.operationPolicyName?, TTLVTag.description?,
            TTLVTag.comment?:
            _ = try read { try $0.text() }
        case TTLVTag.alternativeName?: try requireText(.alternativeNameValue, ofType: .alternativeNameType)
        case TTLVTag.keyValueLocation?: try requireText(.keyValueLocationValue, ofType: .keyValueLocationType)
        case TTLVTag.link?: try requireText(.linkedObjectIdentifier, ofType: .linkType)
        case TTLVTag.cryptographicParameters?: try read { try CryptographicParameters.requireWellFormed($0) }
        case TTLVTag.originalCreationDate?: _ = try read { try $0.dateTime() }
        case TTLVTag.randomNumberGenerator?: _ = try read { try $0.required(.rngAlgorithm).enumeration() }
        case nil where !exists(in: version):
            throw KMIPFailure(.invalidField, "the value of \(name) has a tag or a type that KMIP \(version) lacks")
        default: break
        }
        let encoded = content.encoded
        // The length is the second half of the header.
        let length = encoded.bigEndian(at: 4, as: UInt32.self)
        let bytes = encoded.dropFirst(TTLVItem.headerSize).prefix(Int(length))
        return KeyAttribute(name: name.text, type: UInt32(value.type.rawValue), value: Array(bytes))
    }

    /// Refuses all but a Structure of a text and an Enumeration.
    private func requireText(_ text: TTLVTag, ofType type: TTLVTag) throws {
        try read { item in
            try item.allowOnly([text, type])
            _ = try item.required(text).text()
            _ = try item.required(type).enumeration()
        }
    }
}

extension KeyAttribute {
    /// Whether this is an instance of the attribute.
    func isNamed(_ wanted: AttributeName) -> Bool { name.utf8.elementsEqual(wanted.text.utf8) }
}

extension [KeyAttribute] {
    /// Appends a new instance. The Link between the halves of a pair is not stored, but has the index 0.
    @discardableResult
    mutating func add(_ attribute: KeyAttribute, toHalfOfPair isHalf: Bool) -> KeyAttribute {
        add(attribute)
        let last = count - 1
        if isHalf, self[last].index == 0, attribute.isNamed(AttributeName(.link)) { self[last].index = 1 }
        return self[last]
    }

    /// Refuses a Name that the object has already. The service does the same for the names of other objects.
    func requireNameIsNew(_ attribute: KeyAttribute) throws {
        let isName = attribute.name == KeyAttribute.objectName
        guard isName, contains(where: { $0.name == attribute.name && $0.value == attribute.value }) else { return }
        throw KMIPFailure(.invalidField, "the object has this Name already")
    }
}
