import Audit
package import KeyModel
package import ServiceCore

/// A removal first closes the mount. Every write requires the open mount in its own log entry, so a closed mount that
/// is empty stays empty. A removal that is interrupted leaves the mount closed, and the next one continues it.
extension MountService {
    /// Removes a mount that has no key and no readable version, and destroys the rest. An unknown mount is no error.
    package func remove(
        _ text: String, of tenant: TenantName, in placement: PlacementName, idempotencyKey: [UInt8],
        contents: (Mount.Engine) -> any MountContents, context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.manageMounts, in: context) { call in
            let runtime = try await core.admit(to: .tenant(placement, tenant), reading: .quorum, call: &call)
            let path = try MountPath(parsing: text).text
            // The list decides, so that the call never succeeds for a mount that stays in it.
            guard var found = try mounts(of: tenant, at: runtime).first(where: { $0.path == path }) else {
                call.record.effect = .resource(.noMountToRemove(path: path))
                return runtime.appliedToken
            }
            try requireRemovable(found, of: tenant, at: runtime, call: &call)
            let request = "remove mount\0\(tenant)\0\(path)"
            if try await wasRemoved(found, by: request, idempotencyKey: idempotencyKey, at: runtime, in: context) {
                call.record.effect = .call(.retry)
                return runtime.appliedToken
            }
            let contents = contents(found.engine)
            if !found.isClosed, try contents.isEmpty(found, of: tenant, at: runtime) {
                found = try await setClosed(true, on: found, of: tenant, at: runtime, call: &call)
            }
            guard found.isClosed, try contents.isEmpty(found, of: tenant, at: runtime) else {
                if found.isClosed { _ = try await setClosed(false, on: found, of: tenant, at: runtime, call: &call) }
                throw Self.notEmpty(found)
            }
            try await contents.destroyRest(of: found, tenant: tenant, at: runtime, in: context)
            // Lists of writes are in the order of time, and the removal follows the destructions.
            call.record.time = core.wallClock() * 1_000_000
            let table = ResourceTable(of: runtime, at: core)
            return try await table.write(request: request, idempotencyKey: idempotencyKey, call: &call) {
                transaction, _ in
                try requireRemoval(of: found, tenant: tenant, in: &transaction)
                try transaction.delete(MountRow.self, tenant: tenant, name: path)
                transaction.summary = .named(.mountRemoved, path)
            }.token
        }
    }

    /// Makes the transaction fail unless the mount is still as its removal has seen it. Otherwise a slow removal could
    /// destroy what a later mount of that name holds.
    package func requireRemoval(of mount: Mount, tenant: TenantName, in transaction: inout ResourceTransaction)
        throws(KMSError)
    {
        let current = try transaction.read(MountRow.self, tenant: tenant, name: mount.path)
        guard let current, current.generation == mount.stored?.generation else {
            throw KMSError(.stale, "another call has changed or removed the mount \(mount.path)/ meanwhile: retry")
        }
    }

    /// Whether an earlier attempt has succeeded. The mount is then a later one of the same name, and must stay open.
    private func wasRemoved(
        _ mount: Mount, by request: String, idempotencyKey: [UInt8], at runtime: PlacementRuntime,
        in context: RequestContext
    ) async throws(KMSError) -> Bool {
        guard !idempotencyKey.isEmpty, let id = mount.stored?.id else { return false }
        let idempotency = try core.proposer.idempotency(idempotencyKey, request: request)
        let table = ResourceTable(of: runtime, at: core)
        guard let outcome = await table.earlierOutcome(of: idempotency, about: id, in: context) else {
            throw KMSError(.noLeader, "no quorum has confirmed that this removal is a new one: retry")
        }
        // Without an earlier attempt, the question itself is refused as a conflict.
        if let refusal = outcome.refusal, refusal.code != .generationConflict { throw refusal }
        return outcome.refusal == nil
    }

    private func requireRemovable(_ mount: Mount, of tenant: TenantName, at runtime: PlacementRuntime, call: inout Call)
        throws(KMSError)
    {
        guard !mount.isBuiltIn else {
            throw KMSError(.invalidRequest, "every tenant has the mount \(mount.path)/, so it cannot be removed")
        }
        let folder = AccessTarget(placement: runtime.name, tenant: tenant, secret: mount.path + "/")
        guard mount.engine == .secrets, core.forbids(.destroySecret, on: folder, at: runtime, in: call.context) else {
            return
        }
        // The removal destroys deleted versions, so it must not be a way around that forbid.
        try core.authorize(folder, as: .destroySecret, call: &call)
    }

    private func setClosed(
        _ isClosed: Bool, on mount: Mount, of tenant: TenantName, at runtime: PlacementRuntime, call: inout Call
    ) async throws -> Mount {
        var changed = mount
        changed.isClosed = isClosed
        let row = MountRow(changed)
        let table = ResourceTable(of: runtime, at: core)
        let written = try await table.write(request: "close mount", idempotencyKey: [], call: &call) { transaction, _ in
            try requireRemoval(of: mount, tenant: tenant, in: &transaction)
            try transaction.put(row, tenant: tenant, name: mount.path)
            transaction.summary = .named(isClosed ? .mountClosed : .mountReopened, mount.path)
        }
        changed.stored?.generation = written.value
        return changed
    }

    private static func notEmpty(_ mount: Mount) -> KMSError {
        let held =
            switch mount.engine {
            case .secrets: "secrets that can be read: delete"
            case .transit: "keys: delete"
            case .database: "leases: revoke"
            }
        return KMSError(.invalidRequest, "the mount \(mount.path)/ still has \(held) them first")
    }
}
