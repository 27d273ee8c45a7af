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
        let template = try Template(attributes, for: .symmetricKey, .generated, in: version, now: now)
        try template.requireAlgorithm(.aes, named: "AES")
        return .key(bits: try template.requiredBits(), template)
    }

    static func createKeyPair(_ payload: TTLVItem, in version: KMIPVersion, now: Int64) throws -> Self {
        try allow([Template.Field.common, .privateKey, .publicKey].map { $0.tag(in: version) }, in: payload)
        let common = try Template.Field.common.attributes(of: payload, in: version)
        func half(_ field: Template.Field, _ type: KMIPObjectType) throws -> Template {
            let own = try field.attributes(of: payload, in: version)
            let all = Template.merge(common: common, own: own, in: version)
            let template = try Template(all, for: type, .generated, in: version, now: now)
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
        let tags: [KMIPObjectType: TTLVTag] = [
            .symmetricKey: .symmetricKey, .secretData: .secretData, .opaqueObject: .opaqueObject, .template: .template,
        ]
        guard let tag = tags[type], type != .template || version < .v20 else {
            throw KMIPFailure.unsupported(
                "registering this Object Type", instead: "use Symmetric Key, Secret Data or Opaque Object")
        }
        try allow([.objectType, Template.Field.object.tag(in: version), tag], in: payload)
        let object = try payload.required(tag)
        let own = try Template.Field.object.attributes(of: payload, in: version)
        func template(_ attributes: [Attribute], _ source: Template.Source = .registeredBytes) throws -> Template {
            try Template(own + attributes, for: type, source, in: version, now: now)
        }
        switch type {
        case .opaqueObject:
            try object.allowOnly([.opaqueDataType, .opaqueDataValue])
            let format = SecretFormat(
                .opaqueObject, type: try object.required(.opaqueDataType).enumeration(), as: .opaque)
            return .registeredSecret(try object.required(.opaqueDataValue).bytes(), format, try template([]))
        case .template:
            let stored = try StoredTemplate(registering: object, in: version, now: now)
            var settings = try template(stored.names)
            try settings.store(stored.attribute, from: version)
            return .registeredSecret(object.encoded, SecretFormat(.template, type: 0, as: .opaque), settings)
        case .secretData:
            let block = try KeyBlock(object.required(.keyBlock), of: type, in: version)
            let format = SecretFormat(
                .secretData, type: try object.required(.secretDataType).enumeration(), as: block.format)
            return .registeredSecret(block.material, format, try template(block.attributes))
        default:
            let block = try KeyBlock(object.required(.keyBlock), of: type, in: version)
            let settings = try template(block.attributes + block.description, .registeredKey)
            try settings.requireAlgorithm(.aes, named: "AES")
            let bits = block.material.count * 8
            let hasStatedLength = settings.bits ?? bits == bits
            // Rook declares the 128 bytes of a disk's passphrase as an AES key of 256 bits.
            if block.format == .opaque, !hasStatedLength || ![128, 192, 256].contains(bits) {
                let format = SecretFormat(.opaqueKey, type: 0, as: .opaque)
                return .registeredSecret(block.material, format, try template(block.attributes + block.description))
            }
            guard hasStatedLength else {
                throw KMIPFailure(.invalidField, "Cryptographic Length is not the number of bits in Key Material")
            }
            return .registeredKey(block.material, settings)
        }
    }

    /// Refuses other fields than these and the Protection Storage Masks.
    static func allow(_ fields: [TTLVTag], in payload: TTLVItem) throws {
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

extension SecretFormat {
    fileprivate init(_ kind: Kind, type: UInt32, as format: KMIPKeyFormat) {
        self.init(kind, type: type, keyFormat: format.rawValue)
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
        let described: [TTLVTag] = [.cryptographicAlgorithm, .cryptographicLength]
        // Key Compression Type only concerns elliptic curves, but pg_tde sends one with each AES key.
        try block.allowOnly([.keyFormatType, .keyCompressionType, .keyValue] + described)
        let formats: [KMIPKeyFormat] = [.raw, .opaque] + (type == .symmetricKey ? [.transparentSymmetricKey] : [])
        let named = KMIPKeyFormat(rawValue: try block.required(.keyFormatType).enumeration())
        guard let named, formats.contains(named) else {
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
