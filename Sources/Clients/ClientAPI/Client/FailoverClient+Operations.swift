package import FoundationEssentials
package import NIOCore
import SwiftProtobuf

extension Claviger_V1_KeyReference {
    package init(_ name: String, version: UInt32 = 0, allowCompromised: Bool = false, context: [String: String] = [:]) {
        self.init()
        self.name = name
        self.version = version
        self.allowCompromised = allowCompromised
        self.context = FailoverClient.entries(context)
    }
}

extension Claviger_V1_SignatureOptions {
    package init(isDigest: Bool, hash: String?, padding: String?, saltLength: String? = nil, format: String? = nil) {
        self.init()
        self.isDigest = isDigest
        self.hash = hash ?? ""
        self.padding = padding ?? ""
        self.saltLength = saltLength ?? ""
        self.format = format ?? ""
    }

    /// Throws if the answer came from a node that ignores some of these options. Such a node names no algorithm.
    fileprivate func checkHeeded(byNodeNaming algorithm: String) throws(ClientError) {
        let hasNewOptions = !saltLength.isEmpty || !format.isEmpty
        guard hasNewOptions, algorithm.isEmpty else { return }
        throw ClientError(
            .unsupported, "the node runs an older release without salt lengths and signature formats: upgrade it")
    }
}

/// The calls of crypto_service.proto, which explains their fields.
extension FailoverClient {
    /// The public half of a version.
    package func publicKey(_ key: Claviger_V1_KeyReference, timeout: TimeAmount? = nil) async throws(ClientError)
        -> Claviger_V1_PublicKeyResponse
    {
        try await use(key, .getPublicKey, key, timeout)
    }

    /// The public halves of all versions that may be used, newest first.
    package func publicKeys(_ key: Claviger_V1_KeyReference, timeout: TimeAmount? = nil) async throws(ClientError)
        -> [Claviger_V1_PublicKeyResponse]
    {
        do throws(ClientError) {
            let answer: Claviger_V1_PublicKeysResponse = try await use(key, .listPublicKeys, key, timeout)
            return answer.keys
        } catch {
            guard error.code == .unsupported else { throw error }
            throw ClientError(.unsupported, "the node runs an older release, which cannot list public keys: upgrade it")
        }
    }

    /// Signs a message or a digest.
    package func sign(
        _ message: [UInt8], key: Claviger_V1_KeyReference, options: Claviger_V1_SignatureOptions = .init(),
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_OutputResponse {
        let request = Claviger_V1_SignRequest.with {
            $0.key = key
            $0.message = Data(message)
            $0.options = options
        }
        let answer: Claviger_V1_OutputResponse = try await use(key, .sign, request, timeout)
        try options.checkHeeded(byNodeNaming: answer.algorithm)
        return answer
    }

    /// Checks a signature.
    package func verify(
        signature: [UInt8], of message: [UInt8], key: Claviger_V1_KeyReference,
        options: Claviger_V1_SignatureOptions = .init(), timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_VerifyResponse {
        let request = Claviger_V1_VerifyRequest.with {
            $0.key = key
            $0.message = Data(message)
            $0.options = options
            $0.signature = Data(signature)
        }
        let answer: Claviger_V1_VerifyResponse = try await use(key, .verify, request, timeout)
        try options.checkHeeded(byNodeNaming: answer.algorithm)
        return answer
    }

    /// Checks a MAC.
    package func verify(mac: [UInt8], of message: [UInt8], key: Claviger_V1_KeyReference, timeout: TimeAmount? = nil)
        async throws(ClientError) -> Claviger_V1_VerifyResponse
    {
        let request = Claviger_V1_VerifyMacRequest.with {
            $0.key = key
            $0.message = Data(message)
            $0.mac = Data(mac)
        }
        return try await use(key, .verifyMac, request, timeout)
    }

    /// Calls `generateMac`, `deriveSharedSecret` or `decapsulate`.
    package func call(
        _ method: CryptoMethod, _ input: [UInt8], key: Claviger_V1_KeyReference, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_OutputResponse {
        let request = Claviger_V1_InputRequest.with {
            $0.key = key
            $0.input = Data(input)
        }
        return try await use(key, method, request, timeout)
    }

    /// Calls `asymmetricEncrypt` or `asymmetricDecrypt`.
    package func oaep(
        _ method: CryptoMethod, _ input: [UInt8], key: Claviger_V1_KeyReference, hash: String?,
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_OutputResponse {
        let request = Claviger_V1_OAEPRequest.with {
            $0.key = key
            $0.input = Data(input)
            $0.hash = hash ?? ""
        }
        return try await use(key, method, request, timeout)
    }

    /// A new shared secret and its ciphertext.
    package func encapsulate(_ key: Claviger_V1_KeyReference, timeout: TimeAmount? = nil) async throws(ClientError)
        -> Claviger_V1_SecretResponse
    {
        try await use(key, .encapsulate, key, timeout)
    }

    /// Random bytes and their ciphertext under the key.
    package func dataKey(
        _ key: Claviger_V1_KeyReference, length: UInt32 = 0, withPlaintext: Bool = true, isForCache: Bool = false,
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_SecretResponse {
        let request = Claviger_V1_DataKeyRequest.with {
            $0.key = key
            $0.length = length
            $0.withoutPlaintext = !withPlaintext
            $0.forCache = isForCache
        }
        return try await use(key, .generateDataKey, request, timeout)
    }

    /// A key pair, and the ciphertext of its private half under the key.
    package func dataKeyPair(
        _ key: Claviger_V1_KeyReference, algorithm: String, withPlaintext: Bool = true, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_SecretResponse {
        let request = Claviger_V1_DataKeyPairRequest.with {
            $0.key = key
            $0.algorithm = algorithm
            $0.withoutPlaintext = !withPlaintext
        }
        return try await send(
            CryptoMethod.generateDataKeyPair.path, request, toKey: key.name, isWrite: false, timeout: timeout,
            extraTime: Self.extraTime(for: algorithm))
    }

    /// Random bytes from a holder of the placement that `scope` begins with.
    package func random(_ length: UInt32, scope: String, timeout: TimeAmount? = nil) async throws(ClientError)
        -> Claviger_V1_OutputResponse
    {
        let request = Claviger_V1_RandomRequest.with {
            $0.scope = scope
            $0.length = length
        }
        return try await send(
            CryptoMethod.generateRandom.path, request, toKey: scope + "/", isWrite: false, timeout: timeout)
    }

    /// Moves a ciphertext to `key`, at a node that holds both placements. `key.allowCompromised` counts for the source.
    package func reEncrypt(
        _ ciphertext: [UInt8], context: [String: String] = [:], from source: String = "",
        to key: Claviger_V1_KeyReference, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_OutputResponse {
        var request = Claviger_V1_ReEncryptRequest()
        request.key = key
        request.source.ciphertext = Data(ciphertext)
        request.source.context = Self.entries(context)
        request.source.key = source
        request.source.allowCompromised = key.allowCompromised
        let target = try route(toKey: key.name, isWrite: false)
        return try await follow(DecryptionRoute(request.source), timeout: timeout) {
            old, timeout async throws(ClientError) -> Claviger_V1_OutputResponse in
            var route = target
            if case .holders(let new, _) = target, old != new { route = .commonHolders(old, new) }
            return try await send(CryptoMethod.reEncrypt.path, request, route: route, mayHedge: true, timeout: timeout)
        }
    }

    /// Makes a key of wrapped material.
    package func importKey(
        _ key: Claviger_V1_CreateKeyRequest, wrapped: [UInt8], wrappingKey: Claviger_V1_KeyReference,
        expires: Date? = nil, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_KeyResponse {
        var request = Claviger_V1_ImportKeyRequest()
        request.key = key
        request.wrappingKey = wrappingKey
        request.wrappedMaterial = Data(wrapped)
        request.key.idempotencyKey = Data(Self.newIdempotencyKey())
        request.expires = try Self.milliseconds(ofEnd: expires)
        return try await send(
            CryptoMethod.importKey.path, request, toKey: key.name, isWrite: true, timeout: timeout,
            extraTime: Self.extraTime(for: key.algorithm))
    }

    /// Adds a version of wrapped material to an imported key. An empty `algorithm` stands for the key's.
    package func importKeyVersion(
        _ name: String, algorithm: String, wrapped: [UInt8], wrappingKey: Claviger_V1_KeyReference,
        expires: Date? = nil, expectedGeneration: UInt64 = 0, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_KeyResponse {
        var request = Claviger_V1_ImportKeyVersionRequest()
        request.name = name
        request.algorithm = algorithm
        request.wrappingKey = wrappingKey
        request.wrappedMaterial = Data(wrapped)
        request.expires = try Self.milliseconds(ofEnd: expires)
        request.expectedGeneration = expectedGeneration
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        do throws(ClientError) {
            return try await send(
                CryptoMethod.importKeyVersion.path, request, toKey: name, isWrite: true, timeout: timeout,
                extraTime: Self.extraTime(for: algorithm))
        } catch {
            guard error.code == .unsupported else { throw error }
            throw ClientError(
                .unsupported, "the node runs an older release, which cannot import new versions: upgrade it")
        }
    }

    /// 0 for no end date.
    private static func milliseconds(ofEnd date: Date?) throws(ClientError) -> Int64 {
        guard let date else { return 0 }
        guard let end = Int64(exactly: (date.timeIntervalSince1970 * 1000).rounded()), end > 0 else {
            throw ClientError(.invalidRequest, "the expiry date is out of range")
        }
        return end
    }

    /// A version's material, wrapped to the recipient's public key.
    package func exportKey(_ key: Claviger_V1_KeyReference, to recipient: [UInt8], timeout: TimeAmount? = nil)
        async throws(ClientError) -> Claviger_V1_OutputResponse
    {
        let request = Claviger_V1_ExportKeyRequest.with {
            $0.key = key
            $0.recipient = Data(recipient)
            $0.idempotencyKey = Data(Self.newIdempotencyKey())
        }
        return try await send(CryptoMethod.exportKey.path, request, toKey: key.name, isWrite: true, timeout: timeout)
    }

    private func use<Response: Message>(
        _ key: Claviger_V1_KeyReference, _ method: CryptoMethod, _ request: some Message, _ timeout: TimeAmount?
    ) async throws(ClientError) -> Response {
        try await send(method.path, request, toKey: key.name, isWrite: false, timeout: timeout)
    }
}
