import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Lists and stops the schedules of secrets.
extension SecretService {
    /// At most `limit` schedules in the scope, in the order of tenants and paths, behind the secret named `after`. A
    /// caller sees those of the secrets that it may list and describe.
    package func schedules(in scope: SecretScope, after: SecretName?, limit: Int, context: RequestContext)
        async throws(KMSError) -> [ScheduledSecret]
    {
        try await core.serve(.listSecrets, in: context) { call in
            let subject = scope.tenant.map { CallSubject.tenant(scope.placement, $0) } ?? .placement(scope.placement)
            let runtime = try await core.enter(subject, reading: .quorumIfAvailable, call: &call)
            call.record.describe(scope.target)
            var target = scope.target
            // A statement that selects one secret allows nothing in the folder of the same name.
            if let own = scope.ownSecret, core.permits(.listSecrets, on: own, at: runtime, in: context) { target = own }
            try core.authorize(target, call: &call)
            try core.requireWithinMaximumStaleness(runtime, now: monotonicNow())
            try core.throttle(tenant: scope.tenant, key: nil, now: monotonicNow(), call: &call)
            call.record.effect = .read(.listed(.secretSchedules))
            let last = after.map { ResourceID(secretSchedule: $0.path, of: $0.tenant) }
            let query = scope.tenant.map { ResourceQuery.named(.secretSchedule, tenant: $0, prefix: scope.path ?? "") }
            let elapsed = runtime.view.lifecycle.elapsed
            var found: [ScheduledSecret] = []
            for row in runtime.view.scheduleRows(query ?? .all(.secretSchedule)) where found.count < limit {
                if let last, row.id <= last { continue }
                guard let tenant = row.id.tenant, scope.contains(row.id.name) else { continue }
                let name = try SecretName(placement: runtime.name, tenant: tenant, path: row.id.name)
                guard core.permits(.listSecrets, on: name.target, at: runtime, in: context),
                    core.permits(.describeSecret, on: name.target, at: runtime, in: context)
                else { continue }
                let schedule = try StoredResource<SecretSchedule>(row).value
                found.append(ScheduledSecret(name: name, schedule: schedule, elapsed: elapsed))
            }
            return found
        }
    }

    /// Whether policies may hide schedules of the scope from the caller's list.
    package func mayHideSchedules(in scope: SecretScope, from context: RequestContext) -> Bool {
        let actions: [Action] = [.listSecrets, .describeSecret]
        return actions.contains { core.mayHideEntries(within: scope.target, from: $0, in: context) }
    }

    /// Stops a secret's schedule, and leaves its versions as they are. An empty key stands for a fresh one.
    package func stopSchedule(of name: SecretName, idempotencyKey: [UInt8], in context: RequestContext)
        async throws(KMSError) -> ConsistencyToken
    {
        try await core.serve(.scheduleSecret, in: context) { call in
            let runtime = try await admit(to: name, exposing: .metadata, call: &call)
            // A replica that lags must not say that there is nothing to stop.
            try await core.quorumRead(of: runtime, in: context)
            let written = try await ResourceTable(of: runtime, at: core).write(
                request: "stop schedule\0\(name)", idempotencyKey: idempotencyKey, call: &call
            ) { transaction, _ in
                guard transaction.resource(ResourceID(secretSchedule: name.path, of: name.tenant)) != nil else {
                    throw KMSError(
                        reason: .notFound(.resource(kind: SecretSchedule.kindName)),
                        "\(name) has no schedule: see `claviger secret schedule list \(name.placement)/\(name.tenant)`")
                }
                try transaction.delete(SecretSchedule.self, tenant: name.tenant, name: name.path)
                transaction.summary = .event(.scheduleStopped)
            }
            return written.token
        }
    }
}
