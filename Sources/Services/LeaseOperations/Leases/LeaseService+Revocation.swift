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
    private static let waitBeforeForce = Duration.seconds(2)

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

    /// Ends the leases in a scope, for about `time` at most. With `isForced` it then deletes those whose removal
    /// the database has not confirmed.
    package func revoke(
        _ scope: LeaseScope, isForced: Bool, within time: Duration, wait: Duration, context: RequestContext
    ) async throws(KMSError) -> LeaseRevocation {
        try await core.serve(.revokeLease, in: context) { call in
            let table = try await enter(scope.tenant, in: scope.placement, reading: .quorum, call: &call)
            guard !scope.path.isEmpty else {
                throw KMSError(.invalidRequest, "name at least the mount whose leases are to end, such as database")
            }
            try authorize(scope, in: table, call: &call)
            let leases = try table.leases(prefix: scope.path).filter { scope.contains($0.id) }
            guard !leases.isEmpty || (try? DatabasePath(parsing: scope.path)) == nil else {
                throw KMSError(
                    .invalidRequest,
                    "\(scope.path) is a database, and leases are named by their roles: revoke MOUNT/creds/ROLE for "
                        + "each role that `claviger database list` shows")
            }
            let writer = try LeaseWriter(table, for: call)
            let end = ContinuousClock.now + time
            let running = leases.filter { $0.state != .ended }.map(\.id)
            guard isForced else {
                let ended = try await writer.end(running, because: .revoked, until: end)
                return try await finish(leases.map(\.id), ended, in: table, wait: wait, call: &call)
            }
            // A database that still answers removes the accounts now. Without leases they would last until its sweep.
            try await writer.end(running, because: .revoked, until: end - time / 2)
            _ = try await awaitRemoval(of: running, in: table, wait: min(wait, Self.waitBeforeForce), context: context)
            var left: [LeaseID] = []
            for lease in leases where try table.lease(lease.id) != nil { left.append(lease.id) }
            let deleted = try await writer.edit(left, outcome: .deletedByForce, until: end) { lease, _ in
                LeaseEdit.forgetting(lease)
            }
            let gone = (count: leases.count - left.count + deleted.count, isComplete: deleted.isComplete)
            return try await finish([], gone, in: table, wait: .zero, call: &call)
        }
    }

    private func finish(
        _ ids: [LeaseID], _ done: (count: Int, isComplete: Bool), in table: LeaseTable, wait: Duration, call: inout Call
    ) async throws(KMSError) -> LeaseRevocation {
        // Otherwise the entries have the records, which name the leases.
        if done.count == 0 { call.record.effect = .resource(.noLeaseToRevoke) } else { call.omitRecord() }
        let left = try await awaitRemoval(
            of: ids, in: table, wait: done.isComplete ? wait : .zero, context: call.context)
        return LeaseRevocation(revoked: done.count, awaitingRemoval: left, isComplete: done.isComplete)
    }

    /// Returns how many of the leases have ended and still wait for their removal.
    private func awaitRemoval(of ids: [LeaseID], in table: LeaseTable, wait: Duration, context: RequestContext)
        async throws(KMSError) -> Int
    {
        var left = ids.map { ResourceID(kind: .endedLease, tenant: table.tenant, name: $0.description) }
        let deadline = min(ContinuousClock.now + wait, context.deadline - Self.timeForAnswer)
        _ = try await table.wait(until: deadline) { () throws(KMSError) -> Bool? in
            left.removeAll { table.runtime.view.resource($0) == nil }
            return left.isEmpty ? true : nil
        }
        return left.count
    }
}
