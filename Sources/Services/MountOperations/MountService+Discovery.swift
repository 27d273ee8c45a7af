import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// What clients ask before they read. A caller is shown a mount if it has `manageMounts` or any right below the mount.
extension MountService {
    /// The mount that holds the path. Only a caller with `manageMounts` gets nil for an unknown mount. The others are
    /// refused in the same way whether the mount is unknown or hidden.
    package func describe(
        holding path: String, of tenant: TenantName, in placement: PlacementName, context: RequestContext
    ) async throws(KMSError) -> Mount? {
        try await core.serve(.useToken, in: context) { call in
            let runtime = try await enter(tenant, in: placement, call: &call)
            let found = try mount(holding: path, of: tenant, at: runtime)
            call.record.effect = .read(found.map { .mount(path: $0.path) } ?? .shown(.unknownMount))
            if let found, hasRight(below: found, of: tenant, at: runtime, in: context) {
                call.allow(by: "token")
                return found
            }
            // A hidden mount also waits for the quorum, so that the time of the answer does not reveal it.
            let target = AccessTarget(placement: placement, tenant: tenant)
            let isManager = core.permits(.manageMounts, on: target, at: runtime, in: context)
            if found == nil || !isManager { call.retryAfterQuorumRead(of: placement) }
            try core.authorize(target, as: .manageMounts, call: &call)
            guard found != nil || call.context.confirmation == .confirmed else {
                throw KMSError(.noLeader, "this node does not know the mount, and cannot reach a quorum")
            }
            return found
        }
    }

    /// The mounts that the caller is shown.
    package func visibleMounts(of tenant: TenantName, in placement: PlacementName, context: RequestContext)
        async throws(KMSError) -> [Mount]
    {
        try await core.serve(.useToken, in: context) { call in
            let runtime = try await enter(tenant, in: placement, call: &call)
            call.allow(by: "token")
            call.record.effect = .read(.listed(.visibleMounts))
            return try mounts(of: tenant, at: runtime).filter { isShown($0, of: tenant, at: runtime, in: context) }
        }
    }

    /// Runs a call in which callers ask about their own rights, which `body` finds with `NodeCore.permits`.
    package func describeRights<Value>(
        of tenant: TenantName, in placement: PlacementName, context: RequestContext,
        _ body: (PlacementRuntime) throws -> Value
    ) async throws(KMSError) -> Value {
        try await core.serve(.useToken, in: context) { call in
            let runtime = try await enter(tenant, in: placement, call: &call)
            call.allow(by: "token")
            call.record.effect = .read(.shown(.capabilities))
            return try body(runtime)
        }
    }

    private func enter(_ tenant: TenantName, in placement: PlacementName, call: inout Call) async throws(KMSError)
        -> PlacementRuntime
    {
        let runtime = try await core.enter(.tenant(placement, tenant), call: &call)
        try core.requireOpen(in: runtime.view.rules.stage, call: &call)
        try core.requireJurisdiction(in: placement, call: &call)
        try core.requireWithinMaximumStaleness(runtime, now: monotonicNow())
        return runtime
    }
}
