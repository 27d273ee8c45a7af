import Audit
package import KeyModel
import KeyReplication
import LoginOperations
package import ServiceCore

/// A lease with its new end.
package struct LeaseRenewal: Sendable {
    /// For how many seconds the lease runs.
    package let seconds: Int64
    /// Whether the role's maximum has shortened what was asked for.
    package let isCapped: Bool
}

extension LeaseService {
    /// Sets the time that is left anew, and returns when the account lasts that long. `increment` is in seconds, and
    /// zero stands for the role's ttl.
    package func renew(
        _ id: LeaseID, by increment: Int64, of tenant: TenantName, in placement: PlacementName, context: RequestContext
    ) async throws(KMSError) -> LeaseRenewal {
        try await core.serve(.createLease, in: context) { call in
            let table = try await enter(tenant, in: placement, reading: .quorum, call: &call)
            try authorize(id.path, in: table, call: &call)
            try table.requireOpen()
            try core.throttle(tenant: tenant, key: nil, now: monotonicNow(), call: &call)
            var isCapped = false
            try await table.resources.write(request: "renew lease", idempotencyKey: [], call: &call) { transaction, _ in
                isCapped = try stageRenewal(of: id, by: increment, for: context, in: table, &transaction)
            }
            let confirmed = try await table.wait(until: call.context.deadline) { () throws(KMSError) -> AccountLease? in
                try confirmedLease(id, in: table)
            }
            guard let confirmed else {
                throw KMSError(
                    .deadlineExceeded,
                    "the database has not confirmed the renewal in time, so the account may end as before: check "
                        + "that claviger-database runs, and see its log")
            }
            let now = core.wallClock()
            guard confirmed.lapse(at: now) == nil else { throw KMSError.leaseExpired }
            return LeaseRenewal(seconds: confirmed.secondsGranted(at: now), isCapped: isCapped)
        }
    }

    /// Returns whether the role's maximum has shortened the renewal.
    private func stageRenewal(
        of id: LeaseID, by increment: Int64, for context: RequestContext, in table: LeaseTable,
        _ transaction: inout ResourceTransaction
    ) throws(KMSError) -> Bool {
        let found = try AccountLease.find(id, of: table.tenant) { transaction.resource($0) }
        guard let lease = found, lease.state != .pending else { throw KMSError(.invalidRequest, "lease not found") }
        let now = core.wallClock()
        guard lease.state == .active, lease.lapse(at: now) == nil,
            try tokens.isValid(accessor: lease.tokenAccessor, of: table.tenant, at: table.runtime)
        else { throw KMSError.leaseExpired }
        guard let terms = try terms(of: id, in: table, &transaction), terms.database.path.name == lease.database else {
            throw KMSError(.invalidRequest, "the lease cannot be renewed, because its role \(id.role) was removed")
        }
        let latest = lease.createdAt + terms.maximumTTL * 1000
        guard now < latest else { throw KMSError(.invalidRequest, "past the max TTL, cannot renew") }
        // The bound only keeps the product from overflowing.
        let seconds = increment == 0 ? terms.ttl : min(increment, terms.maximumTTL + 1)
        let wanted = now + seconds * 1000
        let granted = min(wanted, latest)
        // An earlier end is a revocation, and the name of an account gives the ID of its lease away.
        let mayShorten =
            lease.principal == context.principal
            || core.permits(.revokeLease, on: table.target(id.path), at: table.runtime, in: context)
        let end = mayShorten ? granted : max(granted, lease.expiresAt)
        guard let edit = LeaseEdit.renewing(lease, until: end, in: terms.database.registration.engine, now: now) else {
            throw KMSError.leaseExpired
        }
        transaction.stage(edit)
        transaction.summary = .leaseRenewed(account: lease.account, seconds: (end - now + 999) / 1000)
        return granted < wanted
    }

    /// Nil while the database has yet to confirm the lease's end.
    private func confirmedLease(_ id: LeaseID, in table: LeaseTable) throws(KMSError) -> AccountLease? {
        guard let lease = try table.lease(id), lease.state == .active else { throw KMSError.leaseExpired }
        guard table.runtime.view.resource(lease.renewalID) == nil else { return nil }
        // An end deletes the mark too, and a later renewal may have been confirmed in place of this one.
        return try table.lease(id) == lease ? lease : nil
    }
}

extension KMSError {
    fileprivate static let leaseExpired = KMSError(.invalidRequest, "lease expired")
}
