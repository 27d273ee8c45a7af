public import ClientAPI
import ClientSigning

/// Signatures of messages of any length. One of more than 1,000,000 bytes is hashed here, which RSA and ECDSA allow and
/// Ed25519 and ML-DSA do not.
extension KeyClient {
    /// Signs with the key's primary version.
    public func sign(_ message: some Sequence<UInt8>, key: KeyReference, options: SignatureOptions = .init())
        async throws(ClientError) -> KeyOutput
    {
        let bytes = Array(message)
        if let hashed = try await hashed(bytes, key: key, options: options) {
            return KeyOutput(try await hashed.sign())
        }
        return KeyOutput(try await client.sign(bytes, key: key.message, options: options.message, timeout: limit))
    }

    /// Signs a file, in constant memory.
    public func sign(file path: String, key: KeyReference, options: SignatureOptions = .init())
        async throws(ClientError) -> KeyOutput
    {
        let file = try MessageFile(path: path)
        return KeyOutput(try await message(key: key, options: options) { try file.next() }.sign())
    }

    /// Signs a message that comes in parts, in constant memory. Throws what `parts` throws, or a `ClientError`.
    public func sign<Parts: AsyncSequence>(parts: Parts, key: KeyReference, options: SignatureOptions = .init())
        async throws -> KeyOutput where Parts.Element: Sequence<UInt8>
    {
        KeyOutput(try await message(parts: parts, key: key, options: options).sign())
    }

    /// Whether a usable version of the key made the signature. `verify` also says why not.
    public func isValid(
        signature: some Sequence<UInt8>, of message: some Sequence<UInt8>, key: KeyReference,
        options: SignatureOptions = .init()
    ) async throws(ClientError) -> Bool {
        try await verify(signature: signature, of: message, key: key, options: options).isValid
    }

    /// Finds the version that made the signature.
    public func verify(
        signature: some Sequence<UInt8>, of message: some Sequence<UInt8>, key: KeyReference,
        options: SignatureOptions = .init()
    ) async throws(ClientError) -> Verdict {
        let bytes = Array(message)
        if let hashed = try await hashed(bytes, key: key, options: options) {
            return Verdict(try await hashed.verify(Array(signature)))
        }
        return Verdict(
            try await client.verify(
                signature: Array(signature), of: bytes, key: key.message, options: options.message, timeout: limit))
    }

    /// Finds the version that signed a file, in constant memory.
    public func verify(
        signature: some Sequence<UInt8>, ofFile path: String, key: KeyReference, options: SignatureOptions = .init()
    ) async throws(ClientError) -> Verdict {
        let file = try MessageFile(path: path)
        return Verdict(try await message(key: key, options: options) { try file.next() }.verify(Array(signature)))
    }

    /// Finds the version that signed a message that comes in parts. Throws what `parts` throws, or a `ClientError`.
    public func verify<Parts: AsyncSequence>(
        signature: some Sequence<UInt8>, ofParts parts: Parts, key: KeyReference, options: SignatureOptions = .init()
    ) async throws -> Verdict where Parts.Element: Sequence<UInt8> {
        Verdict(try await message(parts: parts, key: key, options: options).verify(Array(signature)))
    }

    /// Finds the version that made the MAC.
    public func verify(mac: some Sequence<UInt8>, of message: some Sequence<UInt8>, key: KeyReference)
        async throws(ClientError) -> Verdict
    {
        Verdict(try await client.verify(mac: Array(mac), of: Array(message), key: key.message, timeout: limit))
    }

    /// Nil for a message that goes to the node as it is.
    private func hashed(_ bytes: [UInt8], key: KeyReference, options: SignatureOptions) async throws(ClientError)
        -> SignedMessage?
    {
        guard bytes.count > SignedMessage.limit else { return nil }
        var rest: [UInt8]? = bytes
        do throws(ClientError) {
            return try await message(key: key, options: options) { rest.take() }
        } catch {
            // A node takes a little more than the limit where the rest of the call is short.
            guard error.code == .invalidRequest, bytes.count < 1 << 20 else { throw error }
            return nil
        }
    }

    private func message<Parts: AsyncSequence>(parts: Parts, key: KeyReference, options: SignatureOptions)
        async throws -> SignedMessage where Parts.Element: Sequence<UInt8>
    {
        var iterator = parts.makeAsyncIterator()
        return try await SignedMessage(key: key.message, options: options.message, client: client, timeout: limit) {
            try await iterator.next(isolation: #isolation).map { Array($0) }
        }
    }

    /// For a `next` that throws only a `ClientError`. Any other error is then a cancellation.
    private func message(key: KeyReference, options: SignatureOptions, next: () throws -> [UInt8]?)
        async throws(ClientError) -> SignedMessage
    {
        do {
            return try await SignedMessage(key: key.message, options: options.message, client: client, timeout: limit) {
                try next()
            }
        } catch {
            throw error as? ClientError ?? ClientError(.cancelled, "the call was cancelled")
        }
    }
}

/// How RSA and ECDSA sign. The defaults are the hash that fits the key, PSS with a salt as long as the hash, and DER.
public struct SignatureOptions: Hashable, Sendable {
    /// The paddings of RSA signatures.
    public enum Padding: String, Hashable, Sendable { case pss, pkcs1 }

    /// The encodings of ECDSA signatures. JWS and WebCrypto use `raw`: r and s in the curve's length each.
    public enum Format: String, Hashable, Sendable { case der, raw }

    /// The salt of PSS.
    public enum SaltLength: Hashable, Sendable {
        case bytes(Int)
        /// Whatever the signature has. For verifying only.
        case auto

        fileprivate var word: String {
            if case .bytes(let count) = self { "\(count)" } else { "auto" }
        }
    }

    let message: Claviger_V1_SignatureOptions

    public init(
        isDigest: Bool = false, hash: MessageHash? = nil, padding: Padding? = nil, saltLength: SaltLength? = nil,
        format: Format? = nil
    ) {
        message = .init(
            isDigest: isDigest, hash: hash?.rawValue, padding: padding?.rawValue, saltLength: saltLength?.word,
            format: format?.rawValue)
    }
}

/// What the check of a signature or a MAC found.
public enum Verdict: Hashable, Sendable {
    case valid(version: UInt32)
    /// This version made it, and may not be used. `isCompromised` says that `allowCompromised` would accept it.
    case unusable(version: UInt32, reason: String, isCompromised: Bool)
    /// No version made it, unless it was one of those that are destroyed or expired.
    case invalid(untriedVersions: [UInt32])

    public var isValid: Bool {
        if case .valid = self { true } else { false }
    }

    init(_ answer: Claviger_V1_VerifyResponse) {
        let maker = answer.madeBy
        if answer.valid {
            self = .valid(version: answer.keyVersion)
        } else if answer.hasMadeBy {
            self = .unusable(version: maker.version, reason: maker.reason, isCompromised: maker.isCompromised)
        } else {
            self = .invalid(untriedVersions: answer.untriedVersions)
        }
    }
}
