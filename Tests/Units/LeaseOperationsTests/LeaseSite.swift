import AccessOperations
import KeyModel
import KeyReplication
import LeaseOperations
import LoginOperations
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

/// The tenant `eu/acme` with the database `orders` and its role `shop`. The test plays `claviger-database`.
struct LeaseSite: Sendable {
    static let orders = "eu/acme/database/config/orders"
    static let user = "spiffe://d/tenant/acme/user/shop"

    let federation: Federation
    let node: FederationNode
    let token: Token

    var leases: LeaseService { LeaseService(core: node.core, trustDomain: "d") }
    var databases: DatabaseService { DatabaseService(core: node.core) }
    var tokens: TokenService { TokenService(core: node.core, trustDomain: "d") }

    /// The workload has all rights on databases, and the user of `token` may only lease `shop`.
    static func run(engine: DatabaseRegistration.Engine = .postgresql, _ body: (LeaseSite) async throws -> Void)
        async throws
    {
        try await Federation.runAtHighestLevel { federation in
            let node = try #require(federation.leader)
            let all = Action.onDatabases + [.manageCredentials, .manageMounts]
            try await federation.allow(all.map { ActionSelector.action($0) })
            let credentials = CredentialService(core: node.core, trustDomain: "d")
            let tokens = TokenService(core: node.core, trustDomain: "d")
            let made = try await credentials.create(
                .token, for: "shop", in: "eu/acme", expiresAt: nil, idempotencyKey: [], in: node.context())
            let secret = try await tokens.activate(
                made.credential, secret: made.secret, of: "eu/acme", in: node.context())
            let found = try tokens.token(secret, at: #require(node.runtime))
            let site = LeaseSite(federation: federation, node: node, token: try #require(found))
            try await site.allow([.createLease], to: user, on: "database/creds/shop")
            try await site.register(engine: engine)
            try await body(site)
        }
    }

    /// Stores a policy that is named by the principal's last segment, in place of an earlier one.
    func allow(_ actions: [Action], to principal: String, on path: String) async throws {
        let statement = PolicyStatement(
            id: "s", effect: .allow, principals: [try PrincipalPattern(parsing: principal)],
            actions: actions.map { ActionSelector.action($0) },
            secrets: SecretSelector(path: try PathPattern(parsing: path)))
        let policy = Policy(name: "of-\(principal.split(separator: "/").last ?? "")", statements: [statement])
        _ = try await node.policies.putPolicy(
            policy, placement: "eu", idempotencyKey: [], in: node.context(Federation.operatorID))
    }

    /// Each role has a ttl of one hour, and lasts at most two.
    @discardableResult
    func register(
        _ name: String = orders, engine: DatabaseRegistration.Engine = .postgresql, roles: [String] = ["shop"],
        marks: [String] = ["first"]
    ) async throws -> RegisteredDatabase {
        let terms = roles.map { DatabaseRegistration.Role(name: $0, ttl: 3600, maximumTTL: 7200) }
        return try await databases.register(
            DatabaseName(parsing: name), engine: engine, roles: terms, serverMarks: marks, context: node.context())
    }

    // MARK: The program

    func work(of name: String = orders, skipping: [String] = []) async throws -> [DatabaseWork] {
        try await databases.work(
            for: DatabaseName(parsing: name), wait: .zero, skipping: skipping, context: node.context())
    }

    /// Waits for work, which must be one step.
    func nextStep(of name: String = orders) async throws -> DatabaseWork {
        let found = try await databases.work(
            for: DatabaseName(parsing: name), wait: .seconds(10), skipping: [], context: node.context())
        try #require(found.count == 1)
        return found[0]
    }

    func confirm(_ work: [DatabaseWork], failed: Bool = false, missing: [String] = [], of name: String = orders)
        async throws
    {
        let outcomes = work.map {
            DatabaseWork.Outcome($0.step, of: $0.lease.id, revision: $0.lease.generation, hasFailed: failed)
        }
        try await databases.confirm(
            outcomes, missing: missing, of: DatabaseName(parsing: name), context: node.context())
    }

    // MARK: Callers

    func request(_ role: String = "shop", with token: Token? = nil, within time: Duration = .seconds(20)) async throws
        -> LeasedAccount
    {
        try await leases.create(
            role: role, in: "database", for: token ?? self.token, context: node.context(within: time))
    }

    /// An active lease.
    func lease(_ role: String = "shop", with token: Token? = nil, of name: String = orders) async throws -> AccountLease
    {
        async let account = request(role, with: token)
        try await confirm([nextStep(of: name)], of: name)
        return try await account.lease
    }

    func renew(_ lease: AccountLease, by seconds: Int64, within time: Duration = .seconds(20)) async throws
        -> LeaseRenewal
    {
        try await leases.renew(
            lease.id, by: seconds, of: lease.tenant, in: federation.eu, context: node.context(within: time))
    }

    @discardableResult
    func revoke(_ lease: AccountLease, as principal: String = Federation.workload) async throws -> LeaseRevocation {
        try await leases.revoke(
            lease.id, of: lease.tenant, in: federation.eu, wait: .zero, context: node.context(principal))
    }

    @discardableResult
    func revoke(all scope: String, isForced: Bool = false, as principal: String = Federation.workload) async throws
        -> LeaseRevocation
    {
        try await leases.revoke(
            LeaseScope(parsing: scope), isForced: isForced, within: .seconds(20), wait: .zero,
            context: node.context(principal))
    }

    func list(_ scope: String = "eu/acme", as principal: String = Federation.workload) async throws -> [AccountLease] {
        try await leases.list(LeaseScope(parsing: scope), context: node.context(principal))
    }

    /// Runs the leader's sweeper until a step waits for the database.
    func sweep() async throws -> DatabaseWork {
        let sweeper = LeaseSweeper(core: node.core, trustDomain: "d") { _, _ in }
        let task = Task { await sweeper.run(every: .milliseconds(10)) }
        defer { task.cancel() }
        return try await nextStep()
    }
}
