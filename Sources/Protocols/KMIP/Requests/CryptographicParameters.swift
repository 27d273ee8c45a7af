import KeyOperations
import TTLV

/// The Cryptographic Parameters of Encrypt, Decrypt or Sign. Objects store none, so every request must have them.
struct CryptographicParameters {
    /// The length of a tag of GCM, in bytes.
    static let tagLength = 16
    private static let mgf1: UInt32 = 1

    private let item: TTLVItem
    private let algorithm: KMIPAlgorithm?
    private let mode: KMIPBlockCipherMode?
    private let padding: KMIPPadding?

    init(of payload: TTLVItem) throws {
        // A request that is both the first and the last part is complete.
        let isFirst = try payload.optional(.initIndicator)?.boolean() ?? false
        let isLast = try payload.optional(.finalIndicator)?.boolean() ?? false
        guard isFirst == isLast, try payload.optional(.correlationValue) == nil else {
            throw KMIPFailure.unsupported("streaming", instead: "send all data in one request")
        }
        guard let item = try payload.optional(.cryptographicParameters) else {
            throw KMIPFailure(.missingData, "the request has no Cryptographic Parameters, and objects store none")
        }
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
