import KeyModel
import KeyOperations
import TTLV

/// The Cryptographic Parameters of Encrypt, Decrypt or Sign.
struct CryptographicParameters: Sendable {
    /// The length of a tag of GCM, in bytes.
    static let tagLength = 16
    private static let mgf1: UInt32 = 1

    private let item: TTLVItem
    private let algorithm: KMIPAlgorithm?
    private let mode: KMIPBlockCipherMode?
    private let padding: KMIPPadding?

    /// The parameters of a request; nil if it leaves them to its object.
    static func given(in payload: TTLVItem) throws -> Self? {
        // A request that is both the first and the last part is complete.
        let isFirst = try payload.optional(.initIndicator)?.boolean() ?? false
        let isLast = try payload.optional(.finalIndicator)?.boolean() ?? false
        guard isFirst == isLast, try payload.optional(.correlationValue) == nil else {
            throw KMIPFailure.unsupported("streaming", instead: "send all data in one request")
        }
        guard let item = try payload.optional(.cryptographicParameters), try !item.children().isEmpty else {
            return nil
        }
        return try Self(item)
    }

    /// The parameters that an object stores. The standard takes those with the lowest index.
    static func stored(in object: ManagedObject) throws -> Self {
        let all = object.attributes.filter { $0.isNamed(AttributeName(.cryptographicParameters)) }
        guard let first = all.min(by: { $0.index < $1.index }).flatMap({ Attribute($0) }) else {
            throw KMIPFailure(.missingData, "neither the request nor the object has Cryptographic Parameters")
        }
        return try Self(first.content)
    }

    /// Refuses to store parameters whose fields have wrong types. Any cipher may be named, because a client that
    /// fetches its key computes by itself.
    static func requireWellFormed(_ item: TTLVItem) throws {
        let enumerations: [TTLVTag] = [
            .blockCipherMode, .paddingMethod, .hashingAlgorithm, .keyRoleType, .digitalSignatureAlgorithm,
            .cryptographicAlgorithm, .maskGenerator, .maskGeneratorHashingAlgorithm,
        ]
        let integers: [TTLVTag] = [
            .ivLength, .tagLength, .fixedFieldLength, .invocationFieldLength, .counterLength, .initialCounterValue,
            .saltLength, .trailerField,
        ]
        try item.allowOnly(enumerations + integers + [.randomIV, .pSource])
        for tag in enumerations { _ = try item.optional(tag)?.enumeration() }
        for tag in integers { _ = try item.optional(tag)?.integer() }
        _ = try item.optional(.randomIV)?.boolean()
        _ = try item.optional(.pSource)?.bytes()
    }

    private init(_ item: TTLVItem) throws {
        self.item = item
        algorithm = try item.optional(.cryptographicAlgorithm)?.enumeration(as: KMIPAlgorithm.self)
        mode = try item.optional(.blockCipherMode)?.enumeration(as: KMIPBlockCipherMode.self)
        padding = try item.optional(.paddingMethod)?.enumeration(as: KMIPPadding.self)
    }

    /// Whether the client asks the server to draw the IV.
    func wantsRandomIV() throws -> Bool { try item.optional(.randomIV)?.boolean() ?? false }

    /// IV Length is ignored, because clients disagree on whether it counts bits or bytes.
    func cipher(iv: [UInt8]?, associatedData: [UInt8]) throws -> ObjectCipher {
        let isRSA = algorithm == .rsa || algorithm == nil && padding == .oaep
        guard isRSA || algorithm == nil || algorithm == .aes else {
            throw KMIPFailure.unsupported("this Cryptographic Algorithm", instead: "use AES or RSA")
        }
        guard associatedData.isEmpty || mode == .gcm && !isRSA else {
            throw KMIPFailure(.invalidField, "only GCM authenticates additional data")
        }
        if isRSA { return try oaep() }
        switch mode {
        case nil: throw KMIPFailure(.missingData, "Cryptographic Parameters has no Block Cipher Mode: use GCM or CBC")
        case .cbc:
            guard padding == nil || padding == .pkcs5 else {
                throw KMIPFailure.unsupported("CBC with this Padding Method", instead: "use PKCS5")
            }
            return .cbc(iv: iv)
        case .gcm:
            // GCM never pads. Clients that use one set of parameters for both modes send PKCS5 all the same.
            guard padding == nil || padding == .noPadding || padding == .pkcs5 else {
                throw KMIPFailure.unsupported("GCM with this Padding Method", instead: "leave it out")
            }
            if let length = try item.optional(.tagLength)?.integer(), length != Self.tagLength {
                throw KMIPFailure.unsupported("this Tag Length", instead: "use \(Self.tagLength) bytes")
            }
            return .gcm(iv: iv, associatedData: associatedData)
        default: throw KMIPFailure.unsupported("this Block Cipher Mode", instead: "use GCM or CBC")
        }
    }

    private func oaep() throws -> ObjectCipher {
        guard padding == .oaep else { throw KMIPFailure.unsupported("RSA without OAEP", instead: "use OAEP") }
        guard try item.optional(.pSource)?.bytes().isEmpty ?? true else {
            throw KMIPFailure.unsupported("P Source", instead: "leave it out")
        }
        return .oaep(hash: try hashName(implied: nil, among: [.sha1, .sha256, .sha384, .sha512]))
    }

    /// What is to be signed. The scheme is named by Digital Signature Algorithm, or by a padding and a hash.
    func signature(of message: [UInt8], isDigest: Bool) throws -> SignatureRequest {
        let scheme = try item.optional(.digitalSignatureAlgorithm)?.enumeration(as: KMIPSignatureAlgorithm.self)
        let hashes: [KMIPSignatureAlgorithm: KMIPHashingAlgorithm] = [
            .sha256WithRSAEncryption: .sha256, .sha384WithRSAEncryption: .sha384, .sha512WithRSAEncryption: .sha512,
        ]
        let impliedHash = scheme.flatMap { hashes[$0] }
        guard algorithm == nil || algorithm == .rsa, scheme == nil || scheme == .rsassaPSS || impliedHash != nil else {
            throw KMIPFailure.unsupported("this signature algorithm", instead: "use RSA with SHA-256, -384 or -512")
        }
        guard let padding = padding ?? scheme.map({ $0 == .rsassaPSS ? .pss : .pkcs1v15 }) else {
            throw KMIPFailure(.missingData, "Cryptographic Parameters has no Padding Method: use PSS or PKCS1 v1.5")
        }
        guard padding == .pss || padding == .pkcs1v15 && scheme != .rsassaPSS else {
            throw KMIPFailure.unsupported("signing with this Padding Method", instead: "use PSS or PKCS1 v1.5")
        }
        // PKCS #1 calls its one trailer 1, and its byte is 0xBC.
        guard [nil, 1, 0xBC].contains(try item.optional(.trailerField)?.integer()) else {
            throw KMIPFailure.unsupported("this Trailer Field", instead: "leave it out")
        }
        let salt = padding == .pss ? try item.optional(.saltLength)?.integer() : nil
        return try SignatureRequest(
            message, isDigest: isDigest, hash: hashName(implied: impliedHash, among: [.sha256, .sha384, .sha512]),
            padding: padding == .pss ? "pss" : "pkcs1", saltLength: salt.map { "\($0)" } ?? "")
    }

    /// The service's word for the hash, which MGF1 uses too.
    private func hashName(implied: KMIPHashingAlgorithm?, among supported: [KMIPHashingAlgorithm]) throws -> String {
        let named = try item.optional(.hashingAlgorithm)?.enumeration(as: KMIPHashingAlgorithm.self)
        guard let hash = named ?? implied else {
            throw KMIPFailure(.missingData, "Cryptographic Parameters has no Hashing Algorithm")
        }
        guard implied == nil || implied == hash else {
            throw KMIPFailure(.invalidField, "Hashing Algorithm contradicts Digital Signature Algorithm")
        }
        let words: [KMIPHashingAlgorithm: String] = [
            .sha1: "sha1", .sha256: "sha256", .sha384: "sha384", .sha512: "sha512",
        ]
        guard supported.contains(hash), let word = words[hash] else {
            throw KMIPFailure.unsupported("this Hashing Algorithm", instead: "use SHA-256, SHA-384 or SHA-512")
        }
        let generator = try item.optional(.maskGenerator)?.enumeration() ?? Self.mgf1
        let maskHash = try item.optional(.maskGeneratorHashingAlgorithm)?.enumeration() ?? hash.rawValue
        guard generator == Self.mgf1, maskHash == hash.rawValue else {
            throw KMIPFailure.unsupported("this mask generator", instead: "use MGF1 with the Hashing Algorithm")
        }
        return word
    }
}

/// The input of Encrypt, Decrypt or Sign, which depends on Cryptographic Parameters.
struct Parameterized<Input: Sendable>: Sendable {
    /// Nil if the request leaves the parameters to its object.
    let given: Input?
    private let reader: @Sendable (CryptographicParameters) throws -> Input

    /// A request with parameters of its own is checked now, and one without them when its object is known.
    init(_ payload: TTLVItem, _ reader: @escaping @Sendable (CryptographicParameters) throws -> Input) throws {
        given = try CryptographicParameters.given(in: payload).map(reader)
        self.reader = reader
    }

    func input(for object: ManagedObject) throws -> Input { try given ?? reader(.stored(in: object)) }
}
