import COpenSSL

/// The hashes of signatures and MACs. Callers and OpenSSL know them by their raw values.
package enum HashAlgorithm: String, Hashable, Sendable, CaseIterable {
    case sha256, sha384, sha512

    /// Length of a digest in bytes.
    package var size: Int {
        switch self {
        case .sha256: 32
        case .sha384: 48
        case .sha512: 64
        }
    }

    func digest(of message: [UInt8]) throws(CryptoError) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: size)
        try require(EVP_Q_digest(nil, rawValue, nil, message, message.count, &digest, nil), "digest")
        return digest
    }

    /// HMAC (RFC 2104) with this hash.
    package func mac(of message: [UInt8], key: SharedSecret) throws(CryptoError) -> [UInt8] {
        var mac = [UInt8](repeating: 0, count: size)
        let isDone = key.withUnsafeBytes {
            EVP_Q_mac(
                nil, "HMAC", nil, rawValue, nil, $0.baseAddress, $0.count, message, message.count, &mac, size, nil)
                != nil
        }
        guard isDone else { throw .libraryFailure("HMAC") }
        return mac
    }

    /// Whether `mac` is the whole HMAC of the message, compared in constant time.
    package func isValid(_ mac: [UInt8], of message: [UInt8], key: SharedSecret) throws(CryptoError) -> Bool {
        ConstantTime.equals(mac, try self.mac(of: message, key: key))
    }
}
