package import KeyModel
import KeyReplication
package import ServiceCore

/// A binding, with what follows from it now.
package struct BindingStatus: Sendable {
    package let binding: StoredBinding
    /// The SPIFFE id that policies name.
    package let principal: String
    /// Why the caller is refused although it is bound.
    package let problem: String?
}

/// What a KMIP port needs to know of a caller. Nothing here waits or leaves a record.
extension BindingService {
    /// The binding of a key's fingerprint or of a SPIFFE id, as this replica has it.
    package func binding(of subject: String, at runtime: PlacementRuntime) throws(KMSError) -> StoredBinding? {
        let table = ResourceTable(of: runtime, at: core)
        guard let name = try table.read(CallerRow.self, tenant: nil, name: subject)?.value.binding,
            let stored = try table.read(KMIPBinding.self, tenant: nil, name: name), stored.value.subject == subject
        else { return nil }
        return StoredBinding(stored)
    }

    /// The principals of the tenant's releasable bindings. No other can get the material of its keys.
    package func receivers(in tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) -> [String] {
        let all = try ResourceTable(of: runtime, at: core).listAll(KMIPBinding.self, limit: KMIPBinding.maximumCount)
        return all.map(StoredBinding.init).filter { $0.value.tenant == tenant && $0.value.isReleasable }
            .map { $0.value.principal(named: $0.name, in: runtime.name, trustDomain: trustDomain) }
    }

    /// Whether a binding that was read earlier has been neither removed nor replaced.
    package func isCurrent(_ binding: StoredBinding, at runtime: PlacementRuntime) -> Bool {
        runtime.view.resource(binding.resource.id)?.generation == binding.resource.generation
            && runtime.view.resource(ResourceID(kind: .kmipCaller, tenant: nil, name: binding.value.subject)) != nil
    }

    /// Judges a binding by the revocations, the operators and the placement's rule of this moment.
    package func status(of binding: StoredBinding, at runtime: PlacementRuntime) -> BindingStatus {
        BindingStatus(
            binding: binding,
            principal: binding.value.principal(named: binding.name, in: runtime.name, trustDomain: trustDomain),
            problem: problem(of: binding.value, named: binding.name, at: runtime))
    }

    func problem(of binding: KMIPBinding, named name: String, at runtime: PlacementRuntime) -> String? {
        let principal = binding.principal(named: name, in: runtime.name, trustDomain: trustDomain)
        if let revoked = [binding.subject, principal].first(where: { core.access.isRevoked($0, at: runtime) }) {
            return "\(revoked) is revoked"
        }
        // An operator needs the word of an authority, and a pin is only that of somebody with `putPolicy`.
        if binding.isPinned, core.access.isOperator(principal) {
            return "\(principal) is an operator, which a pinned key cannot be"
        }
        guard let rule = runtime.view.placement?.placement,
            let outside = binding.jurisdictions(outside: rule).first
        else { return nil }
        return "placement \(runtime.name) serves no plaintext in \(outside): its servePlaintextAt has only "
            + rule.servePlaintextAt.joined(separator: ", ")
    }
}
