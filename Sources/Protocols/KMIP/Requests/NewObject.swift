import KeyModel
import TTLV

/// What Create, Create Key Pair or Register asks for. `now` is in seconds since 1970.
enum NewObject: Sendable {
    case key(bits: Int, Template)
    case pair(bits: Int, privateHalf: Template, publicHalf: Template)
    case registeredKey([UInt8], Template)
    case registeredSecret([UInt8], SecretFormat, Template)

    static func create(_ payload: TTLVItem, in version: KMIPVersion, now: Int64) throws -> Self {
        try allow([.objectType, Template.Field.object.tag(in: version)], in: payload)
        guard try payload.required(.objectType).enumeration(as: KMIPObjectType.self) == .symmetricKey else {
            throw KMIPFailure(
                .invalidField, inVersion2: .invalidObjectType,
                "Create makes only a Symmetric Key: use Create Key Pair or Register")
        }
        let attributes = try Template.Field.object.attributes(of: payload, in: version)
        let template = try Template(attributes, for: .symmetricKey, in: version, now: now)
        try template.requireAlgorithm(.aes, named: "AES")
        return .key(bits: try template.requiredBits(), template)
    }

    static func createKeyPair(_ payload: TTLVItem, in version: KMIPVersion, now: Int64) throws -> Self {
        try allow([Template.Field.common, .privateKey, .publicKey].map { $0.tag(in: version) }, in: payload)
        let common = try Template.Field.common.attributes(of: payload, in: version)
        func half(_ field: Template.Field, _ type: KMIPObjectType) throws -> Template {
            let own = try field.attributes(of: payload, in: version)
            let all = Template.merge(common: common, own: own, in: version)
            let template = try Template(all, for: type, in: version, now: now)
            try template.requireAlgorithm(.rsa, named: "RSA")
            return template
        }
        let privateHalf = try half(.privateKey, .privateKey)
        let publicHalf = try half(.publicKey, .publicKey)
        let bits = try privateHalf.requiredBits()
        guard try publicHalf.requiredBits() == bits else {
            throw KMIPFailure(.invalidField, "the two halves have different values of Cryptographic Length")
        }
        return .pair(bits: bits, privateHalf: privateHalf, publicHalf: publicHalf)
    }

    static func register(_ payload: TTLVItem, in version: KMIPVersion, now: Int64) throws -> Self {
        let type = try payload.required(.objectType).enumeration(as: KMIPObjectType.self)
        guard type == .symmetricKey || type == .secretData else {
            throw KMIPFailure.unsupported("registering this Object Type", instead: "use Symmetric Key or Secret Data")
        }
        let tag: TTLVTag = type == .symmetricKey ? .symmetricKey : .secretData
        try allow([.objectType, Template.Field.object.tag(in: version), tag], in: payload)
        let object = try payload.required(tag)
        let block = try KeyBlock(object.required(.keyBlock), of: type, in: version)
        var attributes = try Template.Field.object.attributes(of: payload, in: version) + block.attributes
        guard type == .symmetricKey else {
            let kind = try object.required(.secretDataType).enumeration()
            let template = try Template(attributes, for: type, in: version, now: now)
            return .registeredSecret(
                block.material, SecretFormat(type: kind, keyFormat: block.format.rawValue), template)
        }
        attributes += block.description
        let template = try Template(attributes, for: type, in: version, now: now)
        try template.requireAlgorithm(.aes, named: "AES")
        guard template.bits == nil || template.bits == block.material.count * 8 else {
            throw KMIPFailure(.invalidField, "Cryptographic Length is not the number of bits in Key Material")
        }
        return .registeredKey(block.material, template)
    }

    private static func allow(_ fields: [TTLVTag], in payload: TTLVItem) throws {
        let masks: [TTLVTag] = [
            .protectionStorageMasks, .commonProtectionStorageMasks, .privateProtectionStorageMasks,
            .publicProtectionStorageMasks,
        ]
        try payload.allowOnly(fields + masks)
        for choice in try payload.children() where masks.contains(choice.tag) {
            let acceptable = try choice.all(.protectionStorageMask)
            guard acceptable.isEmpty || acceptable.contains(ServerDescription.protectionStorageMask) else {
                throw KMIPFailure(
                    .featureNotSupported, inVersion2: .protectionStorageUnavailable,
                    "the only Protection Storage Mask is Software: add it to \(choice.tag), or leave that out")
            }
        }
    }
}

/// The Key Block of a registered object.
private struct KeyBlock {
    let format: KMIPKeyFormat
    let material: [UInt8]
    /// The attributes inside the Key Value.
    let attributes: [Attribute]
    /// The block's algorithm and length, which must agree with the template.
    let description: [Attribute]

    init(_ block: TTLVItem, of type: KMIPObjectType, in version: KMIPVersion) throws {
        guard try block.optional(.keyWrappingData) == nil else {
            throw KMIPFailure.unsupported("registering a wrapped object", instead: "send it unwrapped")
        }
        guard try block.optional(.keyCompressionType) == nil else {
            throw KMIPFailure(.keyCompressionTypeNotSupported, "only elliptic-curve keys can be compressed")
        }
        let described: [TTLVTag] = [.cryptographicAlgorithm, .cryptographicLength]
        try block.allowOnly([.keyFormatType, .keyValue] + described)
        let other: KMIPKeyFormat = type == .symmetricKey ? .transparentSymmetricKey : .opaque
        let named = KMIPKeyFormat(rawValue: try block.required(.keyFormatType).enumeration())
        guard let named, named == .raw || named == other else {
            throw KMIPFailure(.keyFormatTypeNotSupported, "this Key Format Type does not fit the object: use Raw")
        }
        // From KMIP 1.2 on, a block without a value describes a key that is kept elsewhere.
        if version >= .v12, try block.optional(.keyValue) == nil {
            throw KMIPFailure.unsupported("registering an object without its Key Value", instead: "send the material")
        }
        let value = try block.required(.keyValue)
        try value.allowOnly([.keyMaterial, version < .v20 ? .attribute : .attributes])
        let content = try value.required(.keyMaterial)
        format = named
        material = try (named == .transparentSymmetricKey ? content.required(.key) : content).bytes()
        attributes = try Attribute.all(within: value, in: version)
        description = try described.compactMap { tag in
            try block.optional(tag).map { Attribute(AttributeName(tag), $0.value) }
        }
    }
}
