import Audit
import KeyCrypto
package import KeyModel
import KeyOperations
import KeyReplication
package import MountOperations
package import ServiceCore

/// What a caller asks of a new key.
package struct NewTransitKey: Sendable {
    let specification: KeySpecification
    var settings = TransitSettings()
    var change = TransitCommand.Change()

    /// `keySize` is in bytes and `rotationAge` in milliseconds. Zero stands for the default of each.
    package init(_ type: TransitKeyType, isDerived: Bool, keySize: Int = 0, rotationAge: UInt64 = 0) throws(KMSError) {
        guard !isDerived || type == .aes256 else {
            throw KMSError(.invalidRequest, "key derivation is not supported for keys of type \(type.rawValue)")
        }
        let sizes = TransitSettings.macKeySizes
        guard keySize == 0 || type == .hmac && sizes.contains(UInt32(clamping: keySize)) else {
            throw KMSError(
                .invalidRequest,
                "invalid key size: only a key of type hmac has one, of \(sizes.lowerBound) to \(sizes.upperBound) bytes"
            )
        }
        specification = KeySpecification(type.algorithm)
        settings.isDerived = isDerived
        settings.macKeySize = UInt32(clamping: keySize)
        if rotationAge != 0 { change.rotationAge = rotationAge }
    }
}

/// Creates keys.
extension TransitService {
    /// Creates the key unless it exists. `request` is not read for an existing key, so it may then be an error. The
    /// description is nil for an existing key that the caller may not read.
    package func create(
        _ name: TransitKeyName, in mount: Mount, as request: Result<NewTransitKey, KMSError>, context: RequestContext
    ) async throws(KMSError) -> (key: TransitKey?, isNew: Bool) {
        let context = Self.context(context, toGenerate: try? request.get().specification.algorithm)
        return try await core.serve(.createKey, in: context) { call in
            let runtime = try await core.enter(.key(.name(name.key)), reading: .quorumIfAvailable, call: &call)
            let (key, isNew) = try await findOrCreate(name, in: mount, as: request, at: runtime, call: &call)
            let target = AccessTarget(key)
            guard isNew || core.permits(.describeKey, on: target, at: runtime, in: context) else { return (nil, false) }
            return (await description(afterChange: key, at: runtime, call: call), isNew)
        }
    }

    /// Creates the key of an encryption. A caller who could not encrypt with it creates none.
    func upsert(
        _ name: TransitKeyName, in mount: Mount, as request: Result<NewTransitKey, KMSError>, entries: [ContextEntry],
        context: RequestContext
    ) async throws(KMSError) -> Key {
        try await core.serve(.createKey, in: context) { call in
            let runtime = try await core.enter(.newKey(name.key, tags: []), call: &call)
            call.record.effect = .key(.createdForEncryption)
            try core.authorize(name.target, as: .encrypt, context: entries, call: &call)
            return try await findOrCreate(name, in: mount, as: request, at: runtime, call: &call).key
        }
    }

    /// A creation needs no idempotency key, because a retry finds the key.
    private func findOrCreate(
        _ name: TransitKeyName, in mount: Mount, as request: Result<NewTransitKey, KMSError>,
        at runtime: PlacementRuntime, call: inout Call
    ) async throws(KMSError) -> (key: Key, isNew: Bool) {
        var present = try authorize(name, call: &call).key
        if present == nil {
            do throws(KMSError) {
                return (try await write(request.get(), named: name, in: mount, at: runtime, call: &call), true)
            } catch {
                guard error.code == .alreadyExists else { throw error }
                present = try authorize(name, call: &call).key
                if present == nil { throw error }
            }
        }
        guard let present else { throw KMSError(.internalError, "the key was neither found nor made") }
        if let mismatch = name.mismatch(with: present) { throw mismatch }
        call.record.keyID = present.id.bytes
        call.record.effect = .key(.existsAlready)
        call.record.notes = []
        call.record.change = nil
        return (present, false)
    }

    private func write(
        _ new: NewTransitKey, named name: TransitKeyName, in mount: Mount, at runtime: PlacementRuntime,
        call: inout Call
    ) async throws(KMSError) -> Key {
        var creation = TransitCommand.Creation(name: name.key, specification: new.specification, versions: [])
        creation.settings = new.settings
        creation.change = new.change
        try prepare(&creation, named: name, in: mount, call: &call)
        let material = try await KeyMaterial.generate(
            new.specification.algorithm, for: name.key, settings: new.settings)
        let written = try await write(
            [NewVersion(.first, secret: material)], of: writer.newKeyID(), named: name.key,
            request: "create\0\(name.key)", idempotencyKey: [], at: runtime, call: &call
        ) { versions in
            creation.versions = versions
            return .create(creation)
        }
        return written.value
    }

    /// Ties a creation to its name and its mount, and checks the right that its settings require.
    func prepare(
        _ creation: inout TransitCommand.Creation, named name: TransitKeyName, in mount: Mount, call: inout Call
    ) throws(KMSError) {
        if creation.change.rotationAge != nil {
            try core.authorizeAlso(name.target, as: .setRotation, call: &call)
        }
        try mount.requireOpen()
        creation.settings.spelling = name.spelling
        creation.requirement = mount.requirement
    }
}
