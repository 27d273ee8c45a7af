import Audit
package import KeyModel
import KeyReplication
package import MountOperations
package import ServiceCore

/// Deletes, undeletes and destroys. A version or a secret that does not exist is no error.
extension SecretService {
    /// The most bytes of version numbers in one destruction, so that its audit record and a redo have them all.
    private static let versionTextBytes = 88

    /// Hides versions until they are undeleted. Nil stands for the current version.
    package func delete(
        _ versions: [UInt64]?, of name: SecretName, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await changeDeletion(of: name, idempotencyKey: idempotencyKey, in: context) {
            let numbers = try versions.map(Self.set(of:))
            return (.delete(numbers), .secret(.deleted(numbers)))
        }
    }

    /// Makes deleted versions readable again. Destroyed ones stay as they are.
    package func undelete(
        _ versions: [UInt64], of name: SecretName, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await changeDeletion(of: name, idempotencyKey: idempotencyKey, in: context) {
            let numbers = try Self.set(of: versions)
            return (.undelete(numbers), .secret(.undeleted(numbers)))
        }
    }

    private func changeDeletion(
        of name: SecretName, idempotencyKey: [UInt8], in context: RequestContext,
        _ describe: () throws -> (change: SecretCommand.Change, effect: AuditEffect)
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.deleteSecret, in: context) { call in
            let runtime = try await admit(to: name, exposing: .metadata, call: &call)
            let (change, effect) = try describe()
            call.record.effect = effect
            var writer = try SecretWriter(
                for: name, request: effect.text, idempotencyKey: idempotencyKey, at: runtime, of: self, in: context)
            return try await writer.propose(call: &call) { _, _ in change }.token
        }
    }

    /// Destroys versions for good, and leaves a receipt. Many scattered numbers take several calls with a record each.
    package func destroy(
        _ versions: [UInt64], of name: SecretName, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        let sets = try Self.set(of: versions).split(textBytes: Self.versionTextBytes)
        var token = try await destroy(set: sets[0], of: name, idempotencyKey: idempotencyKey, in: context)
        for set in sets.dropFirst() {
            let key = idempotencyKey.isEmpty ? [] : try sha256(of: idempotencyKey + Array(set.text.utf8))
            token = try await destroy(set: set, of: name, idempotencyKey: key, in: context)
        }
        return token
    }

    /// Destroys all versions and the settings in one entry, and leaves a receipt. The next write is version 1.
    package func remove(_ name: SecretName, idempotencyKey: [UInt8], in context: RequestContext) async throws(KMSError)
        -> ConsistencyToken
    {
        try await destroy(set: nil, of: name, idempotencyKey: idempotencyKey, in: context)
    }

    private func destroy(
        set versions: VersionSet?, of name: SecretName, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.destroySecret, in: context) { call in
            let runtime = try await admit(to: name, exposing: .metadata, call: &call)
            var writer = try SecretWriter(
                for: name, request: "destroy \(versions?.text ?? "all")", idempotencyKey: idempotencyKey, at: runtime,
                of: self, in: context)
            return try await writer.destroy(versions, call: &call)
        }
    }

    private static func set(of versions: [UInt64]) throws(KMSError) -> VersionSet {
        guard !versions.isEmpty else { throw KMSError(.invalidRequest, "no version number provided") }
        guard versions.count <= SecretLimits.versions else {
            throw KMSError(.invalidRequest, "a call names at most \(SecretLimits.versions) versions")
        }
        return VersionSet(versions)
    }
}

extension SecretWriter {
    /// Nil removes the whole secret. A redo repeats the destruction from the effect of its record.
    fileprivate mutating func destroy(_ versions: VersionSet?, call: inout Call) async throws -> ConsistencyToken {
        try await propose(call: &call) { writer, call in
            let id = writer.name.resourceID
            if writer.runtime.view.resource(id) == nil {
                try await writer.service.confirmAbsence(at: writer.runtime, in: writer.context)
            }
            guard let secret = try writer.runtime.view.secret(writer.name)?.value else {
                call.record.effect = .secret(.absent)
                return nil
            }
            let period = secret.writingPeriod(of: versions, now: writer.service.core.wallClock())
            call.record.effect = .secret(.destroyed(id, secret.id, versions, writtenIn: period))
            return .destroy(secret.id, versions)
        }.token
    }
}

extension SecretService: MountContents {
    /// The secrets that are removed at a time, which share the syncs of the log.
    private static let removedAtOnce = 64

    package func isEmpty(_ mount: Mount, of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) -> Bool {
        let now = core.wallClock()
        var isEmpty = true
        try runtime.view.walk(.named(.secret, tenant: tenant, prefix: mount.path + "/")) { resource throws(KMSError) in
            let versions = try StoredResource<Secret>(resource).value.versions
            isEmpty = !versions.contains { $0.isReadable(at: now) }
            return isEmpty
        }
        return isEmpty
    }

    package func destroyRest(
        of mount: Mount, tenant: TenantName, at runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) {
        let query = ResourceQuery.named(.secret, tenant: tenant, prefix: mount.path + "/")
        while case let secrets = runtime.view.resources(query, limit: Self.removedAtOnce), !secrets.isEmpty {
            let firstFailure = await withTaskGroup(of: KMSError?.self) { group in
                for path in secrets.map(\.id.name) {
                    group.addTask { await failure(removing: path, of: tenant, with: mount, at: runtime, in: context) }
                }
                return await group.reduce(nil) { (first: KMSError?, next) in first ?? next }
            }
            if let firstFailure { throw firstFailure }
        }
        let table = ResourceTable(of: runtime, at: core)
        guard try table.read(SecretSettings.self, tenant: tenant, name: mount.path) != nil else { return }
        try await core.serveOwnStep(.configureSecret, at: runtime, rule: Self.removalRule, in: context) { call in
            call.record.tenant = tenant.rawValue
            try await table.write(request: "remove defaults", idempotencyKey: [], call: &call) { transaction, _ in
                try mounts.requireRemoval(of: mount, tenant: tenant, in: &transaction)
                try transaction.delete(SecretSettings.self, tenant: tenant, name: mount.path)
                transaction.summary = .event(.mountDefaultsRemoved)
            }
        }
    }

    private static let removalRule = "mount removal"

    private func failure(
        removing path: String, of tenant: TenantName, with mount: Mount, at runtime: PlacementRuntime,
        in context: RequestContext
    ) async -> KMSError? {
        do throws(KMSError) {
            try await core.serveOwnStep(.destroySecret, at: runtime, rule: Self.removalRule, in: context) { call in
                let name = try SecretName(placement: runtime.name, tenant: tenant, path: path)
                call.record.describe(name.target)
                var writer = try SecretWriter(
                    for: name, request: "destroy all", idempotencyKey: [], at: runtime, of: self, in: context)
                writer.removedMount = mount
                _ = try await writer.destroy(nil, call: &call)
            }
            return nil
        } catch {
            return error
        }
    }
}
