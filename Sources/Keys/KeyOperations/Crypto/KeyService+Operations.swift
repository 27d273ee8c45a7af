import Audit
import KeyCrypto
package import KeyModel
import KeyReplication

/// Signatures, MACs, RSA-OAEP, key agreement and encapsulation.
extension KeyService {
    /// A version's SubjectPublicKeyInfo. Reading it does not count as a use.
    package func publicKey(_ key: KeyReference, in context: RequestContext) async throws(KMSError) -> (
        KeyOutput, KeySpecification
    ) {
        try await serve(.getPublicKey, key, in: context) { admitted, call in
            let (_, encoded) = try await compute(key, of: admitted, to: .process, bytes: 0, call: &call) {
                try $0.privateKey($1).publicKey().encoded()
            }
            return (call.output(encoded), admitted.key.specification)
        }
    }

    /// Signs with the primary version.
    package func sign(_ request: SignatureRequest, key: KeyReference, in context: RequestContext) async throws(KMSError)
        -> KeyOutput
    {
        try await produce(.sign, key, to: .protect, bytes: request.input.bytes.count, in: context) {
            try $0.privateKey($1).sign(request.input)
        }
    }

    /// The version that made the signature, or nil.
    package func verify(signature: [UInt8], of request: SignatureRequest, key: KeyReference, in context: RequestContext)
        async throws(KMSError) -> UInt32?
    {
        try await check(.verify, key, bytes: request.input.bytes.count, in: context) {
            try $0.privateKey($1).publicKey().isValid(signature, of: request.input)
        }
    }

    /// The HMAC under the primary version.
    package func mac(_ message: [UInt8], key: KeyReference, in context: RequestContext) async throws(KMSError)
        -> KeyOutput
    {
        try await produce(.generateMac, key, to: .protect, bytes: message.count, in: context) {
            try $0.macHash().mac(of: message, key: $1)
        }
    }

    /// The version that made the MAC, or nil.
    package func verify(mac: [UInt8], of message: [UInt8], key: KeyReference, in context: RequestContext)
        async throws(KMSError) -> UInt32?
    {
        try await check(.verifyMac, key, bytes: message.count, in: context) {
            try $0.macHash().isValid(mac, of: message, key: $1)
        }
    }

    /// RSA-OAEP with the primary version.
    package func asymmetricEncrypt(
        _ plaintext: [UInt8], hash: String, key: KeyReference, in context: RequestContext
    ) async throws(KMSError) -> KeyOutput {
        try await produce(.asymmetricEncrypt, key, to: .protect, bytes: plaintext.count, in: context) {
            try $0.privateKey($1).publicKey().encrypt(
                SharedSecret(copying: plaintext), hash: HashAlgorithm(hash, as: "hash") ?? .sha256)
        }
    }

    /// RSA-OAEP with the version that fits.
    package func asymmetricDecrypt(
        _ ciphertext: [UInt8], hash: String, key: KeyReference, in context: RequestContext
    ) async throws(KMSError) -> KeyOutput {
        try await serve(.asymmetricDecrypt, key, in: context) { admitted, call in
            let opened = try await firstMatch(key, of: admitted, bytes: ciphertext.count, call: &call) {
                try $0.privateKey($1).decrypt(ciphertext, hash: HashAlgorithm(hash, as: "hash") ?? .sha256)
            }
            guard let opened else { throw CryptoError.ciphertextRejected }
            return call.output(opened.value.revealed())
        }
    }

    /// ECDH or X25519 with a SubjectPublicKeyInfo.
    package func agree(with peer: [UInt8], key: KeyReference, in context: RequestContext) async throws(KMSError)
        -> KeyOutput
    {
        try await produce(.deriveSharedSecret, key, to: .process, bytes: peer.count, in: context) {
            try $0.privateKey($1).agree(with: KeyType.publicKey(parsing: peer, as: $0)).revealed()
        }
    }

    /// A new shared secret for the primary version.
    package func encapsulate(_ key: KeyReference, in context: RequestContext) async throws(KMSError) -> GeneratedSecret
    {
        try await serve(.encapsulate, key, in: context) { admitted, call in
            let (version, made) = try await compute(key, of: admitted, to: .protect, bytes: 0, call: &call) {
                try $0.privateKey($1).publicKey().encapsulate()
            }
            noteUse(of: version, in: admitted.key, bytes: made.secret.count, call: &call)
            let output = call.output(made.ciphertext)
            return GeneratedSecret(plaintext: made.secret.revealed(), ciphertext: output.bytes, version: output.version)
        }
    }

    /// The shared secret of a ciphertext.
    package func decapsulate(_ ciphertext: [UInt8], key: KeyReference, in context: RequestContext)
        async throws(KMSError) -> KeyOutput
    {
        try await produce(.decapsulate, key, to: .process, bytes: ciphertext.count, in: context) {
            try $0.privateKey($1).decapsulate(ciphertext).revealed()
        }
    }

    // MARK: Steps

    typealias Primitive<Value> = @Sendable (KeyType, SharedSecret) throws -> Value

    /// Serves an action that any version would answer, each with other bytes.
    private func produce(
        _ action: Action, _ key: KeyReference, to use: KeyUse, bytes: Int, in context: RequestContext,
        _ primitive: @escaping Primitive<[UInt8]>
    ) async throws(KMSError) -> KeyOutput {
        try await serve(action, key, in: context) { admitted, call in
            guard use == .protect || key.version != 0 || admitted.key.versions.count == 1 else {
                throw KMSError(
                    .invalidRequest, "the key was rotated: name the version, as a wrong one gives a wrong secret")
            }
            let (version, output) = try await compute(key, of: admitted, to: use, bytes: bytes, call: &call, primitive)
            noteUse(of: version, in: admitted.key, bytes: bytes, call: &call)
            return call.output(output)
        }
    }

    private func check(
        _ action: Action, _ key: KeyReference, bytes: Int, in context: RequestContext,
        _ isValid: @escaping Primitive<Bool>
    ) async throws(KMSError) -> UInt32? {
        try await serve(action, key, in: context) { admitted, call in
            let match = try await firstMatch(key, of: admitted, bytes: bytes, call: &call) {
                guard try isValid($0, $1) else { throw CryptoError.ciphertextRejected }
            }
            if match == nil { call.record.effect = "not valid" }
            return match?.version
        }
    }

    /// Tries the named version, or else every usable one from the newest, until one does not reject the input. Each try
    /// takes a turn of its own in the queue.
    func firstMatch<Value: Sendable>(
        _ key: KeyReference, of admitted: AdmittedKey, bytes: Int, call: inout KeyCall,
        _ primitive: @escaping Primitive<Value>
    ) async throws(KMSError) -> (version: UInt32, value: Value)? {
        let usable = admitted.key.versions.reversed().map(\.number).filter {
            admitted.key.obstacle(to: .process, version: $0, at: call.time, allowingCompromised: key.allowsCompromised)
                == nil
        }
        var tried = key
        // Where none is usable, the primary one tells why.
        for number in key.version != 0 || usable.isEmpty ? [key.version] : usable.map(\.rawValue) {
            tried.version = number
            do {
                let (version, value) = try await compute(
                    tried, of: admitted, to: .process, bytes: bytes, call: &call, primitive)
                noteUse(of: version, in: admitted.key, bytes: bytes, call: &call)
                return (number, value)
            } catch {
                guard error.code == .ciphertextRejected else { throw error }
            }
        }
        call.record.keyVersion = key.version
        return nil
    }

    private func compute<Value: Sendable>(
        _ key: KeyReference, of admitted: AdmittedKey, to use: KeyUse, bytes: Int, call: inout KeyCall,
        _ primitive: @escaping Primitive<Value>
    ) async throws(KMSError) -> (OpenVersion, Value) {
        call.record.bytesIn = UInt64(bytes)
        // The key may have changed while an earlier version was tried.
        var admitted = admitted
        admitted.key = admitted.runtime.view.key(admitted.key.id)?.key ?? admitted.key
        let version = try unwrap(
            key.version, of: admitted, to: use, allowingCompromised: key.allowsCompromised, call: &call)
        let type = admitted.key.algorithm.keyType
        let value = try await WorkerPool.operations.run(for: admitted.key.name, cost: type.cost + bytes / 32_768) { _ in
            try primitive(type, version.secret)
        }
        return (version, value)
    }
}

extension KeyCall {
    /// The call's result, as made by the version in its record.
    mutating func output(_ bytes: [UInt8]) -> KeyOutput {
        record.bytesOut = UInt64(bytes.count)
        return KeyOutput(bytes: bytes, version: record.keyVersion)
    }
}
