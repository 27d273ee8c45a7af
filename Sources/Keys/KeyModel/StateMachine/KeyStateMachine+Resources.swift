/// Writes, destroys, expires and rewraps resources of every kind. From feature level `resources` on.
extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ changes: [ResourceChange], now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        let batch = try ResourceBatch(changes, now: now, in: &table)
        try checkLabelsAreFree(in: changes, &table)
        if batch.addsIrreplaceableData { noteNewData(in: &table) }
        return .resources(generation: batch.write(to: &table))
    }

    /// Generations follow the date, so that they also do not repeat after a restore or a recovery has lost writes.
    static func nextResourceGeneration<Table: KeyTable>(now: Int64, in table: inout Table) -> UInt64 {
        let generation = max(table.resourceGeneration() &+ 1, UInt64(clamping: now) * 1000)
        table.setResourceGeneration(generation)
        return generation
    }

    /// The one place where a resource loses a data key or a stored body. It removes what only the old resource had.
    static func replace<Table: KeyTable>(
        _ old: Resource?, with new: Resource?, of kind: ResourceKind, in table: inout Table
    ) {
        if let new { table.put(new) }
        guard let old else { return }
        if new == nil {
            table.removeResource(old.id)
            closeRequests(afterDeleting: old, in: &table)
            noteEndOfSchedule(afterDeleting: old.id, in: &table)
        }
        if let body = old.storedBody, body != new?.storedBody {
            table.removeParts(of: old.id, body: body, count: body.partCount)
        }
        if old.dataKey != nil, old.dataKey != new?.dataKey { eraseDataKey(of: old.id, kind: kind, in: &table) }
    }

    /// Old files still contain the wrap, so every key above it is marked for replacement, as for a destroyed version.
    private static func eraseDataKey<Table: KeyTable>(of id: ResourceID, kind: ResourceKind, in table: inout Table) {
        if var tenant = id.tenant.flatMap({ table.tenant($0) }), !tenant.keys.allSatisfy(\.isOutgoing) {
            for place in tenant.keys.indices { tenant.keys[place].isOutgoing = true }
            table.put(tenant)
        }
        var record = table.lifecycle()
        guard !kind.has(.erasedWithNextEpoch), let epoch = table.epochStatus().current, record.outgoingEpoch < epoch
        else { return }
        record.outgoingEpoch = epoch
        table.setLifecycle(record)
    }

    // MARK: - Attachments of keys

    /// Writes all attachments or none. The creation of a key passes no approval, so no other kind may come with it.
    static func writeAttachments<Table: KeyTable>(of command: KeyCommand.CreateKey, now: Int64, in table: inout Table)
        throws(Refusal)
    {
        guard !command.attachments.isEmpty else { return }
        let changes = command.resourceChanges
        for id in changes.map(\.id) {
            let kind = try table.resourceCatalog.kind(id.kind, atLevel: table.featureLevel())
            guard kind.has(.attachedToKey) else { throw Refusal(.malformedResource, .name(kind.name), .name(id.path)) }
        }
        try checkLabelsAreFree(in: changes, &table)
        try ResourceBatch(changes, now: now, in: &table).write(to: &table)
    }

    /// Such a resource must not be written, because nothing would delete it any more.
    static func isAttachedToDestroyedKey<Table: KeyTable>(_ id: ResourceID, in table: inout Table) -> Bool {
        guard table.resourceCatalog.kind(id.kind)?.has(.attachedToKey) == true, let owner = id.attachment,
            let key = table.key(owner.key)
        else { return false }
        guard let number = owner.version else { return key.isDestroyed }
        return key.version(number)?.state ?? .destroyed == .destroyed
    }

    /// Removes what belongs to versions that have just been destroyed, and with the last one what belongs to the key.
    static func removeAttachments<Table: KeyTable>(of numbers: [KeyVersionNumber], in key: Key, _ table: inout Table) {
        guard table.featureLevel() >= FeatureLevel.resources else { return }
        var names = numbers.map { ResourceID.name(attachedTo: $0, of: key.id) }
        if key.isDestroyed { names.append(key.id.description) }
        for kind in table.resourceCatalog.kinds where kind.has(.attachedToKey) {
            for name in names {
                let id = ResourceID(kind: kind.number, tenant: key.tenant, name: name)
                replace(table.resource(id), with: nil, of: kind, in: &table)
            }
        }
    }

    // MARK: - Maintenance

    /// Deletes those of the resources that are due, and some abandoned uploads. A renewed resource is not due.
    static func expire<Table: KeyTable>(_ ids: [ResourceID], now: Int64, in table: inout Table) throws(Refusal) {
        try FeatureLevel.validate(FeatureLevel.resources, inForce: table.featureLevel())
        let elapsed = table.lifecycle().elapsed
        for id in ids.prefix(ResourceLimits.changesInEntry) {
            guard let kind = table.resourceCatalog.kind(id.kind), kind.has(.deletedAtExpiry),
                let resource = table.resource(id), resource.deadline?.isReached(now: now, elapsed: elapsed) == true
            else { continue }
            replace(resource, with: keptReceipt(resource, now: now, in: &table), of: kind, in: &table)
        }
        for upload in table.uploads().filter({ $0.isAbandoned(at: now) }).prefix(uploadsRemovedAtOnce) {
            table.remove(upload)
            table.removeParts(of: upload.id, body: upload.body, count: upload.partCount)
        }
    }

    /// The store reads each part that it removes, so one entry removes few.
    private static let uploadsRemovedAtOnce = 8

    /// The old wrap identifies the data key: a rewrap that a put has overtaken must not bring the former key back.
    static func rewrapDataKey<Table: KeyTable>(
        of id: ResourceID, from old: WrappedKeyMaterial, to new: WrappedKeyMaterial, in table: inout Table
    ) {
        guard var resource = table.resource(id), resource.dataKey == old, old.wrapping != new.wrapping,
            let tenant = id.tenant, (try? check(new, of: .aes256, tenant: tenant, in: &table)) != nil
        else { return }
        resource.dataKey = new
        table.put(resource)
    }

    // MARK: - Checks for other commands

    /// Throws if the placement has a resource of a kind with all of these traits.
    static func checkNoResources<Table: KeyTable>(
        with traits: ResourceKind.Traits, in placement: PlacementName, _ table: inout Table
    ) throws(Refusal) {
        for kind in table.resourceCatalog.kinds where kind.has(traits) && table.resourceCount(of: kind.number) > 0 {
            throw Refusal(.placementHasResources, .placement(placement), .name(kind.name))
        }
    }

    /// Throws if a resource has the name that a new key is to get, or if a subscription keeps it for its copy.
    static func checkNameIsFree<Table: KeyTable>(_ name: KeyName, in table: inout Table) throws(Refusal) {
        try checkNoResourceHas(name, in: &table)
        if subscription(name, in: &table)?.isRemoved == false {
            throw Refusal(.nameTakenByResource, .key(name), .name("subscription"))
        }
    }

    static func checkNoResourceHas<Table: KeyTable>(_ name: KeyName, in table: inout Table) throws(Refusal) {
        for kind in table.resourceCatalog.kinds where kind.has(.sharesKeyNames) {
            guard table.resource(ResourceID(kind: kind.number, tenant: name.tenant, name: name.key)) == nil else {
                throw Refusal(.nameTakenByResource, .key(name), .name(kind.name))
            }
        }
    }

    /// Throws if a key, or a resource of another kind, has the name that a resource is to get.
    static func checkNameIsFree<Table: KeyTable>(
        _ id: ResourceID, of kind: ResourceKind, in placement: PlacementName, _ table: inout Table
    ) throws(Refusal) {
        guard kind.has(.sharesKeyNames), table.resource(id) == nil, let tenant = id.tenant,
            let name = try? KeyName(placement: placement, tenant: tenant, validating: id.name)
        else { return }
        guard table.key(named: name) == nil else { throw Refusal(.keyExists, .key(name)) }
        try checkNameIsFree(name, in: &table)
    }
}
