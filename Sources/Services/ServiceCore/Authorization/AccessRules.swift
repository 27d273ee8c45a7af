import Audit
import KeyModel
import KeyReplication

/// What calls share that may be about a placement, a tenant or a key.
extension KeyService {
    /// What nodes refuse, as this node has it.
    var revocations: [Revocation] { directory.state.cluster?.revocations ?? [] }

    /// What the caller is shown of the placement by an action whose answers are filtered.
    func visibility(_ action: Action, at runtime: PlacementRuntime, in context: RequestContext) -> Visibility {
        Visibility(
            of: runtime.name, to: context.principal, for: action, by: runtime.view.policies,
            isOperator: isOperator(context.principal, may: action))
    }

    /// The role by which the principal may do this without a policy, and whatever policies forbid.
    func role(of principal: String, for action: Action, at runtime: PlacementRuntime) -> String? {
        let view = runtime.view
        switch action {
        case .approve, .listApprovals:
            return view.approvers.members.contains { $0.principal == principal } ? "approver" : nil
        case .describeBackups:
            // A former custodian counts as long as a share is on record.
            let isCustodian =
                view.backupSettings.custodians.contains { $0.principal == principal }
                || view.escrows.contains { $0.shares.contains { $0.custodian == principal } }
            return isCustodian ? "custodian" : nil
        default: return nil
        }
    }
}

extension KeyView {
    /// A key with the tags that it has now; none if it does not exist.
    func target(_ name: KeyName) -> AccessTarget { AccessTarget(name, tags: key(named: name)?.key.tags ?? []) }
}

extension AuditRecord {
    /// Notes the tenant and the key that a call is about, if it names them.
    mutating func describe(_ target: AccessTarget) {
        tenant = target.tenant?.rawValue ?? ""
        keyName = target.key ?? ""
    }
}
