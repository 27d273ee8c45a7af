/// Keeps a schedule and its secret in step when other commands than those of secrets touch the schedule.
extension KeyStateMachine {
    /// Notes in a secret that its schedule was stopped, so that the restore of a tenant does not bring it back.
    static func noteEndOfSchedule<Table: KeyTable>(afterDeleting id: ResourceID, in table: inout Table) {
        guard id.kind == .secretSchedule, let tenant = id.tenant,
            var row = table.resource(ResourceID(secret: id.name, of: tenant)), var secret = Secret(body: row.body)
        else { return }
        secret.hasSchedule = false
        row.body = secret.body
        table.put(row)
    }

    /// A change of the restore of a tenant, with the wait of a schedule in this placement's counted time.
    static func withOwnCountedTime(_ change: ResourceChange, now: Int64, in lifecycle: LifecycleRecord)
        -> ResourceChange
    {
        guard case .put(var resource, let expected) = change, resource.id.kind == .secretSchedule,
            var schedule = SecretSchedule(body: resource.body)
        else { return change }
        schedule.limitWait(now: now, in: lifecycle)
        resource.body = schedule.body
        return .put(resource, expectedGeneration: expected)
    }
}

extension KeyCommand.Body {
    /// Whether a schedule, and no caller, adds a version by this command.
    var renewsSchedule: Bool {
        guard case .secret(let command) = self, case .update(let update) = command.change else { return false }
        return update.renewsSchedule
    }
}
