import Audit
import KeyModel
import KeyReplication

/// Keeps the names that a placement has revoked out of it, and the names of tenants inside their placements.
extension NodeCore {
    /// Refuses a caller whose name the entered placement has revoked. No handshake can do that, because a connection
    /// serves all placements of its node.
    func requireNotRevoked(call: inout Call) throws(KMSError) {
        guard let runtime = call.placement, runtime.view.revocation(of: call.context.principal) != nil else { return }
        call.record.decision = .deny
        call.record.rules = ["revoked"]
        throw KMSError(.permissionDenied, "\(call.context.principal) is revoked in placement \(runtime.name)")
    }

    /// Takes the tenant out of the principal of a call that has achieved nothing, unless the record belongs to a
    /// placement that may have that name. A certificate reaches any node, also one in another jurisdiction.
    func hideTenant(ofRefused call: inout Call) {
        guard !call.isAllowed, PrincipalPattern.namesTenant(call.record.principal) else { return }
        let runtime = call.placement ?? (try? PlacementName(call.record.placement)).flatMap { placements[$0] }
        if let runtime, !isStranger(call, to: runtime.view) { return }
        call.record.principal = PrincipalPattern.withoutTenant(call.record.principal)
    }

    /// Commands and the console ask every placement about itself. A call for a tenant or a key is aimed at this one.
    private func isStranger(_ call: Call, to view: KeyView) -> Bool {
        let context = call.context
        guard call.record.tenant.isEmpty, call.record.keyID.isEmpty, context.authentication.placement == nil,
            context.foreignCaller == nil, view.revocation(of: context.principal) == nil
        else { return false }
        let name = PrincipalPattern.tenant(in: context.principal)
        if let tenant = name.flatMap({ try? TenantName($0) }), view.tenant(tenant) != nil { return false }
        // A wildcard in the tenant's place names nobody, so the placement does not have the name yet.
        return !view.policies.policies.lazy.flatMap(\.statements).contains { statement in
            statement.principals.contains {
                $0.matches(context.principal) && PrincipalPattern.tenant(in: $0.text) == name
            }
        }
    }
}
