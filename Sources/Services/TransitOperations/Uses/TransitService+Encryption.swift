import Audit
import KeyCrypto
package import KeyModel
import KeyOperations
package import MountOperations
package import ServiceCore

/// One plaintext of a request. A `version` of zero stands for the primary one.
package struct TransitPlaintext: Sendable {
    let bytes: [UInt8]
    let binding: TransitBinding
    let version: UInt32

    package init(_ bytes: [UInt8], binding: TransitBinding, version: UInt32) {
        self.bytes = bytes
        self.binding = binding
        self.version = version
    }
}

/// One ciphertext of a request. `newVersion` is that of a rewrap, or zero for the primary one.
package struct TransitCiphertext: Sendable {
    let sealed: VersionedBytes
    let binding: TransitBinding
    let newVersion: UInt32

    package init(_ sealed: VersionedBytes, binding: TransitBinding, newVersion: UInt32 = 0) {
        self.sealed = sealed
        self.binding = binding
        self.newVersion = newVersion
    }
}

/// Encrypts, decrypts, rewraps and makes data keys.
extension TransitService {
    /// What must be known of a key before a call is authorized, because the action and the context depend on it.
    private struct Shape: Equatable, Sendable {
        let isDerived: Bool
        let isRSA: Bool

        init(of key: Key?) {
            isDerived = key?.transit.isDerived ?? false
            isRSA = key?.isRSA ?? false
        }
    }

    /// Creates an unknown key as `newKey` says, if the caller has the right to.
    package func encrypt(
        _ items: TransitBatch<TransitPlaintext>, with name: TransitKeyName, in mount: Mount,
        newKey: Result<NewTransitKey, KMSError>, context: RequestContext
    ) async throws(KMSError) -> TransitBatch<VersionedBytes> {
        var (key, context) = try await lookUp(name, in: context)
        if key == nil, let first = items.lazy.compactMap({ try? $0.get() }).first {
            let entries = first.binding.pairs(isDerived: true).map { ContextEntry(key: $0.key, value: $0.value) }
            key = try await upsert(name, in: mount, as: newKey, entries: entries, context: context)
        }
        let shape = Shape(of: key)
        let action: Action = shape.isRSA ? .asymmetricEncrypt : .encrypt
        return try await uses.serveEach(items, of: name.key, as: [action], in: context) { item, calls in
            calls[0].record.bytesIn = UInt64(item.bytes.count)
            let admitted = try await admit(to: name, as: shape, binding: item.binding, call: &calls[0])
            let version = try openPrimary(item.version, of: admitted, call: &calls[0])
            return try await seal(item.bytes, with: version, of: admitted, call: &calls[0])
        }
    }

    /// Opens Claviger's format, and with a version from Vault also Vault's.
    package func decrypt(
        _ items: TransitBatch<TransitCiphertext>, with name: TransitKeyName, in context: RequestContext
    ) async throws(KMSError) -> TransitBatch<[UInt8]> {
        let (key, context) = try await lookUp(name, in: context)
        let shape = Shape(of: key)
        let action: Action = shape.isRSA ? .asymmetricDecrypt : .decrypt
        return try await uses.serveEach(items, of: name.key, as: [action], in: context) { item, calls in
            let admitted = try await admit(to: name, as: shape, binding: item.binding, call: &calls[0])
            let plaintext = try await unseal(item, of: admitted, call: &calls[0])
            calls[0].record.bytesOut = UInt64(plaintext.count)
            return plaintext
        }
    }

    /// Moves ciphertexts to the primary version, and to Claviger's format.
    package func rewrap(
        _ items: TransitBatch<TransitCiphertext>, with name: TransitKeyName, in context: RequestContext
    ) async throws(KMSError) -> TransitBatch<VersionedBytes> {
        let (key, context) = try await lookUp(name, in: context)
        let shape = Shape(of: key)
        return try await uses.serveEach(items, of: name.key, as: [.reEncryptFrom, .reEncryptTo], in: context) {
            item, calls in
            let target = try await admit(to: name, as: shape, binding: item.binding, call: &calls[1])
            let source = try await admit(to: name, as: shape, binding: item.binding, call: &calls[0])
            let version = try openPrimary(item.newVersion, of: target, call: &calls[1])
            var plaintext = try await unseal(item, of: source, call: &calls[0])
            defer { plaintext.wipe() }
            return try await seal(plaintext, with: version, of: target, call: &calls[1])
        }
    }

    /// Random bytes and their ciphertext. The plaintext is empty unless it was asked for.
    package func dataKey(
        length: Int, withPlaintext: Bool, binding: TransitBinding, version asked: UInt32, with name: TransitKeyName,
        in context: RequestContext
    ) async throws(KMSError) -> (plaintext: [UInt8], ciphertext: VersionedBytes) {
        let (key, context) = try await lookUp(name, in: context)
        let action: Action = withPlaintext ? .generateDataKey : .generateDataKeyWithoutPlaintext
        return try await uses.serve([action], in: context) { calls in
            let admitted = try await admit(to: name, as: Shape(of: key), binding: binding, call: &calls[0])
            let version = try openPrimary(asked, of: admitted, call: &calls[0])
            let secret = SharedSecret(try SystemRandom().secret(length))
            var plaintext = secret.revealed()
            defer { plaintext.wipe() }
            let ciphertext = try await seal(plaintext, with: version, of: admitted, call: &calls[0])
            return (withPlaintext ? secret.revealed() : [], ciphertext)
        }
    }

    // MARK: Steps

    /// Finds the key without any check. If it is unknown here, a quorum is asked, and the context says so.
    private func lookUp(_ name: TransitKeyName, in context: RequestContext) async throws(KMSError) -> (
        key: Key?, context: RequestContext
    ) {
        let runtime = try core.runtime(of: name.key.placement)
        if let found = key(name, at: runtime) { return (found, context) }
        let confirmed = await core.tryQuorumRead(of: [runtime.name], in: context)
        return (key(name, at: runtime), confirmed)
    }

    private func admit(to name: TransitKeyName, as shape: Shape, binding: TransitBinding, call: inout Call)
        async throws(KMSError) -> AdmittedKey
    {
        try await admit(to: name, context: binding.pairs(isDerived: shape.isDerived), call: &call) { key in
            guard Shape(of: key) == shape else { return KMSError(.stale, "the key was replaced meanwhile: retry") }
            return binding.problem(with: key)
        }
    }

    private func seal(_ plaintext: [UInt8], with version: OpenVersion, of admitted: AdmittedKey, call: inout Call)
        async throws(KMSError) -> VersionedBytes
    {
        let type = admitted.key.algorithm.keyType
        let ciphertext = try await compute(type, bytes: plaintext.count, for: admitted.key.name) { [uses] in
            guard type.isSymmetric else {
                let publicKey = try type.privateKey(version.secret).publicKey()
                return try publicKey.encrypt(SharedSecret(copying: plaintext), hash: .sha256)
            }
            let bound = try uses.associatedData(for: admitted, version: version)
            return try uses.withCipher { cipher in
                try cipher.encrypt(
                    plaintext, key: version.secret, associatedData: bound, sizes: MessageCipher.transitPlaintextSizes)
            }
        }
        call.record.bytesOut = UInt64(ciphertext.count)
        uses.noteUse(of: version, in: admitted.key, bytes: plaintext.count, call: &call)
        return VersionedBytes(version: version.number.rawValue, bytes: ciphertext)
    }

    private func unseal(_ item: TransitCiphertext, of admitted: AdmittedKey, call: inout Call) async throws(KMSError)
        -> [UInt8]
    {
        let bytes = item.sealed.bytes
        call.record.bytesIn = UInt64(bytes.count)
        let type = admitted.key.algorithm.keyType
        let maker = try await uses.maker(named: item.sealed.version, of: admitted, at: call.time) {
            version async throws(KMSError) in
            try await compute(type, bytes: bytes.count, for: admitted.key.name) {
                var plaintext = try decrypt(bytes, binding: item.binding, with: version, of: admitted)
                plaintext.wipe()
                return true
            }
        }
        let version = try open(maker, of: admitted, for: "ciphertext", call: &call)
        let plaintext: [UInt8]
        do throws(KMSError) {
            plaintext = try await compute(type, bytes: bytes.count, for: admitted.key.name) {
                try decrypt(bytes, binding: item.binding, with: version, of: admitted)
            }
        } catch {
            guard error.code == .ciphertextRejected else { throw error }
            throw KMSError(
                .ciphertextRejected,
                "cipher: message authentication failed: the ciphertext is damaged, or has another key, context or "
                    + "associated_data")
        }
        uses.noteUse(of: version, in: admitted.key, bytes: plaintext.count, call: &call)
        return plaintext
    }

    private func decrypt(_ bytes: [UInt8], binding: TransitBinding, with version: OpenVersion, of admitted: AdmittedKey)
        throws -> [UInt8]
    {
        let key = admitted.key
        guard !key.isRSA else {
            return try key.algorithm.keyType.privateKey(version.secret).decrypt(bytes, hash: .sha256).revealed()
        }
        let bound = try uses.associatedData(for: admitted, version: version)
        // Vault's format begins with a random nonce, which cannot be expected to spell out the key's id.
        if key.version(version.number)?.isFromVault == true, !bound.isNamed(by: bytes) {
            return try VaultCipher.decrypt(
                bytes, key: version.secret, context: key.transit.isDerived ? binding.context : nil,
                associatedData: binding.associatedData)
        }
        return try uses.withCipher { cipher in
            try cipher.decrypt(
                bytes, key: version.secret, associatedData: bound, sizes: MessageCipher.transitPlaintextSizes)
        }
    }
}
