import Audit
import KeyCrypto
package import KeyModel
import KeyReplication
package import ServiceCore

/// Signatures, MACs, RSA-OAEP, key agreement and encapsulation.
extension CryptoService {
    /// A version's SubjectPublicKeyInfo. Reading it does not count as a use.
    package func publicKey(_ key: KeyReference, in context: RequestContext) async throws(KMSError) -> (
        KeyOutput, KeySpecification
    ) {
        try await uses.serve(.getPublicKey, of: key, in: context) { admitted, call in
            let (_, encoded) = try await uses.compute(key, of: admitted, to: .process, bytes: 0, call: &call) {
                try $0.privateKey($1).publicKey().encoded()
            }
            return (call.output(encoded), admitted.key.specification)
        }
    }

    /// The SubjectPublicKeyInfo of the named version, or else of every usable one from the newest.
    package func publicKeys(_ key: KeyReference, in context: RequestContext) async throws(KMSError) -> (
        [KeyOutput], KeySpecification
    ) {
        try await uses.serve(.getPublicKey, of: key, in: context) { admitted, call in
            var outputs: [KeyOutput] = []
            var tried = key
            // With no usable version the list is empty, so that a published set can be replaced by it.
            let numbers = uses.candidates(for: key, of: admitted.key, at: call.time).filter { $0 != 0 }
            for number in numbers {
                tried.version = number
                let (_, encoded) = try await uses.compute(tried, of: admitted, to: .process, bytes: 0, call: &call) {
                    try $0.privateKey($1).publicKey().encoded()
                }
                outputs.append(call.output(encoded))
            }
            if outputs.count > 1 {
                call.record.keyVersion = 0
                call.record.effect = .use(.severalVersions(count: outputs.count))
            }
            call.record.bytesOut = UInt64(outputs.reduce(0) { $0 + $1.bytes.count })
            return (outputs, admitted.key.specification)
        }
    }

    /// Signs with the primary version.
    package func sign(_ request: SignatureRequest, key: KeyReference, in context: RequestContext) async throws(KMSError)
        -> (KeyOutput, Algorithm)
    {
        try await uses.serve(.sign, of: key, in: context) { admitted, call in
            let bytes = request.input.bytes.count
            let (version, signature) = try await uses.compute(
                key, of: admitted, to: .protect, bytes: bytes, call: &call
            ) {
                try $0.privateKey($1).sign(request.input)
            }
            uses.noteUse(of: version, in: admitted.key, bytes: bytes, call: &call)
            return (call.output(signature), admitted.key.algorithm)
        }
    }

    /// Finds the version that made the signature.
    package func verify(signature: [UInt8], of request: SignatureRequest, key: KeyReference, in context: RequestContext)
        async throws(KMSError) -> SignatureVerdict
    {
        try await check(.verify, of: key, bytes: request.input.bytes.count, in: context) {
            try $0.privateKey($1).publicKey().isValid(signature, of: request.input)
        }
    }

    /// The HMAC under the primary version.
    package func mac(_ message: [UInt8], key: KeyReference, in context: RequestContext) async throws(KMSError)
        -> KeyOutput
    {
        try await produce(.generateMac, of: key, to: .protect, bytes: message.count, in: context) {
            try $0.macHash().mac(of: message, key: $1)
        }
    }

    /// Finds the version that made the MAC.
    package func verify(mac: [UInt8], of message: [UInt8], key: KeyReference, in context: RequestContext)
        async throws(KMSError) -> SignatureVerdict
    {
        try await check(.verifyMac, of: key, bytes: message.count, in: context) {
            try $0.macHash().isValid(mac, of: message, key: $1)
        }
    }

    /// RSA-OAEP with the primary version.
    package func asymmetricEncrypt(
        _ plaintext: [UInt8], hash: String, key: KeyReference, in context: RequestContext
    ) async throws(KMSError) -> KeyOutput {
        try await produce(.asymmetricEncrypt, of: key, to: .protect, bytes: plaintext.count, in: context) {
            try $0.privateKey($1).publicKey().encrypt(
                SharedSecret(copying: plaintext), hash: OAEPHash(hash, as: "hash") ?? .sha256)
        }
    }

    /// RSA-OAEP with the version that fits.
    package func asymmetricDecrypt(
        _ ciphertext: [UInt8], hash: String, key: KeyReference, in context: RequestContext
    ) async throws(KMSError) -> KeyOutput {
        try await uses.serve(.asymmetricDecrypt, of: key, in: context) { admitted, call in
            let opened = try await uses.firstMatch(key, of: admitted, bytes: ciphertext.count, call: &call) {
                try $0.privateKey($1).decrypt(ciphertext, hash: OAEPHash(hash, as: "hash") ?? .sha256)
            }
            guard let opened else { throw CryptoError.ciphertextRejected }
            return call.output(opened.value.revealed())
        }
    }

    /// ECDH or X25519 with a SubjectPublicKeyInfo.
    package func agree(with peer: [UInt8], key: KeyReference, in context: RequestContext) async throws(KMSError)
        -> KeyOutput
    {
        try await produce(.deriveSharedSecret, of: key, to: .process, bytes: peer.count, in: context) {
            try $0.privateKey($1).agree(with: KeyType.publicKey(parsing: peer, as: $0)).revealed()
        }
    }

    /// A new shared secret for the primary version.
    package func encapsulate(_ key: KeyReference, in context: RequestContext) async throws(KMSError) -> GeneratedSecret
    {
        try await uses.serve(.encapsulate, of: key, in: context) { admitted, call in
            let (version, made) = try await uses.compute(key, of: admitted, to: .protect, bytes: 0, call: &call) {
                try $0.privateKey($1).publicKey().encapsulate()
            }
            uses.noteUse(of: version, in: admitted.key, bytes: made.secret.count, call: &call)
            let output = call.output(made.ciphertext)
            return GeneratedSecret(plaintext: made.secret.revealed(), ciphertext: output.bytes, version: output.version)
        }
    }

    /// The shared secret of a ciphertext.
    package func decapsulate(_ ciphertext: [UInt8], key: KeyReference, in context: RequestContext)
        async throws(KMSError) -> KeyOutput
    {
        try await produce(.decapsulate, of: key, to: .process, bytes: ciphertext.count, in: context) {
            try $0.privateKey($1).decapsulate(ciphertext).revealed()
        }
    }

    // MARK: Steps

    /// Serves an action that any version would answer, each with other bytes.
    private func produce(
        _ action: Action, of key: KeyReference, to use: KeyUse, bytes: Int, in context: RequestContext,
        _ primitive: @escaping Primitive<[UInt8]>
    ) async throws(KMSError) -> KeyOutput {
        try await uses.serve(action, of: key, in: context) { admitted, call in
            let isVersionCertain = use == .protect || key.version != 0 || admitted.key.versions.count == 1
            guard isVersionCertain else {
                throw KMSError(
                    .invalidRequest,
                    "the key was rotated: name the version, because another version would give a different "
                        + "secret")
            }
            let (version, output) = try await uses.compute(
                key, of: admitted, to: use, bytes: bytes, call: &call, primitive)
            uses.noteUse(of: version, in: admitted.key, bytes: bytes, call: &call)
            return call.output(output)
        }
    }

    private func check(
        _ action: Action, of key: KeyReference, bytes: Int, in context: RequestContext,
        _ isValid: @escaping Primitive<Bool>
    ) async throws(KMSError) -> SignatureVerdict {
        try await uses.serve(action, of: key, in: context) { admitted, call in
            let match = try await uses.firstMatch(key, of: admitted, bytes: bytes, call: &call) {
                guard try isValid($0, $1) else { throw CryptoError.ciphertextRejected }
            }
            if let match {
                return SignatureVerdict(finding: .valid(version: match.version), algorithm: admitted.key.algorithm)
            }
            call.record.outcome = action == .verifyMac ? .invalidMac : .invalidSignature
            call.record.effect = .use(.notValid)
            let finding = try await explainMismatch(key, of: admitted, bytes: bytes, at: call.time, isValid)
            if case .unusable(let version, let reason, _) = finding {
                call.record.keyVersion = version
                call.record.effect = .use(.madeByUnusableVersion(KeyVersionNumber(version), reason: reason))
            }
            return SignatureVerdict(finding: finding, algorithm: admitted.key.algorithm)
        }
    }

    /// Tries the versions that may not be used, so that what they made is not reported like a forgery. That only words
    /// the refusal, and is no use of the version.
    private func explainMismatch(
        _ key: KeyReference, of admitted: AdmittedKey, bytes: Int, at time: Int64, _ isValid: @escaping Primitive<Bool>
    ) async throws(KMSError) -> SignatureVerdict.Finding {
        guard key.version == 0 else {
            let merged = admitted.key.versions(madeAs: KeyVersionNumber(key.version))
            return .invalid(untried: merged.filter { !$0.hasReadableMaterial(at: time) }.map(\.number.rawValue))
        }
        let type = admitted.key.algorithm.keyType
        var untried: [UInt32] = []
        for number in admitted.key.versions.reversed().map(\.number) {
            // The key may have changed while an earlier version was tried.
            let present = admitted.runtime.view.key(admitted.key.id)?.key ?? admitted.key
            guard let version = present.version(number),
                let obstacle = present.obstacle(
                    to: .process, version: number, at: time, allowingCompromised: key.allowsCompromised)
            else { continue }
            guard version.hasReadableMaterial(at: time) else {
                untried.append(number.rawValue)
                continue
            }
            let secret = try core.materials.secret(of: version, in: present, at: admitted.runtime, now: admitted.now)
            let fits = try await WorkerPool.operations.run(for: present.name, cost: type.cost(forBytes: bytes)) { _ in
                try isValid(type, secret)
            }
            guard fits else { continue }
            let isOnlyCompromised =
                present.obstacle(to: .process, version: number, at: time, allowingCompromised: true) == nil
            return .unusable(version: number.rawValue, reason: obstacle.message, isCompromised: isOnlyCompromised)
        }
        return .invalid(untried: untried.sorted())
    }

}
