/// Brings resources back from a backup.
extension KeyStateMachine {
    /// A backup with a higher generation was made by no program, and would let the counter overflow.
    static let highestRestoredGeneration: UInt64 = 1 << 62

    /// Stores a part of a whole restore. The resource follows its parts.
    static func restore<Table: KeyTable>(_ part: ResourcePart, in table: inout Table) throws(Refusal) {
        let now = min(table.clock(), Milliseconds.latest)
        try ResourceBatch([.putPart(part)], now: now, in: &table).write(to: &table)
    }

    /// Stores a resource of a whole restore as the backup has it. Its generation stays, so that a redo can compare it.
    static func restore<Table: KeyTable>(
        _ resource: Resource, in placement: PlacementName, _ table: inout Table
    ) throws(Refusal) {
        let id = resource.id
        let kind = try table.resourceCatalog.kind(id.kind, atLevel: table.featureLevel())
        guard table.resource(id) == nil else { return }
        let put = ResourceChange.put(resource, expectedGeneration: 0)
        try ResourceChange.validate([put], kinds: table.resourceCatalog, atLevel: table.featureLevel())
        try checkNameIsFree(id, of: kind, in: placement, &table)
        let tenant = id.tenant.flatMap { table.tenant($0) }
        let hasTenantKey = resource.tenantKey.map { tenant?.key($0) != nil } ?? true
        let upload = resource.storedBody.flatMap { body in table.uploads().first { $0.isOf(id, body: body) } }
        let hasAllParts = upload?.partCount == resource.storedBody?.partCount
        guard hasTenantKey, hasAllParts, (1...highestRestoredGeneration).contains(resource.generation) else {
            throw Refusal(.restoredResourceInvalid, .name(kind.name), .name(id.path))
        }
        if let upload { table.remove(upload) }
        let restored = restoredSubscription(resource, in: &table)
        table.put(restoredReceipt(restored, under: table.epochStatus().current))
        if resource.generation > table.resourceGeneration() { table.setResourceGeneration(resource.generation) }
    }

    /// Adds missing resources in the restore of a tenant. Nothing that is there is changed or removed.
    static func add<Table: KeyTable>(
        _ changes: [ResourceChange], of backup: String, by principal: String, index: UInt64, now: Int64,
        in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        guard let permission = try placement(of: &table).partialRestore,
            permission.isInForce(for: backup, by: principal, at: now)
        else { throw Refusal(.partialRestoreNotBegun) }
        return try addMissing(changes, index: index, now: now, in: &table) { permission.covers($0.id, of: $1) }
    }

    /// The part that the restore of a tenant and a merge have in common.
    static func addMissing<Table: KeyTable>(
        _ changes: [ResourceChange], index: UInt64, now: Int64, in table: inout Table,
        isCovered: (ResourceChange, ResourceKind) -> Bool
    ) throws(Refusal) -> CommandOutcome {
        for change in changes {
            let kind = try table.resourceCatalog.kind(change.id.kind, atLevel: table.featureLevel())
            guard isCovered(change, kind), change.onlyAdds || change.onlyRenews(in: &table) else {
                throw Refusal(.restoredResourceInvalid, .name(kind.name), .name(change.id.path))
            }
        }
        // The restore of a tenant goes on when one of its keys or secrets stays destroyed.
        var obsolete: [ResourceID] = []
        for case .put(let resource, _) in changes {
            let isObsolete =
                resource.isObsoletePartOfSecret { table.resource($0) }
                || resource.isReceiptOfLiveSecret { table.resource($0) }
                || resource.isLiftedRevocation { table.resource($0) }
            if isObsolete { obsolete.append(resource.id) }
        }
        let kept = changes.filter { !obsolete.contains($0.id) && !isAttachedToDestroyedKey($0.id, in: &table) }
        if kept.isEmpty, !changes.isEmpty { return .resources(generation: 0) }
        let lifecycle = table.lifecycle()
        let epoch = table.epochStatus().current
        let added = kept.map { change in
            guard case .put(let resource, let expected) = change else { return change }
            let fitting = withoutTakenLabel(restoredReceipt(resource, under: epoch), in: &table)
            let put = ResourceChange.put(fitting, expectedGeneration: expected)
            return withOwnCountedTime(put, now: now, in: lifecycle)
        }
        let generation = try ResourceBatch(added, now: now, in: &table).write(to: &table)
        let ids = added.map(\.id)
        try redoPendingSteps(index: index, now: now, in: &table) { $0.resourceID.map(ids.contains) ?? false }
        return .resources(generation: generation)
    }
}

extension ResourceChange {
    /// Whether it puts what is there. That changes only the generation, so that concurrent writers read again.
    fileprivate func onlyRenews<Table: KeyTable>(in table: inout Table) -> Bool {
        guard case .put(var resource, _) = self, let present = table.resource(id) else { return false }
        resource.generation = present.generation
        return resource == present
    }

    fileprivate var onlyAdds: Bool {
        switch self {
        case .put(_, let expected): expected == 0
        case .putPart, .require: true
        case .delete: false
        }
    }
}
