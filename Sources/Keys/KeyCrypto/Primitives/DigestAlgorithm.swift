import COpenSSL

/// The hashes that the transit engine offers for digests and HMACs. OpenSSL knows them by their raw values.
package enum DigestAlgorithm: String, Hashable, Sendable, CaseIterable {
    /// Only for HMACs, which do not rely on resistance to collisions.
    case sha1
    case sha224 = "sha2-224"
    case sha256 = "sha2-256"
    case sha384 = "sha2-384"
    case sha512 = "sha2-512"
    case sha3x224 = "sha3-224"
    case sha3x256 = "sha3-256"
    case sha3x384 = "sha3-384"
    case sha3x512 = "sha3-512"

    private static let longestDigest = 64

    /// Nil for a hash that signatures do not use.
    package var signatureHash: HashAlgorithm? {
        switch self {
        case .sha256: .sha256
        case .sha384: .sha384
        case .sha512: .sha512
        default: nil
        }
    }

    /// The digest of a message.
    package func digest(of message: [UInt8]) throws(CryptoError) -> [UInt8] {
        guard self != .sha1 else { throw .invalidInput("unsupported algorithm: sha1 is only for HMACs") }
        var digest = [UInt8](repeating: 0, count: Self.longestDigest)
        var count = 0
        try require(EVP_Q_digest(nil, rawValue, nil, message, message.count, &digest, &count), "digest")
        return Array(digest.prefix(count))
    }

    /// HMAC (RFC 2104) with this hash.
    package func mac(of message: [UInt8], key: SharedSecret) throws(CryptoError) -> [UInt8] {
        var mac = [UInt8](repeating: 0, count: Self.longestDigest)
        var count = 0
        let isDone = key.withUnsafeBytes {
            EVP_Q_mac(
                nil, "HMAC", nil, rawValue, nil, $0.baseAddress, $0.count, message, message.count, &mac,
                Self.longestDigest, &count) != nil
        }
        guard isDone else { throw .libraryFailure("HMAC") }
        return Array(mac.prefix(count))
    }

    /// Whether `mac` is the whole HMAC of the message, compared in constant time.
    package func isValid(_ mac: [UInt8], of message: [UInt8], key: SharedSecret) throws(CryptoError) -> Bool {
        ConstantTime.equals(mac, try self.mac(of: message, key: key))
    }
}
