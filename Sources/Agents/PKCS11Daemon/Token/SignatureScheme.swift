import CPKCS11
import ClientAPI
import Crypto

/// The hashes that mechanisms and their parameters may name.
enum TokenHash: String, CaseIterable {
    case sha256, sha384, sha512

    init(mechanism: UInt) throws(TokenError) {
        switch mechanism {
        case CKM_SHA256: self = .sha256
        case CKM_SHA384: self = .sha384
        case CKM_SHA512: self = .sha512
        default: throw TokenError(CKR_MECHANISM_PARAM_INVALID, "the hash is one of SHA-256, SHA-384 and SHA-512")
        }
    }

    var size: Int {
        switch self {
        case .sha256: 32
        case .sha384: 48
        case .sha512: 64
        }
    }

    /// What stands before the digest in a DigestInfo (RFC 8017, section 9.2).
    var digestInfoPrefix: [UInt8] {
        let identifier: [UInt8] = [0x06, 0x09, 0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x02, UInt8(size / 16 - 1)]
        return [0x30, UInt8(17 + size), 0x30, 0x0D] + identifier + [0x05, 0x00, 0x04, UInt8(size)]
    }
}

/// The hash of a message that arrives in parts.
package struct MessageHash: Sendable {
    let hash: TokenHash
    private var state: any HashFunction & Sendable

    init(_ hash: TokenHash) {
        self.hash = hash
        switch hash {
        case .sha256: state = SHA256()
        case .sha384: state = SHA384()
        case .sha512: state = SHA512()
        }
    }

    /// A new hash, or the connection's if the request `continues` it.
    init(_ hash: TokenHash, continuing earlier: MessageHash?, if continues: Bool) throws(TokenError) {
        guard continues else {
            self.init(hash)
            return
        }
        guard let earlier, earlier.hash == hash else {
            throw TokenError(CKR_DEVICE_ERROR, "the connection has not begun a message with this hash")
        }
        self = earlier
    }

    mutating func add(_ part: [UInt8]) { part.withUnsafeBytes { state.update(bufferPointer: $0) } }

    var digest: [UInt8] { Self.digest(of: state) }

    private static func digest(of state: some HashFunction) -> [UInt8] { Array(state.finalize()) }
}

/// A mechanism's input as a node signs it.
package struct SignatureScheme {
    private static let hashing: [UInt: (hash: TokenHash, padding: String)] = [
        CKM_SHA256_RSA_PKCS: (.sha256, "pkcs1"), CKM_SHA256_RSA_PKCS_PSS: (.sha256, "pss"),
        CKM_SHA384_RSA_PKCS: (.sha384, "pkcs1"), CKM_SHA384_RSA_PKCS_PSS: (.sha384, "pss"),
        CKM_SHA512_RSA_PKCS: (.sha512, "pkcs1"), CKM_SHA512_RSA_PKCS_PSS: (.sha512, "pss"),
    ]

    let keyType: UInt
    /// A digest, or for EdDSA the message.
    let input: [UInt8]
    let options: Claviger_V1_SignatureOptions

    /// `earlier` is the hash of the parts that the connection has sent, which count if the request `continues`.
    package init(
        _ use: TokenRequest.KeyUse, _ input: [UInt8], after earlier: MessageHash?, continues: Bool
    ) throws(TokenError) {
        if let (hash, padding) = Self.hashing[use.mechanism] {
            var message = try MessageHash(hash, continuing: earlier, if: continues)
            message.add(input)
            self.init(CKK_RSA, digest: message.digest, of: hash, padding: padding)
            return
        }
        guard !continues else { throw TokenError(CKR_DATA_LEN_RANGE, "the mechanism takes no long message") }
        switch use.mechanism {
        case CKM_RSA_PKCS:
            let found = TokenHash.allCases.first { input.dropLast($0.size).elementsEqual($0.digestInfoPrefix) }
            guard let hash = found else {
                throw TokenError(CKR_DATA_INVALID, "CKM_RSA_PKCS signs only a DigestInfo of SHA-256, -384 or -512")
            }
            self.init(CKK_RSA, digest: input.suffix(hash.size), of: hash, padding: "pkcs1")
        case CKM_RSA_PKCS_PSS:
            let hash = try TokenHash(mechanism: use.hash)
            guard input.count == hash.size else {
                throw TokenError(CKR_DATA_LEN_RANGE, "a digest of \(hash.rawValue) has \(hash.size) bytes")
            }
            self.init(CKK_RSA, digest: input, of: hash, padding: "pss")
        case CKM_ECDSA:
            guard let hash = TokenHash.allCases.first(where: { $0.size == input.count }) else {
                throw TokenError(CKR_DATA_LEN_RANGE, "CKM_ECDSA signs a digest of 32, 48 or 64 bytes")
            }
            self.init(CKK_EC, digest: input, of: hash, format: "raw")
        case CKM_EDDSA: self.init(message: input)
        default: throw TokenError(CKR_MECHANISM_INVALID, "the mechanism does not sign")
        }
    }

    private init(_ keyType: UInt, digest: [UInt8], of hash: TokenHash, padding: String? = nil, format: String? = nil) {
        self.keyType = keyType
        input = digest
        options = .init(isDigest: true, hash: hash.rawValue, padding: padding, format: format)
    }

    private init(message: [UInt8]) {
        keyType = CKK_EC_EDWARDS
        input = message
        options = .init()
    }
}
