public import ClientAPI
import FoundationEssentials

extension KeyClient {
    /// The public half of a version, as SubjectPublicKeyInfo in DER.
    public func publicKey(_ key: KeyReference) async throws(ClientError) -> KeyOutput {
        let answer = try await client.publicKey(key.message, timeout: limit)
        return KeyOutput(bytes: Array(answer.publicKey), version: answer.keyVersion)
    }

    /// The message's HMAC under the key's primary version.
    public func mac(_ message: some Sequence<UInt8>, key: KeyReference) async throws(ClientError) -> KeyOutput {
        KeyOutput(try await client.call(.generateMac, Array(message), key: key.message, timeout: limit))
    }

    /// Whether a usable version of the key made the MAC.
    public func isValid(mac: some Sequence<UInt8>, of message: some Sequence<UInt8>, key: KeyReference)
        async throws(ClientError) -> Bool
    {
        try await client.verify(mac: Array(mac), of: Array(message), key: key.message, timeout: limit).valid
    }

    /// Encrypts by RSA-OAEP.
    public func asymmetricEncrypt(_ plaintext: some Sequence<UInt8>, key: KeyReference, hash: MessageHash = .sha256)
        async throws(ClientError) -> KeyOutput
    {
        KeyOutput(
            try await client.oaep(
                .asymmetricEncrypt, Array(plaintext), key: key.message, hash: hash.rawValue, timeout: limit))
    }

    /// Decrypts by RSA-OAEP, with whichever usable version fits.
    public func asymmetricDecrypt(_ ciphertext: some Sequence<UInt8>, key: KeyReference, hash: MessageHash = .sha256)
        async throws(ClientError) -> KeyOutput
    {
        KeyOutput(
            try await client.oaep(
                .asymmetricDecrypt, Array(ciphertext), key: key.message, hash: hash.rawValue, timeout: limit))
    }

    /// The raw secret of ECDH or X25519 with a SubjectPublicKeyInfo in DER. A rotated key needs its version named.
    public func sharedSecret(with peer: some Sequence<UInt8>, key: KeyReference) async throws(ClientError) -> KeyOutput
    {
        KeyOutput(try await client.call(.deriveSharedSecret, Array(peer), key: key.message, timeout: limit))
    }

    /// A new shared secret. Keep the version with the ciphertext.
    public func encapsulate(key: KeyReference) async throws(ClientError) -> GeneratedSecret {
        GeneratedSecret(try await client.encapsulate(key.message, timeout: limit))
    }

    /// The shared secret of a ciphertext. A rotated key needs its version named.
    public func decapsulate(_ ciphertext: some Sequence<UInt8>, key: KeyReference) async throws(ClientError)
        -> KeyOutput
    {
        KeyOutput(try await client.call(.decapsulate, Array(ciphertext), key: key.message, timeout: limit))
    }

    /// A key of 1 to 1024 bytes for the caller's own use; `decrypt` recovers it from its ciphertext.
    public func dataKey(under key: KeyReference, length: UInt32 = 32, withPlaintext: Bool = true)
        async throws(ClientError) -> GeneratedSecret
    {
        GeneratedSecret(
            try await client.dataKey(key.message, length: length, withPlaintext: withPlaintext, timeout: limit))
    }

    /// A key pair for the caller's own use; `decrypt` recovers the private half, as PKCS #8 in DER.
    public func dataKeyPair(_ algorithm: String, under key: KeyReference, withPlaintext: Bool = true)
        async throws(ClientError) -> GeneratedSecret
    {
        GeneratedSecret(
            try await client.dataKeyPair(
                key.message, algorithm: algorithm, withPlaintext: withPlaintext, timeout: limit))
    }

    /// 1 to 65536 random bytes. `scope` is a placement, `placement/tenant` or a key's name.
    public func randomBytes(_ count: UInt32, scope: String) async throws(ClientError) -> [UInt8] {
        Array(try await client.random(count, scope: scope, timeout: limit).output)
    }

    /// Moves a ciphertext that is bound to `context` to `key` and its context. The plaintext stays in the node.
    public func reEncrypt(_ ciphertext: some Sequence<UInt8>, context: [String: String] = [:], to key: KeyReference)
        async throws(ClientError) -> KeyOutput
    {
        KeyOutput(try await client.reEncrypt(Array(ciphertext), context: context, to: key.message, timeout: limit))
    }
}

/// The key that a call uses. A string literal is its name.
public struct KeyReference: Hashable, Sendable, ExpressibleByStringInterpolation {
    let message: Claviger_V1_KeyReference

    /// - Parameters:
    ///   - allowCompromised: lets a compromised version process what it once protected.
    ///   - context: for conditions of policies and grants. Data keys and `reEncrypt` also bind it into their result.
    public init(_ name: String, version: UInt32? = nil, allowCompromised: Bool = false, context: [String: String] = [:])
    {
        message = .init(name, version: version ?? 0, allowCompromised: allowCompromised, context: context)
    }

    public init(stringLiteral name: String) { self.init(name) }
}

/// The hashes of signatures and of OAEP.
public enum MessageHash: String, Hashable, Sendable { case sha256, sha384, sha512 }

/// A result, and the version of the key that made it.
public struct KeyOutput: Hashable, Sendable {
    public let bytes: [UInt8]
    public let version: UInt32
}

extension KeyOutput {
    init(_ answer: Claviger_V1_OutputResponse) { self.init(bytes: Array(answer.output), version: answer.keyVersion) }
}

/// A new secret, and the ciphertext from which a version of the key recovers it.
public struct GeneratedSecret: Hashable, Sendable {
    /// Nil if it was not asked for.
    public let plaintext: [UInt8]?
    public let ciphertext: [UInt8]
    public let version: UInt32
    /// Of a key pair: SubjectPublicKeyInfo in DER.
    public let publicKey: [UInt8]?

    init(_ answer: Claviger_V1_SecretResponse) {
        plaintext = answer.plaintext.isEmpty ? nil : Array(answer.plaintext)
        ciphertext = Array(answer.ciphertext)
        version = answer.keyVersion
        publicKey = answer.publicKey.isEmpty ? nil : Array(answer.publicKey)
    }
}
