import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// What a revocation has achieved.
package struct LeaseRevocation: Sendable {
    /// The leases that the call has ended or deleted.
    package let revoked: Int
    /// The ended leases whose accounts may still exist.
    package let awaitingRemoval: Int
    /// False if the time ran out before the last lease.
    package let isComplete: Bool
}

/// Ends leases on request. Each call waits up to `wait` for the removal of the accounts, and within its deadline.
extension LeaseService {
    /// Leaves the caller's deadline room for the answer.
    private static let timeForAnswer = Duration.milliseconds(100)

    /// Ends one lease. An unknown one is no error. Whoever may lease a role may also end its own leases of that role.
    package func revoke(
        _ id: LeaseID, of tenant: TenantName, in placement: PlacementName, wait: Duration, context: RequestContext
    ) async throws(KMSError) -> LeaseRevocation {
        try await core.serve(.revokeLease, in: context) { call in
            let table = try await enter(tenant, in: placement, reading: .quorum, call: &call)
            let lease = try table.lease(id)
            let isOwn = lease.map { $0.principal == context.principal } ?? true
            let mayLease = core.permits(.createLease, on: table.target(id.path), at: table.runtime, in: context)
            try authorize(id.path, as: isOwn && mayLease ? .createLease : .revokeLease, in: table, call: &call)
            let ended = try await LeaseWriter(table, for: call).end([id], because: .revoked)
            return try await finish([id], ended, in: table, wait: wait, call: &call)
        }
    }

    /// Ends the leases in a scope, for about `time` at most. With `isForced` it deletes them without the confirmation
    /// of their database.
    package func revoke(
        _ scope: LeaseScope, isForced: Bool, within time: Duration, wait: Duration, context: RequestContext
    ) async throws(KMSError) -> LeaseRevocation {
        try await core.serve(.revokeLease, in: context) { call in
            let table = try await enter(scope.tenant, in: scope.placement, reading: .quorum, call: &call)
            guard !scope.path.isEmpty else {
                throw KMSError(.invalidRequest, "name at least the mount whose leases are to end, such as database")
            }
            try authorize(rightsPath(of: scope, in: table), in: table, call: &call)
            let leases = try table.leases(prefix: scope.path).filter { scope.contains($0.id) }
            let writer = try LeaseWriter(table, for: call)
            let end = ContinuousClock.now + time
            guard isForced else {
                let running = leases.filter { $0.state != .ended }.map(\.id)
                let ended = try await writer.end(running, because: .revoked, until: end)
                return try await finish(leases.map(\.id), ended, in: table, wait: wait, call: &call)
            }
            let deleted = try await writer.edit(leases.map(\.id), outcome: "deleted by force", until: end) { lease, _ in
                LeaseEdit.forgetting(lease)
            }
            return try await finish([], deleted, in: table, wait: .zero, call: &call)
        }
    }

    private func finish(
        _ ids: [LeaseID], _ done: (count: Int, isComplete: Bool), in table: LeaseTable, wait: Duration, call: inout Call
    ) async throws(KMSError) -> LeaseRevocation {
        // Otherwise the entries have the records, which name the leases.
        if done.count == 0 { call.record.effect = "no lease to revoke" } else { call.omitRecord() }
        var left = ids.map { ResourceID(kind: .endedLease, tenant: table.tenant, name: $0.description) }
        let patience = done.isComplete ? wait : .zero
        let deadline = min(ContinuousClock.now + patience, call.context.deadline - Self.timeForAnswer)
        _ = try await table.wait(until: deadline) { () throws(KMSError) -> Bool? in
            left.removeAll { table.runtime.view.resource($0) == nil }
            return left.isEmpty ? true : nil
        }
        return LeaseRevocation(revoked: done.count, awaitingRemoval: left.count, isComplete: done.isComplete)
    }
}
