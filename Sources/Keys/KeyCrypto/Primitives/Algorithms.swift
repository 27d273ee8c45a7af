import COpenSSL

/// Algorithms fetched once from the configured OpenSSL provider; fetching costs more than using them.
enum Algorithms {
    static let aes256GCM = Fetched(EVP_CIPHER_fetch(nil, "AES-256-GCM", nil))
    /// By name, such as `AES-128-CBC`.
    static let standardAES: [String: Fetched] = [128, 192, 256].reduce(into: [:]) { table, bits in
        for name in ["AES-\(bits)-CBC", "AES-\(bits)-GCM"] { table[name] = Fetched(EVP_CIPHER_fetch(nil, name, nil)) }
    }
    static let sha256 = Fetched(EVP_MD_fetch(nil, "SHA2-256", nil))
    static let hmac = Fetched(EVP_MAC_fetch(nil, "HMAC", nil))
    static let scrypt = Fetched(EVP_KDF_fetch(nil, "SCRYPT", nil))
    static let kbkdf = Fetched(EVP_KDF_fetch(nil, "KBKDF", nil))

    /// A fetched algorithm, nil when the provider lacks it. Lives as long as the process.
    final class Fetched: Sendable {
        // SAFETY: OpenSSL's fetched algorithm objects are immutable and may be used by any thread (OSSL_PROVIDER(7)).
        private nonisolated(unsafe) let pointer: OpaquePointer?

        init(_ pointer: OpaquePointer?) { self.pointer = pointer }

        func handle(_ name: String) throws(CryptoError) -> OpaquePointer {
            guard let pointer else { throw .libraryFailure(name + " is missing") }
            return pointer
        }
    }
}

/// Whether a call of OpenSSL succeeded. A failure's reasons are dropped, as they would stay with the thread.
func succeeds(_ status: Int32) -> Bool {
    if status <= 0 { ERR_clear_error() }
    return status > 0
}

/// Throws `libraryFailure` unless a call of OpenSSL succeeded.
func require(_ status: Int32, _ call: String) throws(CryptoError) {
    guard succeeds(status) else { throw .libraryFailure(call) }
}

extension SharedSecret {
    /// What `write` puts into locked memory of `capacity` bytes, cut to the length that it sets. Throws `failure` if it
    /// returns OpenSSL's status of an error.
    static func written(
        capacity: Int, or failure: CryptoError, by write: (UnsafeMutablePointer<UInt8>?, inout Int) -> Int32
    ) throws(CryptoError) -> SharedSecret {
        let scratch = try SecretScratch(count: capacity)
        defer { withExtendedLifetime(scratch) {} }
        var count = capacity
        guard succeeds(write(scratch.bytes.baseAddress?.assumingMemoryBound(to: UInt8.self), &count)),
            (0...capacity).contains(count)
        else { throw failure }
        return SharedSecret(try SecretBytes(copying: UnsafeRawBufferPointer(scratch.region(0..<count))))
    }
}
