import Audit
import KeyCrypto
package import KeyModel
import KeyOperations
import KeyReplication
package import MountOperations
package import ServiceCore
import Sovereignty

/// A key as the transit engine shows it.
package struct TransitKey: Sendable {
    package let key: Key
    /// The policy in force, which may be the tenant's default.
    package let rotation: RotationPolicy
    /// The SubjectPublicKeyInfo of each usable version. Nil for a key pair whose public keys the caller may not read.
    package internal(set) var publicKeys: [KeyVersionNumber: [UInt8]]? = [:]

    init(_ key: Key, at runtime: PlacementRuntime) {
        self.key = key
        rotation = RotationPolicy(of: key, tenant: runtime.view.tenant(key.tenant))
    }

    /// The versions from the floor to the primary one, and later ones that a merge or a restore has added. None of
    /// them is destroyed or scheduled for that.
    package var versions: [KeyVersion] {
        key.versions.filter { version in
            let isPresent = version.number <= key.primary ? !version.state.isEnding : version.state == .deactivated
            return isPresent && version.originalNumber >= key.floor
        }
    }
}

/// Describes and lists keys.
extension TransitService {
    /// The keys that are read under one lock of the view. Encrypt calls wait for that lock.
    private static let keysPerRead = 500

    /// The key, with its public keys if the caller has the right `getPublicKey`.
    package func describe(_ name: TransitKeyName, in context: RequestContext) async throws(KMSError) -> TransitKey {
        try await describe(name, as: .describeKey, in: context)
    }

    /// The key with its public keys. It requires `getPublicKey` alone.
    package func publicKeys(of name: TransitKeyName, in context: RequestContext) async throws(KMSError) -> TransitKey {
        try await describe(name, as: .getPublicKey, in: context)
    }

    /// Refuses an export or a backup. Only a caller who may read the key learns the reason.
    package func refuseExport(of name: TransitKeyName, in context: RequestContext) async throws(KMSError) {
        try await core.serve(.describeKey, in: context) { call -> Void in
            _ = try await admit(to: name, reading: .localForChange, absence: Self.keyNotFound, call: &call)
            call.record.effect = .read(.exportRefused)
            throw KMSError(.invalidRequest, "the key is not exportable: no key leaves Claviger in plaintext")
        }
    }

    /// The names of a mount's keys that the caller may list, in the order of their bytes.
    package func list(
        in mount: Mount, of tenant: TenantName, placement: PlacementName, context: RequestContext
    ) async throws(KMSError) -> [String] {
        try await core.serve(.listKeys, in: context) { call in
            let runtime = try await core.enter(.tenant(placement, tenant), call: &call)
            try core.requireOpen(in: runtime.view.rules.stage, call: &call)
            try core.requireJurisdiction(in: placement, call: &call)
            let visibility = core.access.visibility(of: runtime, by: .listKeys, in: context)
            var names: [String] = []
            var last: KeyName?
            while let page = page(of: mount, tenant: tenant, after: last, at: runtime) {
                let shown = page.filter {
                    TransitKeyType(of: $0.key.specification) != nil && visibility.shows($0.target)
                }
                names += shown.compactMap { TransitKeyName.name(of: $0.key, in: mount.path) }
                last = page.last?.key.name
                guard !Task.isCancelled, context.deadline > .now else { throw KMSError.abandoned }
                await Task.yield()
            }
            // Each key is decided by itself. A caller who may see none is refused, whether or not any exist.
            if names.isEmpty { try core.authorize(AccessTarget(placement: placement, tenant: tenant), call: &call) }
            call.record.decision = .allow
            return names.sorted(by: NameRules.precedes)
        }
    }

    /// The key as the answer to a change shows it. The change has happened, so a failure only omits the public keys.
    func description(afterChange key: Key, at runtime: PlacementRuntime, call: Call) async -> TransitKey {
        (try? await description(of: key, at: runtime, call: call)) ?? TransitKey(key, at: runtime)
    }

    private func describe(_ name: TransitKeyName, as action: Action, in context: RequestContext)
        async throws(KMSError) -> TransitKey
    {
        try await core.serve(action, in: context) { call in
            let (runtime, key) = try await admit(
                to: name, reading: .localForChange, absence: Self.keyNotFound, call: &call)
            guard action == .describeKey || !key.algorithm.keyType.isSymmetric else {
                throw KMSError(reason: .wrongPurpose, "a key of type \(key.typeName) has no public key")
            }
            return try await description(of: key, at: runtime, call: call)
        }
    }

    private func description(of key: Key, at runtime: PlacementRuntime, call: Call) async throws(KMSError) -> TransitKey
    {
        var described = TransitKey(key, at: runtime)
        let type = key.algorithm.keyType
        guard !type.isSymmetric else { return described }
        guard core.permits(.getPublicKey, on: AccessTarget(key), at: runtime, in: call.context)
        else {
            described.publicKeys = nil
            return described
        }
        for version in described.versions
        where key.obstacle(to: .process, version: version.number, at: call.time) == nil {
            let secret = try core.materials.secret(of: version, in: key, at: runtime, now: monotonicNow())
            let encoded = try await WorkerPool.operations.run(for: key.name) { _ in
                try type.privateKey(secret).publicKey().encoded()
            }
            described.publicKeys?[version.number] = encoded
        }
        return described
    }

    /// The next keys that may belong to the mount; nil after the last.
    private func page(of mount: Mount, tenant: TenantName, after: KeyName?, at runtime: PlacementRuntime) -> [KeyEntry]?
    {
        let prefix = "\(runtime.name)/\(tenant)/\(MountPath.beginningOfKeys(in: mount.path))"
        let entries = runtime.view.keys(withPrefix: prefix, after: after, limit: Self.keysPerRead)
        return entries.isEmpty ? nil : entries
    }
}

extension TransitService: MountContents {
    package func isEmpty(_ mount: Mount, of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) -> Bool {
        var last: KeyName?
        while let page = page(of: mount, tenant: tenant, after: last, at: runtime) {
            let living = page.map(\.key).filter { !$0.isDestroyed }
            if living.contains(where: { TransitKeyName.name(of: $0, in: mount.path) != nil }) { return false }
            last = page.last?.key.name
        }
        return true
    }

    /// An empty mount has only deleted keys, which keep their waiting periods.
    package func destroyRest(
        of mount: Mount, tenant: TenantName, at runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) {}
}
