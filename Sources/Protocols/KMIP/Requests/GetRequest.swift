import KeyModel
import KeyOperations
import TTLV

/// The form in which Get asks for an object.
struct GetRequest: Sendable {
    /// It may be a number that no version defines.
    private let format: UInt32?
    private let isWrapped: Bool
    private let isCompressed: Bool

    /// Key Wrap Type changes nothing, because no object is registered wrapped.
    init(_ payload: TTLVItem) throws {
        try payload.allowOnly(
            [.uniqueIdentifier, .keyFormatType, .keyWrapType, .keyCompressionType, .keyWrappingSpecification])
        format = try payload.optional(.keyFormatType)?.enumeration()
        isWrapped = try payload.optional(.keyWrappingSpecification) != nil
        isCompressed = try payload.optional(.keyCompressionType) != nil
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
        guard !isCompressed else {
            throw KMIPFailure(.keyCompressionTypeNotSupported, "only elliptic-curve keys can be compressed")
        }
        guard let format else { return object.keyFormat }
        let offered: [KMIPKeyFormat] =
            switch object.kind {
            case .symmetricKey: [.raw, .transparentSymmetricKey]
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
        let content: TTLVItem =
            format == .transparentSymmetricKey
            ? .structure(.keyMaterial, [.bytes(.key, material)]) : .bytes(.keyMaterial, material)
        let block = TTLVItem.structure(
            .keyBlock,
            [
                .enumeration(format), .structure(.keyValue, [content]),
                object.algorithm.map { .enumeration($0) },
                object.bits.map { .integer(.cryptographicLength, Int32(clamping: $0)) },
            ])
        let secretType = object.secretFormat.map { TTLVItem(.secretDataType, .enumeration($0.type)) }
        let tag: TTLVTag =
            switch object.kind {
            case .symmetricKey: .symmetricKey
            case .secret: .secretData
            case .privateKey: .privateKey
            case .publicKey: .publicKey
            }
        return [.enumeration(object.objectType), object.identifier, .structure(tag, [secretType, block])]
    }
}
