/// Applies the commands of secrets, and keeps their receipts. From feature level `resources` on.
extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ command: SecretCommand, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        let record = try placement(of: &table)
        guard !record.isClosed else { throw Refusal(.placementBeingRemoved, .placement(record.placement.name)) }
        var edit = try SecretEdit(of: command.path, tenant: command.tenant, now: now, in: &table)
        for condition in command.conditions where table.resource(condition.id)?.generation ?? 0 != condition.generation
        {
            let kind = try table.resourceCatalog.kind(condition.id.kind, atLevel: table.featureLevel())
            throw Refusal(.resourceChanged, .name(kind.name), .name(condition.id.path))
        }
        let defaultsRow = table.resource(ResourceID(secretDefaults: command.mount, of: command.tenant))
        let defaults = defaultsRow.flatMap { SecretSettings(body: $0.body) } ?? SecretSettings()
        var version: SecretVersion?
        switch command.change {
        case .update(let update): version = try edit.update(update, defaults: defaults, in: &table)
        case .delete(let numbers): version = edit.delete(numbers)
        case .undelete(let numbers): edit.undelete(numbers, defaults: defaults)
        case .destroy(let id, let numbers):
            guard edit.secret?.id ?? id == id else { throw edit.overtaken }
            try edit.destroy(numbers, in: &table)
        case .discardUpload(let value, let body):
            let id = ResourceID(secretValue: value, of: command.tenant)
            for upload in table.uploads() where upload.isOf(id, body: body) {
                table.remove(upload)
                table.removeParts(of: id, body: body, count: upload.partCount)
            }
        }
        edit.write(to: &table)
        return version.map { .secretVersion($0) } ?? .accepted
    }

    /// Repeats a lost destruction, unless another secret has the path.
    static func redoDestruction<Table: KeyTable>(
        of id: ResourceID, secret: SecretID, versions: VersionSet?, writtenIn period: ClosedRange<Int64>, now: Int64,
        in table: inout Table
    ) throws(Refusal) {
        guard id.kind == .secret, let tenant = id.tenant,
            var edit = try? SecretEdit(of: id.name, tenant: tenant, now: now, in: &table),
            let present = edit.secret, present.id == secret
        else { return }
        try edit.destroy(present.versions(toRedo: versions, writtenIn: period), in: &table)
        edit.write(to: &table)
    }

    // MARK: - Receipts

    /// The receipt with the earliest expiry that its dates allow now. Nil if it has been kept for long enough, and for
    /// a resource that is no receipt.
    static func keptReceipt<Table: KeyTable>(_ resource: Resource, now: Int64, in table: inout Table) -> Resource? {
        guard resource.id.kind == .secretReceipt, let destruction = SecretDestruction(body: resource.body) else {
            return nil
        }
        let lifecycle = table.lifecycle()
        let receipt = destruction.receipt(
            epoch: table.epoch(destruction.lastEpoch), holders: table.holders(), lifecycle: lifecycle,
            escrows: table.escrows())
        let lastDate = min(receipt.goneFromBackups ?? now, Milliseconds.latest)
        let end = min(lastDate + SecretLimits.receiptRetention, Milliseconds.latest - 1)
        guard end > now else { return nil }
        var kept = resource
        kept.expiresAt = end
        kept.expiryElapsed = Deadline(after: end - now, now: now, in: lifecycle).elapsed
        return kept
    }

    /// The tenant key that once led to the destroyed versions may be under the epoch of the restore now.
    static func restoredReceipt(_ resource: Resource, under epoch: EpochNumber?) -> Resource {
        guard resource.id.kind == .secretReceipt, let epoch, var destruction = SecretDestruction(body: resource.body)
        else { return resource }
        destruction.lastEpoch = epoch
        var restored = resource
        restored.body = destruction.body
        return restored
    }
}
