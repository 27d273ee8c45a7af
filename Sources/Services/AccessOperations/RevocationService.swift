import Audit
package import KeyModel
import KeyReplication
package import ServiceCore
import Topology

/// Revokes names in one placement, so that they reach neither the directory nor the nodes of other jurisdictions.
/// Changes require `putPolicy` for the whole placement, because a revocation forbids everything to any principal.
package struct RevocationService: Sendable {
    private static let pageSize = 256

    private let core: NodeCore
    private let trustDomain: String

    package init(core: NodeCore, trustDomain: String) {
        self.core = core
        self.trustDomain = trustDomain
    }

    /// Makes the placement refuse a SPIFFE ID. Returns whether it is new on the list, and whom it narrowly misses.
    package func revoke(
        _ name: String, reason: String, in placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> (change: Written<Bool>, warnings: [String]) {
        try await core.serve(.putPolicy, in: context) { call in
            let runtime = try await admit(name, reason: reason, to: placement, call: &call)
            try checkRevocable(name, in: context)
            if !reason.isEmpty { call.record.details = [AuditDetail("reason", text: reason)] }
            let written = try await ResourceTable(of: runtime, at: core).write(
                request: "revoke\0\(name)\0\(reason)", idempotencyKey: idempotencyKey, call: &call
            ) { transaction, _ in
                let edit = try RevocationEdit(
                    revoking: name, reason: reason, now: core.wallClock(),
                    count: runtime.view.resourceCount(of: .revokedName), read: { transaction.resource($0) })
                for write in edit.writes { transaction.set(write.id, toBody: write.body) }
                transaction.summary = .named(edit.writes.isEmpty ? .nameRevokedBefore : .nameRevoked, name)
            }
            let warnings = PolicyService(core: core).warnings(aboutRevoking: name, at: runtime)
            return (Written(written.value != 0, token: written.token), warnings)
        }
    }

    /// Takes a SPIFFE ID off the placement's list. Returns whether it was there.
    package func unrevoke(_ name: String, in placement: String, idempotencyKey: [UInt8], in context: RequestContext)
        async throws(KMSError) -> Written<Bool>
    {
        try await core.serve(.putPolicy, in: context) { call in
            let runtime = try await admit(name, to: placement, call: &call)
            let written = try await ResourceTable(of: runtime, at: core).write(
                request: "unrevoke\0\(name)", idempotencyKey: idempotencyKey, call: &call
            ) { transaction, _ in
                let edit = RevocationEdit(
                    lifting: name, now: core.wallClock(), lifts: runtime.view.resources(.all(.liftedName), limit: .max),
                    read: { transaction.resource($0) })
                for write in edit.writes { transaction.set(write.id, toBody: write.body) }
                transaction.summary = .named(edit.writes.isEmpty ? .nameNotRevoked : .nameUnrevoked, name)
            }
            return Written(written.value != 0, token: written.token)
        }
    }

    /// One page of the list, by name.
    package func list(in placement: String, after token: String, in context: RequestContext)
        async throws(KMSError) -> (entries: [Revocation], next: String?)
    {
        try await core.serve(.getPolicy, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            call.record.effect = .read(.listed(.revokedNames))
            guard token.isEmpty || Revocation.isName(token) else {
                throw KMSError(.invalidRequest, "the page token is malformed")
            }
            let rest = runtime.view.revocations.drop { !token.utf8.lexicographicallyPrecedes($0.subject.utf8) }
            let page = Array(rest.prefix(Self.pageSize))
            return (page, rest.count > page.count ? page.last?.subject : nil)
        }
    }

    private func admit(_ name: String, reason: String = "", to placement: String, call: inout Call)
        async throws(KMSError) -> PlacementRuntime
    {
        let runtime = try await core.admitToPlacement(placement, call: &call)
        try Revocation.check(subject: name, reason: reason)
        try await core.requireFeatureLevel(FeatureLevel.revokedNames, at: runtime, in: call.context)
        // Whoever reads the tenant's audit records then finds the revocations of its users.
        if let user = TenantPrincipal(uri: name, trustDomain: trustDomain) { call.record.tenant = user.tenant.rawValue }
        return runtime
    }

    private func checkRevocable(_ name: String, in context: RequestContext) throws(KMSError) {
        guard name != context.principal else {
            throw KMSError(
                reason: .wouldLockOut, "this would lock you out; revoke it with another operator certificate")
        }
        // Nodes replicate a placement without calling it, so whoever revoked one here would feel safe in error.
        if let identity = try? SPIFFEID(name), identity.trustDomain == trustDomain, identity.nodeName != nil {
            throw KMSError(
                .invalidRequest, "a placement cannot refuse a node of its federation: revoke it for all nodes")
        }
        // A revocation waits for no approval, so it must not let others take the placement from its operators.
        guard !core.access.isOperator(name) || core.access.isOperator(in: context) else {
            throw KMSError(.permissionDenied, "\(name) is an operator, whom only another operator can revoke")
        }
    }
}
