import KeyModel
import KeyOperations
import TTLV

/// The form in which Get asks for an object.
struct GetRequest: Sendable {
    /// It may be a number that no version defines.
    private let format: UInt32?
    private let isWrapped: Bool
    private let version: KMIPVersion

    /// Key Wrap Type changes nothing, because no object is registered wrapped. Neither does Key Compression Type, which
    /// only concerns elliptic curves.
    init(_ payload: TTLVItem, in version: KMIPVersion) throws {
        try payload.allowOnly(
            [.uniqueIdentifier, .keyFormatType, .keyWrapType, .keyCompressionType, .keyWrappingSpecification])
        format = try payload.optional(.keyFormatType)?.enumeration()
        isWrapped = try payload.optional(.keyWrappingSpecification) != nil
        self.version = version
    }

    /// The format of the answer. Throws if the object cannot be given as it is asked for.
    @discardableResult
    func format(of object: ManagedObject) throws -> KMIPKeyFormat {
        guard !isWrapped else {
            throw KMIPFailure.unsupported(
                "a Key Wrapping Specification", instead: "it would be an export without approval")
        }
        // The service refuses an object that never leaves, and no other format would help.
        guard object.isReleasable else { return object.keyFormat }
        guard object.exists(in: version) else {
            throw KMIPFailure(.illegalOperation, "KMIP \(version) has no templates: get this one in KMIP 1.x")
        }
        guard let format else { return object.keyFormat }
        let offered: [KMIPKeyFormat] =
            switch object.kind {
            case .symmetricKey: [.raw, .opaque, .transparentSymmetricKey]
            case .secret: [.raw, .opaque]
            case .privateKey, .publicKey: [.pkcs1, .x509]
            }
        guard let chosen = offered.first(where: { $0.rawValue == format }) else {
            throw KMIPFailure(.keyFormatTypeNotSupported, "the object does not have this Key Format Type: leave it out")
        }
        return chosen
    }

    func answer(with object: ManagedObject, _ contents: ObjectContents) throws -> [TTLVItem] {
        let format = try format(of: object)
        let material: [UInt8] =
            switch contents {
            case .material(let bytes): bytes
            case .publicKey(let pkcs1, let subjectPublicKeyInfo): format == .x509 ? subjectPublicKeyInfo : pkcs1
            }
        let body: TTLVItem =
            switch object.objectType {
            case .opaqueObject:
                .structure(.opaqueObject, [type(.opaqueDataType, of: object), .bytes(.opaqueDataValue, material)])
            case .template: try TTLVItem(parsing: material)
            case .secretData:
                .structure(.secretData, [type(.secretDataType, of: object), block(material, as: format, of: nil)])
            case .publicKey: .structure(.publicKey, [block(material, as: format, of: object)])
            default: .structure(.symmetricKey, [block(material, as: format, of: object)])
            }
        return [.enumeration(object.objectType), object.identifier, body]
    }

    private func type(_ tag: TTLVTag, of object: ManagedObject) -> TTLVItem? {
        object.secretFormat.map { TTLVItem(tag, .enumeration($0.type)) }
    }

    /// The block of a key has its algorithm and its length.
    private func block(_ material: [UInt8], as format: KMIPKeyFormat, of key: ManagedObject?) -> TTLVItem {
        let content: TTLVItem =
            format == .transparentSymmetricKey
            ? .structure(.keyMaterial, [.bytes(.key, material)]) : .bytes(.keyMaterial, material)
        let description = [TTLVTag.cryptographicAlgorithm, .cryptographicLength].map {
            key?.instances(of: AttributeName($0), in: version).first?.content
        }
        return .structure(.keyBlock, [.enumeration(format), .structure(.keyValue, [content])] + description)
    }
}
