import COpenSSL

/// SHA-256 of bytes that come in pieces. One thread only.
package final class SHA256Stream {
    private let context: OpaquePointer
    private var isGood: Bool

    package init() throws(CryptoError) {
        let algorithm: OpaquePointer = try Algorithms.sha256.handle("SHA-256")
        guard let context = EVP_MD_CTX_new() else { throw .libraryFailure("EVP_MD_CTX_new") }
        self.context = context
        isGood = EVP_DigestInit_ex2(context, algorithm, nil) == 1
    }

    deinit { EVP_MD_CTX_free(context) }

    /// Hashes the next piece. `finish` reports a failure.
    package func add(_ bytes: ArraySlice<UInt8>) {
        guard isGood, !bytes.isEmpty else { return }
        let status = bytes.withUnsafeBytes { EVP_DigestUpdate(context, $0.baseAddress, $0.count) }
        isGood = status == 1
    }

    /// The hash of all pieces. A second call throws.
    package func finish() throws(CryptoError) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: SHA256Context.size)
        guard isGood, EVP_DigestFinal_ex(context, &digest, nil) == 1 else { throw .libraryFailure("SHA-256") }
        isGood = false
        return digest
    }
}
