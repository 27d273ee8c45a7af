/// What approvers read of resources. These lines are stored and signed: another wording needs a new feature level.
extension ApprovalGate {
    /// Nil unless the list puts a resource whose kind needs approval. Then the lines cover all changes of the list.
    func describe<Table: KeyTable>(_ changes: [ResourceChange], in table: inout Table) throws(Refusal) -> [String]? {
        let catalog = table.resourceCatalog
        let guarded = changes.first { change in
            guard case .put = change else { return false }
            return catalog.kind(change.id.kind)?.has(.needsApproval) == true
        }
        guard let guarded else { return nil }
        // Nobody is asked to approve what would be refused.
        let date = KeyStateMachine.date(of: command.header, clock: now, in: &table)
        _ = try ResourceBatch(changes, now: date, in: &table)
        let verifier = try verifier
        let others = changes.filter { $0 != guarded }
        return ([guarded] + others).flatMap { change -> [String] in
            let subject = "\(catalog.kind(change.id.kind)?.name ?? "") \(Self.quoted(change.id.name))"
            let owner = change.id.tenant.map { " of tenant \($0)" } ?? ""
            switch change {
            // Such a row counts only for a name that its partner's own lines show.
            case .put(let resource, _) where resource.id.kind == .partnerIndex: return []
            case .put(let resource, let expected):
                return ["\(expected == 0 ? "create" : "replace") \(subject)\(owner)"]
                    + Self.terms(of: resource, digest: verifier.digest) + resource.facts(digest: verifier.digest)
            case .delete: return ["delete \(subject)\(owner)"]
            case .require, .putPart: return []
            }
        }
    }

    /// The body in words, for the kinds whose bodies approvers must read.
    private static func terms(of resource: Resource, digest: ([UInt8]) -> [UInt8]) -> [String] {
        switch resource.id.kind {
        case .kmipBinding: KMIPBinding(body: resource.body)?.facts ?? []
        case .partner: Partner(body: resource.body)?.facts(digest: digest) ?? []
        default: []
        }
    }

    /// The line that tells approvers which resources the restore of a tenant brings back; none if there are no kinds.
    static func describeResources<Table: KeyTable>(of partial: PartialRestore, in table: inout Table) -> [String] {
        let level = table.featureLevel()
        let kinds = table.resourceCatalog.kinds.filter { $0.has(.restoredWithTenant) && $0.featureLevel <= level }
        guard partial.key == nil, !kinds.isEmpty else { return [] }
        return ["missing resources return, also deleted ones: \(kinds.map(\.name).joined(separator: ", "))"]
    }
}

extension ApprovalRequest {
    /// The name of the resource that the request would create; nil for any other request. A service whose names have a
    /// random part repeats that name, so that the repeated call finds its approval.
    package func nameOfCreatedResource(kind: String, tenant: TenantName) -> String? {
        let parts = summary.split(separator: "\"")
        guard parts.count == 3, parts[0] == "create \(kind) ", parts[2] == " of tenant \(tenant)" else { return nil }
        return String(parts[1])
    }
}
