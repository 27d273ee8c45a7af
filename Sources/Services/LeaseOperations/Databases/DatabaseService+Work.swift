import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// The accounts of one database that have a lease.
package struct DatabaseAccounts: Sendable {
    package let prefix: String
    /// Their creation was confirmed, and their leases run.
    package let active: [AccountLease]
    /// They wait for their creation or their removal.
    package let changing: [String]
}

/// The calls by which `claviger-database` makes the accounts follow the leases.
extension DatabaseService {
    private static let stepsAtOnce = 64
    private static let mostSkipped = 1000
    private static let longestWait = Duration.seconds(10)
    /// Leaves the caller's deadline room for the answer.
    private static let timeForAnswer = Duration.milliseconds(100)

    /// Returns as soon as there is work, or with none after `wait`. A call without work leaves no audit record.
    package func work(for name: DatabaseName, wait: Duration, skipping skipped: [String], context: RequestContext)
        async throws(KMSError) -> [DatabaseWork]
    {
        try await core.serve(.serveDatabase, in: context) { call in
            let table = try await admit(to: name, call: &call)
            guard wait <= Self.longestWait, skipped.count <= Self.mostSkipped else {
                throw KMSError(
                    .invalidRequest, "a call waits at most 10 s, and skips at most \(Self.mostSkipped) leases")
            }
            _ = try registered(name.path, in: table)
            let skippedIDs = Set(skipped)
            let deadline = min(ContinuousClock.now + wait, context.deadline - Self.timeForAnswer)
            let found = try await table.wait(until: deadline) { () throws(KMSError) -> [DatabaseWork]? in
                let work = try Self.openWork(of: name.path, skipping: skippedIDs, in: table)
                return work.isEmpty ? nil : work
            }
            guard let found else {
                call.omitRecord()
                return []
            }
            call.record.effect = .read(.databaseWork(accounts: found.count))
            return found
        }
    }

    /// Takes in what the program has done, and ends the active leases of the `missing` accounts.
    package func confirm(
        _ outcomes: [DatabaseWork.Outcome], missing: [String], of name: DatabaseName, context: RequestContext
    ) async throws(KMSError) {
        try await core.serve(.serveDatabase, in: context) { call in
            let table = try await admit(to: name, call: &call)
            let byLease = try Self.checked(outcomes, missing: missing, of: name.path)
            let writer = try LeaseWriter(table, for: call)
            let core = core
            // The right is for one database, so the leases of the mount's other databases are left alone.
            let database = name.path.name
            let confirmed = try await writer.edit(outcomes.map(\.lease), outcome: .confirmed) {
                lease, transaction in
                guard lease.database == database, let outcome = byLease[lease.id],
                    let work = DatabaseWork(for: lease, read: { transaction.resource($0) })
                else { return nil }
                return LeaseEdit.confirming(outcome, of: work, now: core.wallClock())
            }
            let leases: [AccountLease] = missing.isEmpty ? [] : try table.leases(of: name.path)
            let lost = leases.filter { $0.state == .active && missing.contains($0.account) }
            let ended = try await writer.end(lost.map(\.id), because: .accountMissing)
            // Otherwise the entries have the records, which name the leases.
            if confirmed.count + ended.count == 0 {
                call.record.effect = .resource(.noWorkToConfirm)
            } else {
                call.omitRecord()
            }
        }
    }

    /// Every account with the database's prefix that is not in the answer, and that existed before the call, may go.
    package func accounts(of name: DatabaseName, context: RequestContext) async throws(KMSError) -> DatabaseAccounts {
        try await core.serve(.serveDatabase, in: context) { call in
            let table = try await admit(to: name, call: &call)
            let database = try registered(name.path, in: table)
            let leases = try table.leases(of: name.path)
            // A restore that has begun meanwhile may have taken rows away.
            try table.requireOpen()
            call.record.effect = .read(.accounts(count: leases.count))
            return DatabaseAccounts(
                prefix: database.accountPrefix, active: leases.filter { $0.state == .active },
                changing: leases.filter { $0.state != .active }.map(\.account))
        }
    }

    // MARK: - Steps

    private func registered(_ path: DatabasePath, in table: LeaseTable) throws(KMSError) -> RegisteredDatabase {
        let stored = try table.resources.read(DatabaseRegistration.self, tenant: table.tenant, name: path.description)
        guard let stored else {
            throw KMSError(
                reason: .notFound(.resource(kind: DatabaseRegistration.kindName)),
                "the database \(path) is not registered")
        }
        return try table.database(path, registration: stored.value)
    }

    /// The three steps take turns, so that a flood of one holds up neither of the others. Callers wait for creations
    /// and renewals, so those come first in the list.
    private static func openWork(of path: DatabasePath, skipping skipped: Set<String>, in table: LeaseTable)
        throws(KMSError) -> [DatabaseWork]
    {
        var seen = skipped
        var queues: [[DatabaseWork]] = []
        for kind in [ResourceKindNumber.pendingLease, .leaseRenewal, .endedLease] {
            var queue: [DatabaseWork] = []
            for row in table.rows(of: kind, prefix: LeaseID.folder(in: path.mount)) {
                guard queue.count < stepsAtOnce else { break }
                // Another database of the mount may be down, with thousands of leases that wait for it.
                if LeaseOutline(body: row.body)?.belongs(to: path) == false { continue }
                guard !seen.contains(row.id.name), let id = LeaseID(row.id.name), let lease = try table.lease(id),
                    lease.database == path.name,
                    let work = DatabaseWork(for: lease, read: { table.runtime.view.resource($0) })
                else { continue }
                seen.insert(row.id.name)
                queue.append(work)
            }
            queues.append(queue)
        }
        var share = stepsAtOnce
        while queues.reduce(0, { $0 + min($1.count, share) }) > stepsAtOnce { share -= 1 }
        return queues.flatMap { $0.prefix(share) }
    }

    private static func checked(_ outcomes: [DatabaseWork.Outcome], missing: [String], of path: DatabasePath)
        throws(KMSError) -> [LeaseID: DatabaseWork.Outcome]
    {
        guard outcomes.count <= stepsAtOnce, missing.count <= stepsAtOnce else {
            throw KMSError(.invalidRequest, "a call has at most \(stepsAtOnce) results and as many missing accounts")
        }
        var byLease: [LeaseID: DatabaseWork.Outcome] = [:]
        for outcome in outcomes {
            guard outcome.lease.mount == path.mount, byLease.updateValue(outcome, forKey: outcome.lease) == nil else {
                throw KMSError(.invalidRequest, "each result must be of another lease of the mount \(path.mount)/")
            }
            guard !outcome.hasFailed || outcome.step == .create else {
                throw KMSError(.invalidRequest, "only a creation can be reported as failed: retry the other steps")
            }
        }
        return byLease
    }
}
