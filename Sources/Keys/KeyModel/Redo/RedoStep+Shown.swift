/// The rows that tell whether a step is still in force.
package protocol FinalKeyRows: RedoRows {
    mutating func tenant(_ name: TenantName) -> Tenant?
    mutating func grants(on key: KeyID) -> [Grant]
}

extension RedoStep {
    /// Whether later rows of the step's own history show it. They do not if its command was refused, or was undone.
    package func isShown(in rows: inout some FinalKeyRows) -> Bool {
        let key = change.key.flatMap { rows.key($0) }
        switch change {
        case .disableKey: return key?.isEnabled == false
        case .changeVersion(_, let number, let kind, _):
            // A cancellation is the only way back.
            let versions = key?.versions.filter { $0.number == number ?? $0.number } ?? []
            return versions.contains { kind != .scheduledForDestruction || $0.state.isEnding }
        case .revokeGrant(let id, _): return !rows.grants(on: id).contains(where: change.revokes)
        case .recordExport(_, let number, let export):
            guard let history = key?.version(number)?.exports else { return false }
            return history.listed.contains(export)
                || history.unlistedCount > 0 && history.lastExportAt >= export.exportedAt
        case .deleteResource(let id, _):
            guard let resource = rows.resource(id), change.deletes(resource) else { return true }
            return Subscription(stored: resource)?.isRemoved == true
        case .destroySecret(let id, let secret, let numbers, _):
            guard let present = rows.resource(id).flatMap({ Secret(body: $0.body) }), present.id == secret else {
                return true
            }
            return numbers.map { set in present.versions.allSatisfy { $0.isDestroyed || !set.contains($0.number) } }
                ?? false
        case .revokeName(let name, _): return rows.resource(Revocation.id(of: name)) != nil
        case .limitCaching(_, let policy): return key.map { $0.caching.policy == policy } ?? false
        case .limitTenantCaching(let name, let policy): return rows.tenant(name)?.caching.policy ?? .off == policy
        }
    }
}
