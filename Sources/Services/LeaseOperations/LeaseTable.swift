import Cluster
package import KeyModel
import KeyReplication
import Raft
import ServiceCore

extension DatabaseRegistration: ResourceModel {
    package static let kindName = "database"
}

/// The databases and leases of one tenant, as this node's replica has them. It checks no rights.
struct LeaseTable: Sendable {
    /// A waiting call looks at its deadline and its caller at least so often.
    private static let longestWait = Duration.milliseconds(250)
    private static let shortestPause = Duration.milliseconds(2)
    private static let longestPause = Duration.milliseconds(50)

    let core: NodeCore
    let runtime: PlacementRuntime
    let tenant: TenantName

    var resources: ResourceTable { ResourceTable(of: runtime, at: core) }

    /// The target of a right on a path, or on a folder.
    func target(_ path: String) -> AccessTarget { AccessTarget(placement: runtime.name, tenant: tenant, secret: path) }

    /// Refuses even operators until a restore or a recovery is over, because the rows may lack leases until then.
    func requireOpen() throws(KMSError) {
        guard let record = runtime.view.placement, let stage = record.stage else { return }
        throw KMSError(record.refusal(in: stage))
    }

    // MARK: - Databases

    /// The databases whose paths begin with `prefix`, by path.
    func databases(prefix: String = "") throws(KMSError) -> [RegisteredDatabase] {
        var found: [RegisteredDatabase] = []
        for stored in try resources.list(DatabaseRegistration.self, tenant: tenant, prefix: prefix, limit: .max) {
            found.append(try database(DatabasePath(parsing: stored.id.name), registration: stored.value))
        }
        return found
    }

    /// The prefix follows from names alone, so it is the same after a restore has lost the registration.
    func database(_ path: DatabasePath, registration: DatabaseRegistration) throws(KMSError) -> RegisteredDatabase {
        let names = ["claviger database", runtime.name.rawValue, tenant.rawValue, path.description]
        let digest = try sha256(of: core.clusterID + Array(names.joined(separator: "\0").utf8))
        return RegisteredDatabase(path, registration: registration, digest: digest)
    }

    // MARK: - Leases

    func lease(_ id: LeaseID) throws(KMSError) -> AccountLease? {
        try AccountLease.find(id, of: tenant) { runtime.view.resource($0) }
    }

    func rows(of kind: ResourceKindNumber, prefix: String) -> [Resource] {
        runtime.view.resources(.named(kind, tenant: tenant, prefix: prefix), limit: .max)
    }

    /// The leases whose IDs begin with `prefix`, by ID. The states are read in their order, so a lease that moves
    /// meanwhile is not missed.
    func leases(prefix: String) throws(KMSError) -> [AccountLease] {
        var latest: [String: Resource] = [:]
        for state in AccountLease.State.allCases {
            for row in rows(of: state.kind, prefix: prefix) { latest[row.id.name] = row }
        }
        var found: [AccountLease] = []
        for row in latest.values.sorted(by: { $0.id.name < $1.id.name }) { found.append(try AccountLease.reading(row)) }
        return found
    }

    func leases(of database: DatabasePath) throws(KMSError) -> [AccountLease] {
        try leases(prefix: LeaseID.folder(in: database.mount)).filter { $0.database == database.name }
    }

    /// Whether so many leases ended because the database did not create their accounts, and still wait for it.
    func hasUnansweredLeases(of database: DatabasePath, atLeast limit: Int) -> Bool {
        guard runtime.view.resourceCount(of: .endedLease, tenant: tenant) >= limit else { return false }
        let ended = rows(of: .endedLease, prefix: LeaseID.folder(in: database.mount))
        let count = ended.count { row in
            guard let lease = LeaseOutline(body: row.body) else { return false }
            return lease.cause == .notCreated && lease.belongs(to: database)
        }
        return count >= limit
    }

    /// In all states.
    var leaseCount: Int {
        AccountLease.State.allCases.reduce(0) { $0 + runtime.view.resourceCount(of: $1.kind, tenant: tenant) }
    }

    /// Asks `probe` after each change of the placement until it has a value. Nil if the time is up first, or if the
    /// caller has left.
    func wait<Value>(
        until deadline: ContinuousClock.Instant, for probe: () throws(KMSError) -> Value?
    ) async throws(KMSError) -> Value? {
        let start = ContinuousClock.now
        while true {
            let next = LogIndex(runtime.status.applied.rawValue + 1)
            let began = ContinuousClock.now
            if let value = try probe() { return value }
            let now = ContinuousClock.now
            guard now < deadline, !Task.isCancelled else { return nil }
            // In a busy placement, neither a long probe nor hundreds of long waits may run all the time.
            let pause = max(Self.shortestPause, (now - began) * 4, min(Self.longestPause, (now - start) / 20))
            try? await Task.sleep(for: pause)
            let timeout = max(Self.shortestPause, min(Self.longestWait, deadline - ContinuousClock.now))
            try? await core.cluster.waitApplied(next, of: runtime.group, timeout: timeout)
        }
    }
}
