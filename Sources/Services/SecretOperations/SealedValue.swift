import KeyCrypto
import KeyModel
import KeyReplication

/// The value of one version, encrypted under a data key of its own, and bound to its tenant, its path and its id.
///
/// The layout is a format byte, the ciphertext and the tag of AES-256-GCM. The data key encrypts nothing else, so the
/// nonce is zero.
struct SealedValue: Sendable {
    private static let format: UInt8 = 1
    private static let overhead = 1 + AES256GCM.tagSize
    private static let nonce = [UInt8](repeating: 0, count: AES256GCM.nonceSize)
    private static let noBytes = 0..<0

    let id: SecretID
    let dataKey: SharedSecret
    let bytes: [UInt8]
    let body: StoredBody

    /// `dataKey` must be new.
    init(sealing plaintext: [UInt8], as id: SecretID, of name: SecretName, under dataKey: SharedSecret) throws {
        var sealed = [UInt8](repeating: Self.format, count: plaintext.count + Self.overhead)
        try Self.withParameters(of: id, name, dataKey) { key, nonce, bound in
            try plaintext.withUnsafeBytes { input in
                try sealed.withUnsafeMutableBytes { output in
                    try AES256GCM().seal(
                        key: key, nonce: nonce, authenticated: (bound, .init(rebasing: bound[Self.noBytes])),
                        plaintext: input, into: .init(rebasing: output[1..<1 + input.count]),
                        tag: .init(rebasing: output[(1 + input.count)...]))
                }
            }
        }
        self.id = id
        self.dataKey = dataKey
        bytes = sealed
        body = StoredBody(describing: sealed)
    }

    /// A value that was sealed before, for the same ID and name.
    init(_ sealed: [UInt8], as id: SecretID, under dataKey: SharedSecret) {
        self.id = id
        self.dataKey = dataKey
        bytes = sealed
        body = StoredBody(describing: sealed)
    }

    /// Throws `corruption` unless the bytes were sealed for this id and name.
    static func open(
        _ sealed: [UInt8], as id: SecretID, of name: SecretName, under dataKey: SharedSecret
    ) throws(KMSError) -> [UInt8] {
        guard sealed.count >= overhead, sealed[0] == format else {
            throw KMSError(.corruption, "the stored value of \(name) has an unknown format")
        }
        let count = sealed.count - overhead
        var plaintext = [UInt8](repeating: 0, count: count)
        do {
            try withParameters(of: id, name, dataKey) { key, nonce, bound in
                try sealed.withUnsafeBytes { input in
                    try plaintext.withUnsafeMutableBytes { output in
                        try AES256GCM().open(
                            key: key, nonce: nonce, authenticated: (bound, .init(rebasing: bound[noBytes])),
                            ciphertext: .init(rebasing: input[1..<1 + count]),
                            tag: .init(rebasing: input[(1 + count)...]), into: output)
                    }
                }
            }
        } catch {
            throw KMSError(.corruption, "the stored value of \(name) cannot be decrypted", cause: error)
        }
        return plaintext
    }

    /// Hands over the key, the nonce and the associated data.
    private static func withParameters(
        of id: SecretID, _ name: SecretName, _ dataKey: SharedSecret,
        _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer, UnsafeRawBufferPointer) throws -> Void
    ) throws {
        let bound = [format] + id.bytes + Array("claviger secret\0\(name.tenant)\0\(name.path)".utf8)
        try dataKey.withUnsafeBytes { key in
            try nonce.withUnsafeBytes { nonce in
                try bound.withUnsafeBytes { bound in try body(key, nonce, bound) }
            }
        }
    }
}
