import Cluster
package import KeyModel
import KeyReplication

/// Gives tenants their first key, under which all their material is wrapped.
package struct TenantKeys: Sendable {
    let core: NodeCore

    /// Runs a write that wraps material under the tenant's newest key. Runs it again if a turnover has replaced that
    /// key before the entry was applied.
    package func withCurrentKey<Value>(
        of tenant: TenantName, at runtime: PlacementRuntime, in context: RequestContext,
        _ write: (TenantKeyNumber) async throws(KMSError) -> Value
    ) async throws(KMSError) -> Value {
        while true {
            let tenantKey = try await ensure(tenant, at: runtime, in: context)
            do throws(KMSError) {
                return try await write(tenantKey)
            } catch {
                let wasReplaced = error.code == .stale && runtime.view.tenant(tenant)?.current?.number != tenantKey
                guard wasReplaced else { throw error }
            }
        }
    }

    /// The number of the tenant's newest key. Makes the first one for a tenant that has none.
    package func ensure(
        _ name: TenantName, at runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) -> TenantKeyNumber {
        if let current = runtime.view.tenant(name)?.current { return current.number }
        let first = try firstKey(of: name, at: runtime, in: context)
        do throws(KMSError) {
            try await core.proposer.propose(first.command, at: runtime, deadline: context.deadline)
        } catch {
            if error.code == .generationConflict, runtime.view.epochStatus.current != first.epoch {
                return try await ensure(name, at: runtime, in: context)
            }
            // Another call made it first; its entry is applied here, or ours would not have been refused.
            guard error.code == .alreadyExists else { throw error }
        }
        guard let made = runtime.view.tenant(name)?.current else {
            throw KMSError(.internalError, "the tenant has no key")
        }
        return made.number
    }

    /// As above, with one wait for all first keys.
    package func ensure(
        all names: Set<TenantName>, at runtime: PlacementRuntime, in context: RequestContext
    ) async -> [TenantName: Result<TenantKeyNumber, KMSError>] {
        // What fails here is tried again below, which names the cause.
        let payloads = names.filter { runtime.view.tenant($0)?.current == nil }.compactMap {
            try? KeyCommandCodec.encode(firstKey(of: $0, at: runtime, in: context).command)
        }
        _ = await core.cluster.submit(all: payloads, to: runtime.group, deadline: context.deadline)
        var numbers: [TenantName: Result<TenantKeyNumber, KMSError>] = [:]
        for name in names {
            do throws(KMSError) {
                numbers[name] = .success(try await ensure(name, at: runtime, in: context))
            } catch {
                numbers[name] = .failure(error)
            }
        }
        return numbers
    }

    /// The command that gives a tenant its first key, and the epoch under which that is wrapped.
    @inline(never)
    private func firstKey(
        of name: TenantName, at runtime: PlacementRuntime, in context: RequestContext
    ) throws(KMSError) -> (command: KeyCommand, epoch: EpochNumber) {
        guard let epoch = runtime.view.epochStatus.current else {
            throw KMSError(.sealed, "placement \(runtime.name) has no active epoch key yet")
        }
        let wrapped = try KeyWrapper(core.materials, at: runtime).makeTenantKey(.first, of: name, under: epoch)
        let body = KeyCommand.PutTenantKey(tenant: name, number: .first, wrapped: wrapped)
        let header = CommandHeader(
            proposedAt: core.wallClock(), principal: context.principal,
            idempotency: try core.proposer.idempotency([], request: "tenant\0\(name)"))
        return (KeyCommand(.putTenantKey(body), header: header), epoch)
    }
}
