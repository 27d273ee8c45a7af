import Audit
import Bytes
import Files
package import KeyCrypto
import KeyFormats
package import KeyModel
import KeyReplication
import Raft
package import ServiceCore

/// Material that is wrapped to a key for importing, and its end.
package struct WrappedImport: Sendable {
    let bytes: [UInt8]
    let wrappingKey: KeyReference
    /// Milliseconds since 1970; nil for no end.
    let expiresAt: Int64?

    package init(_ bytes: [UInt8], under wrappingKey: KeyReference, expiresAt: Int64?) {
        self.bytes = bytes
        self.wrappingKey = wrappingKey
        self.expiresAt = expiresAt
    }
}

/// Makes keys and versions of material from elsewhere. The caller needs `importKey` on the key and on the wrapping key,
/// and each of the two gets a record.
package struct ImportService: Sendable {
    let uses: KeyUses
    let rotations: RotationService
    private var core: NodeCore { uses.core }
    private var writer: KeyWriter { KeyWriter(core: core) }

    /// Makes a key of material that is wrapped to a key of its placement.
    package func importKey(
        _ text: String, as specification: KeySpecification, tags: [KeyTag], wrapped: [UInt8],
        under wrapping: KeyReference,
        expiresAt: Int64?, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<Key> {
        var specification = specification
        specification.isImported = true
        return try await uses.serve([.importKey, .importKey], in: context) { calls in
            let name = try KeyName(parsing: text)
            let runtime = try await core.admit(to: .newKey(name, tags: tags), call: &calls[0])
            // A wrap is no secret, and whoever has kept that of an imported key must not make it readable.
            guard !specification.algorithm.isRaw else {
                let algorithm = specification.algorithm.rawValue
                throw KMSError(.invalidRequest, "a key of \(algorithm) cannot be imported: a KMIP client registers it")
            }
            try specification.check(featureLevel: runtime.view.featureLevel)
            let material = try await material(
                of: wrapped, under: wrapping, for: name, as: specification, call: &calls[1])
            let key = KeyWriter.NewKey(
                name: name, specification: specification, tags: tags, expiresAt: expiresAt,
                detail: Hexadecimal.encode(wrapped))
            return try await writer.create(
                key, of: material, at: runtime, idempotencyKey: idempotencyKey, call: &calls[0])
        }
    }

    /// Adds a version to an imported key and activates it as `rotateKey` does, which the caller needs too. Unless
    /// `algorithm` is nil, a key of another one is refused.
    package func importVersion(
        of text: String, _ given: WrappedImport, algorithm: Algorithm?, expected: UInt64, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> Written<Key> {
        try await uses.serve([.importKey, .importKey], in: context) { calls in
            let (runtime, seen) = try await core.admitToChange(of: text, expecting: expected, call: &calls[0])
            try core.authorizeAlso(AccessTarget(seen), as: .rotateKey, call: &calls[0])
            try seen.checkTakesImportedVersion(featureLevel: runtime.view.featureLevel)
            guard algorithm == nil || algorithm == seen.algorithm else {
                throw KMSError(
                    .invalidRequest, "all versions of \(seen.name) must have the algorithm \(seen.algorithm.rawValue)")
            }
            let material = try await material(
                of: given.bytes, under: given.wrappingKey, for: seen.name, as: seen.specification, call: &calls[1])
            // A version is wrapped for its number, so this node must know of the last one.
            try await core.quorumRead(of: runtime, in: context)
            let key = runtime.view.key(seen.id)?.key ?? seen
            let added = try await add(
                material, from: given, to: key, expected: expected, at: runtime, idempotencyKey: idempotencyKey,
                call: &calls[0])
            guard let newest = added.value.newestOwnVersion?.number else {
                throw KMSError(.internalError, "no version was added")
            }
            calls[0].record.keyVersion = newest.rawValue
            return try await rotations.complete(newest, of: added, at: runtime, call: &calls[0])
        }
    }

    /// The first of the two entries.
    private func add(
        _ material: SharedSecret, from given: WrappedImport, to key: Key, expected: UInt64,
        at runtime: PlacementRuntime, idempotencyKey: [UInt8], call: inout Call
    ) async throws(KMSError) -> Written<Key> {
        let context = call.context
        let wrapGuard = runtime.view.wrapGuard
        let number = KeyVersionNumber(UInt32(key.versions.count) + 1)
        let fingerprint = try await fingerprint(of: material, as: key.algorithm, for: key.name)
        if let twin = try await version(of: key, with: fingerprint, at: runtime) {
            return try repeated(twin, of: key, as: given, at: runtime, record: &call.record)
        }
        call.record.keyVersion = number.rawValue
        call.record.effect = .key(.versionImported(number, fingerprint: fingerprint))
        // The wrap opens as this number only, which is known for no later generation than the one that was read.
        guard expected <= key.generation else {
            throw KMSError(.generationConflict, "the key's generation is \(key.generation)")
        }
        let request = "import\0\(key.name)\0\(expected)\0\(given.expiresAt ?? 0)\0\(Hexadecimal.encode(fingerprint))"
        return try await writer.wrapping(material, as: number, of: key.id, named: key.name, at: runtime, in: context) {
            wrapped throws(KMSError) in
            let version = KeyCommand.ImportVersion(
                name: key.name, expected: expected == 0 ? key.generation : expected, wrapped: wrapped,
                fingerprint: fingerprint, expiresAt: given.expiresAt)
            return try await writer.write(
                .importVersion(version), request: request, idempotencyKey: idempotencyKey,
                expectedGeneration: wrapGuard, call: &call)
        }
    }

    /// What tells one material from another, for the key of this name.
    package func fingerprint(of material: SharedSecret, as algorithm: Algorithm, for name: KeyName)
        async throws(KMSError) -> [UInt8]
    {
        let type = algorithm.keyType
        return try await WorkerPool.operations.run(for: name, cost: type.cost) { _ in
            try type.fingerprint(of: material)
        }
    }

    /// The version that has this material already.
    private func version(of key: Key, with given: [UInt8], at runtime: PlacementRuntime) async throws(KMSError)
        -> KeyVersion?
    {
        for version in key.versions where version.wrapped != nil {
            let material = try core.materials.open(version, of: key, at: runtime)
            let present = try await fingerprint(of: material, as: key.algorithm, for: key.name)
            if present == given { return version }
        }
        return nil
    }

    /// No material gets two numbers, or a compromise of one would leave the other in use. A repetition of the last
    /// import succeeds and adds nothing, since its first answer may have been lost.
    private func repeated(
        _ twin: KeyVersion, of key: Key, as given: WrappedImport, at runtime: PlacementRuntime,
        record: inout AuditRecord
    ) throws(KMSError) -> Written<Key> {
        record.keyVersion = twin.number.rawValue
        record.effect = .key(.materialPresent(in: twin.number))
        let isNewest = twin.number == key.newestOwnVersion?.number && [.active, .preActive].contains(twin.state)
        guard key.isEnabled, isNewest, twin.expiry?.date == given.expiresAt else {
            let remark = twin.compromisedAt == nil ? "" : ", which is compromised"
            throw KMSError(
                .invalidRequest, "this is the material of version \(twin.number)\(remark): import other material")
        }
        return Written(key, token: runtime.appliedToken)
    }

    /// Unwraps the material and checks it. `call` is the one on the wrapping key.
    private func material(
        of wrapped: [UInt8], under wrapping: KeyReference, for name: KeyName, as specification: KeySpecification,
        call: inout Call
    ) async throws(KMSError) -> SharedSecret {
        let given = try await unwrap([wrapped], under: wrapping, for: name, call: &call)
        return try await validated(given[0], as: specification, for: name)
    }

    /// Opens each of the wraps for the key of this name. `call` is the one on the wrapping key.
    package func unwrap(_ wraps: [[UInt8]], under wrapping: KeyReference, for name: KeyName, call: inout Call)
        async throws(KMSError) -> [SharedSecret]
    {
        guard try KeyName(parsing: wrapping.name).placement == name.placement else {
            throw KMSError(.invalidRequest, "the wrapping key must belong to placement \(name.placement)")
        }
        call.record.effect = .use(.wrappingKey(importedName: name.description))
        let admitted = try await uses.admit(wrapping, call: &call)
        var secrets: [SharedSecret] = []
        for wrapped in wraps {
            let opened = try await uses.firstMatch(wrapping, of: admitted, bytes: wrapped.count, call: &call) {
                try KeyTransport.unwrap(wrapped, with: $1, of: $0)
            }
            guard let given = opened?.value else {
                throw KMSError(.ciphertextRejected, "no usable version of the wrapping key can unwrap the material")
            }
            secrets.append(given)
        }
        return secrets
    }

    /// Material from elsewhere as it is stored. Throws unless it is a sound key of this specification.
    package func validated(_ given: SharedSecret, as specification: KeySpecification, for name: KeyName)
        async throws(KMSError) -> SharedSecret
    {
        let type = specification.algorithm.keyType
        let pool: WorkerPool = if case .rsa = type { .primes } else { .operations }
        return try await pool.run(for: name, cost: type.cost) { _ in
            try type.validated(type.isSymmetric ? given : Self.converted(given, for: specification))
        }
    }

    /// A private key in any form of DER as it is stored. What is no key is left to `validated`.
    private static func converted(_ given: SharedSecret, for specification: KeySpecification) throws(KMSError)
        -> SharedSecret
    {
        let key: PrivateKeyInfo?
        do { key = try KeyFile.privateKey(wrapped: given) } catch { throw KMSError(.invalidRequest, error.description) }
        guard let key else { return given }
        guard key.type == specification.algorithm.keyType else {
            let found = key.type.algorithmNames.joined(separator: " or ")
            throw KMSError(
                .invalidRequest, "the material is a private key of \(found), not of \(specification.algorithm.rawValue)"
            )
        }
        guard !key.isOnlyForSignatures || specification.purpose == .signVerify else {
            throw KMSError(.invalidRequest, "the material is restricted to PSS signatures, so its purpose must be sign")
        }
        return key.material
    }
}
