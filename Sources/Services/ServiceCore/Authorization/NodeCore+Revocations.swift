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
    /// placement that this node holds. A certificate reaches any node, also one in another jurisdiction.
    func hideTenant(ofRefused call: inout Call) {
        guard call.placement == nil, !call.isAllowed else { return }
        let isHeld = (try? PlacementName(call.record.placement)).flatMap { placements[$0] } != nil
        if !isHeld { call.record.principal = PrincipalPattern.withoutTenant(call.record.principal) }
    }
}
