import Audit
package import KeyModel
import KeyReplication
package import ServiceCore
import StrictJSON

/// What a caller wants generated.
package struct SecretGeneration: Sendable {
    package var ruleName = SecretRule.defaultName
    package var field = SecretSchedule.Plan.defaultField
    /// The current version that the caller expects; zero for none.
    package var cas: UInt64?
    /// In milliseconds. Nil leaves the secret's schedule as it is.
    package var period: Int64?

    package init() {}

    fileprivate func validate() throws(KMSError) {
        try SecretRule.validate(name: ruleName)
        try SecretSchedule.Plan.validate(field: field)
        if let period { try SecretSchedule.Plan.validate(period: period) }
    }
}

/// Adds versions whose value this node draws. No answer has the value, so generating requires no right to read.
extension SecretService {
    private static let schedulesOfTenant = 1000
    /// Every holder looks at all schedules of a placement whenever its rows have changed.
    private static let schedulesOfPlacement = 10_000

    /// Adds a version with a new value in one field, and the other fields of the current version if that is readable.
    package func generate(
        _ order: SecretGeneration, for name: SecretName, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<SecretReading> {
        try await core.serve(.updateSecret, in: context) { call in
            let (runtime, rights) = try await admitWrite(to: name, call: &call)
            if order.period != nil {
                try core.authorizeAlso(name.target, as: .scheduleSecret, call: &call)
                // The later versions are updates, even if this one is the first.
                try core.authorizeAlso(name.target, as: .updateSecret, call: &call)
            }
            try order.validate()
            let repetition = order.period.map { ", then every \($0) ms" } ?? ""
            let request = "generate\0\(order.ruleName)\0\(order.field)\0\(Self.text(of: order.cas))\(repetition)"
            var writer = try SecretWriter(
                for: name, request: request, idempotencyKey: idempotencyKey, at: runtime, of: self, in: context)
            var update = try writer.newUpdate()
            update.cas = order.cas
            update.rights = rights
            let written = try await writer.propose(call: &call) { writer, call in
                let rule = try await writer.rule(named: order.ruleName)
                call.record.effect = .secret(.generated(by: rule.audited(as: order.ruleName), period: order.period))
                if let period = order.period {
                    try Self.requireRoomForSchedule(of: name, field: order.field, in: runtime.view)
                    let plan = try SecretSchedule.Plan(
                        ruleName: order.ruleName, rule: rule, field: order.field, period: period)
                    update.schedule = .start(plan)
                }
                update.version = try await writer.version(generating: order.field, by: rule)
                return .update(update)
            }
            return try Self.reading(after: written, of: name, at: runtime)
        }
    }

    /// Adds the version that ends a schedule's period, unless another holder has done so.
    func renew(_ due: ScheduleTimer.Due, at runtime: PlacementRuntime) async throws(KMSError) {
        let name = try SecretName(placement: runtime.name, tenant: due.tenant, path: due.path)
        let plan = due.schedule.plan
        let last = due.schedule.lastVersionID
        try core.recorder.requireWorking()
        let age = try core.requireFresh(runtime, now: monotonicNow())
        try await core.serveOwnStep(.updateSecret, at: runtime, rule: "schedule") { call in
            call.record.describe(name.target)
            call.record.freshnessMilliseconds = age / 1_000_000
            call.record.effect = .secret(.generatedOnSchedule(by: plan.rule.audited(as: plan.ruleName)))
            var writer = try SecretWriter(
                for: name, request: "renew", idempotencyKey: [], at: runtime, of: self, in: call.context)
            writer.isRepeatable = true
            var update = try writer.newUpdate()
            update.rights = .update
            update.schedule = .renew(after: last)
            _ = try await writer.propose(call: &call) { writer, call in
                guard runtime.view.schedule(ofSecret: name.path, of: name.tenant)?.lastVersionID == last else {
                    call.omitRecord()
                    return nil
                }
                update.version = try await writer.version(generating: plan.field, by: plan.rule)
                return .update(update)
            }
        }
    }

    private static func requireRoomForSchedule(of name: SecretName, field: String, in view: KeyView) throws(KMSError) {
        if let present = view.schedule(ofSecret: name.path, of: name.tenant) {
            guard present.plan.field != field else { return }
            throw KMSError(
                .alreadyExists,
                "\(name) has a schedule for the field \(present.plan.field), and can have only one: use another "
                    + "secret, or run `claviger secret schedule stop` first")
        }
        guard view.resourceCount(of: .secretSchedule, tenant: name.tenant) < schedulesOfTenant,
            view.resourceCount(of: .secretSchedule) < schedulesOfPlacement
        else {
            throw KMSError(
                .quotaExceeded,
                "a tenant has at most \(schedulesOfTenant) schedules, and a placement \(schedulesOfPlacement): stop "
                    + "one first")
        }
    }
}

extension SecretWriter {
    /// The rule of this name. The write is refused if the rule has changed, which a replica that lags does not know.
    fileprivate mutating func rule(named ruleName: String) async throws(KMSError) -> SecretRule {
        if let rule = SecretRule.findBuiltIn(named: ruleName) { return rule }
        let id = ResourceID(kind: .secretRule, tenant: name.tenant, name: ruleName)
        if runtime.view.resource(id) == nil { try await service.confirmAbsence(at: runtime, in: context) }
        guard let row = runtime.view.resource(id) else {
            throw KMSError.noRule(ruleName, of: name.tenant, in: name.placement)
        }
        conditions.append(SecretCommand.Condition(id, generation: row.generation))
        return try StoredResource<SecretRule>(row).value
    }

    /// A version with a new value in the field. The write is refused if another one comes in between.
    fileprivate mutating func version(generating field: String, by rule: SecretRule)
        async throws(KMSError) -> SecretCommand.NewVersion
    {
        let stored = try runtime.view.secret(name)
        conditions.append(SecretCommand.Condition(name.resourceID, generation: stored?.generation ?? 0))
        let present = try await fieldsToKeep(of: stored)
        let value = try rule.value(drawingFrom: service.core.randomBytes)
        let merged = try await service.compute(bytes: present.count, for: name) {
            let patch = JSON.object([(key: field, value: .string(value))])
            return try JSON(secretValue: present).merging(patch: patch).secretBytes()
        }
        let sealed = try await seal(merged)
        return try await version(of: sealed)
    }

    /// The JSON of the current version, or an empty object. A secret with a schedule also keeps the fields of a version
    /// that has only reached its deletion time, because that happens whenever the next version is late.
    private func fieldsToKeep(of stored: StoredResource<Secret>?) async throws(KMSError) -> [UInt8] {
        let empty = Array("{}".utf8)
        guard let stored, let current = stored.value.versions.last else { return empty }
        let isWithdrawn = current.wasDeleted || current.isDestroyed
        let isKept = stored.value.hasSchedule ? !isWithdrawn : current.isReadable(at: service.core.wallClock())
        guard isKept else { return empty }
        do throws(KMSError) {
            return try await service.open(current, of: name, at: runtime)
        } catch {
            guard runtime.view.resource(stored.id)?.generation != stored.generation else { throw error }
            throw KMSError(Refusal(.resourceChanged, .name(Secret.kindName), .name(stored.id.path)))
        }
    }
}
