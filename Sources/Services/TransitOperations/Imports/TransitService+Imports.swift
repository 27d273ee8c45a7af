import Audit
import Bytes
import KeyCrypto
package import KeyModel
import KeyOperations
import KeyReplication
import MountOperations
package import ServiceCore

/// The node's side of a migration from Vault. It has the rights, records and approvals of `ImportService`.
extension TransitService {
    /// What is there under a name, as a quorum confirms it. The fingerprints require `importKey`.
    package func describeMigrated(_ name: TransitKeyName, in context: RequestContext) async throws(KMSError)
        -> MigratedKey
    {
        try await core.serve(.describeKey, in: context) { call in
            let runtime = try await core.enter(.newKey(name.key, tags: []), reading: .quorum, call: &call)
            let (target, key) = try authorize(name, call: &call)
            try core.authorizeAlso(target, as: .importKey, call: &call)
            let deleted = deletedVersions(name, at: runtime)
            guard let key else { return MigratedKey(key: nil, fingerprints: [:], deletedVersions: deleted) }
            call.record.keyID = key.id.bytes
            var fingerprints: [KeyVersionNumber: [UInt8]] = [:]
            for version in key.versions where version.isNumberedAsInVault && version.wrapped != nil {
                let material = try core.materials.secret(of: version, in: key, at: runtime, now: monotonicNow())
                fingerprints[version.number] = try await keys.imports.fingerprint(
                    of: material, as: key.algorithm, for: key.name)
            }
            return MigratedKey(key: TransitKey(key, at: runtime), fingerprints: fingerprints, deletedVersions: deleted)
        }
    }

    /// Creates a key, adds versions to it, or changes its settings.
    package func importKey(
        _ name: TransitKeyName, _ given: TransitImport, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<TransitKey> {
        // The second call is the one on the wrapping key.
        let actions: [Action] = given.versions.isEmpty ? [.importKey] : [.importKey, .importKey]
        return try await uses.serve(actions, in: context) { calls in
            let runtime = try await core.enter(.newKey(name.key, tags: []), reading: .quorum, call: &calls[0])
            let present = try authorize(name, call: &calls[0]).key
            try given.check()
            try given.specification.check(featureLevel: runtime.view.featureLevel)
            let written: Written<Key>
            if given.expectedGeneration == 0 {
                written = try await create(name, given, idempotencyKey: idempotencyKey, at: runtime, calls: &calls)
            } else {
                guard let present else { throw KMSError(.generationConflict, "the key \(name.key) does not exist") }
                if let mismatch = name.mismatch(with: present) { throw mismatch }
                written = try await extend(present, given, idempotencyKey: idempotencyKey, at: runtime, calls: &calls)
            }
            return Written(TransitKey(written.value, at: runtime), token: written.token)
        }
    }

    private func create(
        _ name: TransitKeyName, _ given: TransitImport, idempotencyKey: [UInt8], at runtime: PlacementRuntime,
        calls: inout [Call]
    ) async throws(KMSError) -> Written<Key> {
        let mount = try MountService(core: core).mount(holding: name.mount, of: name.key.tenant, at: runtime)
        guard let mount, mount.path == name.mount, mount.engine == .transit else {
            throw KMSError(.invalidRequest, "the tenant has no transit mount \(name.mount): add it first")
        }
        try requireNotDeleted(given.versions, named: name, at: runtime)
        var creation = TransitCommand.Creation(name: name.key, specification: given.specification, versions: [])
        creation.settings.isDerived = given.isDerived
        creation.settings.awaitedVersion = given.awaitedVersion
        creation.change = given.change
        if creation.change.rotationAge == 0 { creation.change.rotationAge = nil }
        try prepare(&creation, named: name, in: mount, call: &calls[0])
        let (versions, macKeySize) = try await open(given, for: name.key, call: &calls[1])
        creation.settings.macKeySize = macKeySize
        return try await write(
            versions, of: writer.newKeyID(), named: name.key, request: Self.request(versions, of: name.key),
            idempotencyKey: idempotencyKey, at: runtime, call: &calls[0]
        ) { wrapped in
            creation.versions = wrapped
            return .create(creation)
        }
    }

    /// The settings follow the activation, because the floor cannot be above the primary version.
    private func extend(
        _ key: Key, _ given: TransitImport, idempotencyKey: [UInt8], at runtime: PlacementRuntime, calls: inout [Call]
    ) async throws(KMSError) -> Written<Key> {
        calls[0].record.keyID = key.id.bytes
        try given.checkContinues(key)
        let change = try authorized(given.change, of: key, at: runtime, call: &calls[0])
        var written = Written(key, token: runtime.appliedToken)
        if given.versions.isEmpty {
            guard key.generation == given.expectedGeneration else {
                throw KMSError(Refusal(.keyGenerationChanged, .number(key.generation)))
            }
        } else {
            try core.authorizeAlso(AccessTarget(key), as: .rotateKey, call: &calls[0])
            let versions = try await open(given, for: key.name, call: &calls[1]).versions
            let added = try await write(
                versions, of: key.id, named: key.name, request: Self.request(versions, of: key.name),
                idempotencyKey: idempotencyKey, at: runtime, call: &calls[0]
            ) { .addVersions($0, expectedGeneration: given.expectedGeneration) }
            written = try await activateNewest(of: added, at: runtime, patience: Self.rotationPatience, call: &calls[0])
        }
        guard change != TransitCommand.Change() else { return written }
        let highest = max(change.floor?.rawValue ?? 0, change.minimumEncryptionVersion ?? 0)
        if let pending = written.value.pendingVersion, highest > written.value.primary.rawValue {
            throw KMSError(.stale, "version \(pending.number) is imported, and its settings wait for a holder: retry")
        }
        calls[0].record.effect = .key(.settingsFromVault)
        return try await propose(
            .configure(change), of: key.id, request: "import settings", idempotencyKey: [], at: runtime, call: &calls[0]
        )
    }

    /// Unwraps and checks the versions. `macKeySize` is the length that rotations of an HMAC key are to keep.
    private func open(_ given: TransitImport, for name: KeyName, call: inout Call) async throws(KMSError) -> (
        versions: [NewVersion], macKeySize: UInt32
    ) {
        let isMACKey = given.specification.purpose == .mac
        let wraps = given.versions.flatMap { isMACKey ? [$0.wrappedMaterial] : [$0.wrappedMaterial, $0.wrappedMACKey] }
        let secrets = try await keys.imports.unwrap(
            wraps, under: KeyReference(given.wrappingKey), for: name, call: &call)
        var versions: [NewVersion] = []
        for (place, version) in given.versions.enumerated() {
            var material = secrets[isMACKey ? place : 2 * place]
            let macKey = isMACKey ? nil : secrets[2 * place + 1]
            let sizes = VaultMaterial.macKeySizes
            guard sizes.contains((macKey ?? material).count) else {
                throw KMSError(.invalidRequest, "an HMAC key has \(sizes.lowerBound) to \(sizes.upperBound) bytes")
            }
            if !isMACKey { material = try await keys.imports.validated(material, as: given.specification, for: name) }
            var new: NewVersion
            do throws(CryptoError) {
                new = NewVersion(version.number, secret: try VaultMaterial.join(material, macKey: macKey))
            } catch {
                throw KMSError(fromCrypto: error)
            }
            new.createdInVaultAt = version.createdAt
            new.fingerprint = try await keys.imports.fingerprint(
                of: material, as: given.specification.algorithm, for: name)
            versions.append(new)
        }
        let size = min(UInt32(secrets.last?.count ?? 0), TransitSettings.macKeySizes.upperBound)
        return (versions, isMACKey ? size : 0)
    }

    private func deletedVersions(_ name: TransitKeyName, at runtime: PlacementRuntime) -> [KeyVersion] {
        deletedKeys(name, at: runtime).flatMap(\.versions).filter { $0.createdInVaultAt ?? 0 != 0 }
    }

    /// A migration that is repeated must not bring deleted material back. Destroyed versions have no fingerprints, so
    /// their numbers and dates identify them.
    private func requireNotDeleted(
        _ versions: [TransitImport.Version], named name: TransitKeyName, at runtime: PlacementRuntime
    ) throws(KMSError) {
        for deleted in deletedVersions(name, at: runtime) {
            guard versions.contains(where: { $0.number == deleted.number && $0.createdAt == deleted.createdInVaultAt })
            else { continue }
            throw KMSError(
                reason: .pendingDestruction,
                "version \(deleted.number) of \(name.key) was moved in before, and deleted here: cancel that instead")
        }
    }

    private static func request(_ versions: [NewVersion], of name: KeyName) -> String {
        "import\0\(name)\0"
            + versions.map { "\($0.number) \(Hexadecimal.encode($0.fingerprint))" }.joined(separator: " ")
    }
}
