import Audit
import Bytes
import DatabasePasswords
package import KeyModel
import KeyReplication
package import LoginOperations
import MountOperations
package import ServiceCore
import Sovereignty

/// A new account, whose password no later call returns.
package struct LeasedAccount: Sendable {
    package let lease: AccountLease
    fileprivate let secret: DatabasePassword

    package var password: String { secret.text }
}

/// Gives out, renews, lists and ends the leases of database accounts. `DatabaseService` has their accounts made.
///
/// No write here takes a caller's idempotency key. A creation draws another password with each attempt, and the other
/// writes are harmless to repeat. `deadlineExceeded` means that the database has not confirmed a step in time.
package struct LeaseService: Sendable {
    private static let serialBytes = 12
    /// For ending a lease whose caller has no time left. The leader ends it later if this fails.
    private static let timeToGiveUp = Duration.seconds(1)

    let core: NodeCore
    let mounts: MountService
    let tokens: TokenService
    private let leasesOfTenant: Int
    private let unansweredOfDatabase: Int

    /// Only tests have other limits.
    package init(
        core: NodeCore, trustDomain: String, leasesOfTenant: Int = LeaseLimits.leasesOfTenant,
        unansweredOfDatabase: Int = LeaseLimits.unansweredOfDatabase
    ) {
        self.core = core
        self.leasesOfTenant = leasesOfTenant
        self.unansweredOfDatabase = unansweredOfDatabase
        mounts = MountService(core: core)
        tokens = TokenService(core: core, trustDomain: trustDomain)
    }

    /// Commits a lease that ends with the token, and returns when the database has confirmed its account.
    package func create(role: String, in mount: String, for token: Token, context: RequestContext)
        async throws(KMSError) -> LeasedAccount
    {
        try await core.serve(.createLease, in: context) { call in
            let table = try await enter(token.tenant, in: token.placement, reading: .local, call: &call)
            let serial = Hexadecimal.encode(try core.randomBytes(Self.serialBytes))
            guard NameRules.isKeyPart(role), let id = LeaseID("\(LeaseID.folder(in: mount))\(role)/\(serial)") else {
                throw KMSError(.invalidRequest, "unknown role: the name of a role has \(DatabasePath.nameRule)")
            }
            try authorize(id.path, in: table, call: &call)
            try table.requireOpen()
            try core.requirePlaintextRegion(of: table.runtime)
            try core.throttle(tenant: table.tenant, key: nil, now: monotonicNow(), call: &call)
            guard try tokens.isValid(accessor: token.accessor, of: table.tenant, at: table.runtime) else {
                throw KMSError(.invalidRequest, "a lease ends with its token, and this token has ended or is used up")
            }
            let password = DatabasePassword.random()
            try await table.resources.write(request: "create lease", idempotencyKey: [], call: &call) {
                transaction, call in
                let lease = try newLease(id, with: password, for: token, in: table, &transaction, call: &call)
                transaction.stage(LeaseEdit.creating(lease))
                transaction.summary = .named(.leaseRequested, lease.account)
            }
            let lease = try await activeLease(id, in: table, by: call.context.deadline)
            return LeasedAccount(lease: lease, secret: password)
        }
    }

    private func newLease(
        _ id: LeaseID, with password: DatabasePassword, for token: Token, in table: LeaseTable,
        _ transaction: inout ResourceTransaction, call: inout Call
    ) throws(KMSError) -> AccountLease {
        guard let terms = try terms(of: id, in: table, &transaction) else {
            try call.confirmAbsence(of: "the role", in: table.runtime.name)
            throw KMSError(.invalidRequest, "unknown role: \(id.role)")
        }
        let database = terms.database
        // Callers that retry during an outage would otherwise take all leases from the tenant's other databases.
        guard !table.hasUnansweredLeases(of: database.path, atLeast: unansweredOfDatabase) else {
            throw KMSError(
                .deadlineExceeded,
                "the database has not answered \(unansweredOfDatabase) earlier requests, and gets no more until it "
                    + "does: check that claviger-database runs, and see its log")
        }
        guard table.leaseCount < leasesOfTenant else {
            throw KMSError(
                .quotaExceeded,
                "a tenant has at most \(leasesOfTenant) leases, including those that wait for their removal: revoke "
                    + "some, shorten their ttl, or start claviger-database")
        }
        let verifier: String? =
            switch database.registration.engine {
            case .postgresql: password.scramVerifier()
            case .mariadb: password.mariaDBHash
            }
        guard let verifier else { throw KMSError(.internalError, "the cryptographic library failed") }
        let now = core.wallClock()
        return AccountLease(
            id, of: table.tenant, database: database.path.name, account: database.account(of: id), verifier: verifier,
            principal: token.principal, tokenAccessor: token.accessor, createdAt: now,
            expiresAt: now + terms.ttl * 1000)
    }

    /// Waits for the account. A lease whose password nobody is going to get is ended.
    private func activeLease(_ id: LeaseID, in table: LeaseTable, by deadline: ContinuousClock.Instant)
        async throws(KMSError) -> AccountLease
    {
        _ = try await table.wait(until: deadline) { () throws(KMSError) -> Bool? in
            try table.lease(id)?.state == .pending ? nil : true
        }
        let lease = try table.lease(id)
        if let lease, lease.state == .active, lease.lapse(at: core.wallClock()) == nil, !Task.isCancelled {
            return lease
        }
        if let lease, lease.state != .ended || lease.cause == .notCreated {
            _ = try? await LeaseWriter(own: table, within: Self.timeToGiveUp).end([id], because: .notCreated)
            throw KMSError(
                .deadlineExceeded,
                "the database has not confirmed the account in time: check that claviger-database runs, and see its "
                    + "log")
        }
        // The lease may be gone already, because the removal of an account that was never made is quick.
        let cause = lease?.cause.map { " (\($0.rawValue))" } ?? ""
        throw KMSError(
            .internalError, "the lease has ended before its account was ready\(cause): see claviger-database's log")
    }

    // MARK: - Steps of all calls

    /// The database that has a role, and the role's times in seconds within the maximum of its mount.
    struct Terms {
        let database: RegisteredDatabase
        let ttl: Int64
        let maximumTTL: Int64
    }

    /// Nil for an unknown role. The transaction fails if the mount or the database changes meanwhile.
    func terms(of id: LeaseID, in table: LeaseTable, _ transaction: inout ResourceTransaction) throws(KMSError)
        -> Terms?
    {
        let databases = try table.databases(prefix: DatabasePath.folder(in: id.mount))
        guard let path = databases.first(where: { $0.registration.role(named: id.role) != nil })?.path,
            let mount = try mounts.requireMount(holding: id.mount, of: table.tenant, in: &transaction),
            mount.engine == .database,
            let stored = try transaction.read(DatabaseRegistration.self, tenant: table.tenant, name: path.description),
            let role = stored.value.role(named: id.role)
        else { return nil }
        let ofMount = mount.settings.maximumLeaseSeconds
        let maximum = ofMount == 0 ? Int64(role.maximumTTL) : min(ofMount, Int64(role.maximumTTL))
        return Terms(
            database: try table.database(path, registration: stored.value), ttl: min(Int64(role.ttl), maximum),
            maximumTTL: maximum)
    }

    func enter(_ tenant: TenantName, in placement: PlacementName, reading consistency: Consistency, call: inout Call)
        async throws(KMSError) -> LeaseTable
    {
        let runtime = try await core.enter(.tenant(placement, tenant), reading: consistency, call: &call)
        return LeaseTable(core: core, runtime: runtime, tenant: tenant)
    }

    func authorize(_ path: String, as action: Action? = nil, in table: LeaseTable, call: inout Call) throws(KMSError) {
        let target = table.target(path)
        call.record.describe(target)
        try core.authorize(target, as: action, call: &call)
    }
}

extension AccountLease {
    /// Rounded up, and zero once the lease has ended. `now` is in milliseconds since 1970.
    package func secondsLeft(at now: Int64) -> Int64 { state == .ended ? 0 : max(0, (expiresAt - now + 999) / 1000) }

    /// The life that the creation or the latest renewal has granted, rounded up. Clients compare it with what they
    /// have asked for, so the wait for the database is deducted only if it took more than a hundredth.
    package func secondsGranted(at now: Int64) -> Int64 {
        let start = renewedAt == 0 ? createdAt : renewedAt
        let granted = expiresAt - start
        return (now - start) * 100 <= granted ? (granted + 999) / 1000 : secondsLeft(at: now)
    }
}
