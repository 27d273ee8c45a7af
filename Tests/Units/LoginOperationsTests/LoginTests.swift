import AccessOperations
import Audit
import Cluster
import KeyModel
import KeyReplication
import LoginOperations
import ServiceCore
import ServiceHarness
import Synchronization
import TestSupport
import Testing

extension FederationNode {
    fileprivate var tokens: TokenService { TokenService(core: core, trustDomain: "d") }
    fileprivate var logins: LoginService { LoginService(core: core, trustDomain: "d") }

    fileprivate func rowCount(_ kind: String) throws -> Int {
        try #require(runtime).view.resourceCount(of: #require(core.resourceCatalog.kind(named: kind)).number)
    }

    fileprivate func userToken(of scope: String = "eu/acme") async throws -> Token {
        let made = try await CredentialService(core: core, trustDomain: "d").create(
            .token, for: "shop", in: scope, expiresAt: nil, idempotencyKey: [], in: context())
        let secret = try await tokens.activate(made.credential, secret: made.secret, of: scope, in: context())
        let found = try tokens.token(secret, at: #require(runtime))
        return try #require(found)
    }

    fileprivate func child(of parent: Token, ttl: Int64 = 0, period: Int64 = 0) async throws -> IssuedToken {
        var request = ChildTokenRequest()
        request.ttl = ttl
        request.period = period
        return try await tokens.createChild(of: parent, request, in: context())
    }

    fileprivate func isValid(_ issued: IssuedToken) throws -> Bool {
        try tokens.token(issued.secret, at: #require(runtime)) != nil
    }

    /// Stores the AppRole `web`, and returns a login with a new secret id.
    fileprivate func appRole() async throws -> LoginAttempt {
        let document = "{type: approle, roles: [{name: web, roleID: web}]}"
        _ = try await logins.put("apps", document: document, in: "eu/acme", idempotencyKey: [], in: context())
        var attempt = LoginAttempt(method: "apps")
        attempt.roleID = "web"
        attempt.secretID = try await logins.createSecretID(
            ofRole: "web", in: "apps", of: TenantName("acme"), in: PlacementName("eu"), SecretIDRequest(), in: context()
        ).secret
        return attempt
    }

    fileprivate func logIn(_ attempt: LoginAttempt) async throws -> IssuedToken {
        try await logins.logIn(attempt, to: TenantName("acme"), at: #require(runtime), in: context())
    }
}

@Suite("Tokens and logins over time, under lag and at their limits", .serialized, .timeLimit(.minutes(5)))
struct LoginTests {
    private func run(_ body: (Federation, FederationNode) async throws -> Void) async throws {
        try await Federation.runAtHighestLevel { federation in
            try await federation.allow([.action(.manageCredentials), .action(.createSecretId)])
            try await body(federation, try #require(federation.leader))
        }
    }

    @Test func `no login is refused because others run at the same time`() async throws {
        try await run { _, node in
            let attempt = try await node.appRole()
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in 0..<40 { group.addTask { _ = try await node.logIn(attempt) } }
                try await group.waitForAll()
            }
            // Every entry of a login leaves a record, including one that is refused.
            let records = try node.records().filter { $0.action == Action.login.rawValue }
            let refused = records.filter { $0.outcome != .done }
            #expect(refused.isEmpty)
            #expect(try node.rowCount("token") == 40)
        }
    }

    @Test func `a holder that has not heard of a role's removal logs nobody in`() async throws {
        try await run { federation, leader in
            let attempt = try await leader.appRole()
            let laggard = federation.followers[0]
            try await federation.follow(#require(leader.runtime).appliedToken)
            await federation.slow(laggard, by: .milliseconds(100))
            try await leader.logins.remove(
                "apps", role: "web", in: "eu/acme", idempotencyKey: [], in: leader.context())
            await #expect(throws: LoginRefusal.self) { try await laggard.logIn(attempt) }
            #expect(try leader.rowCount("token") == 0)
        }
    }

    @Test func `only a periodic token outlives the longest life`() async throws {
        try await run { _, node in
            let user = try await node.userToken()
            let plain = try await node.child(of: user)
            let periodic = try await node.child(of: user, period: 768 * 3600)
            node.clocks.wall.store(700 * Milliseconds.hour, ordering: .relaxed)
            for issued in [plain, periodic] {
                let lease = try await node.tokens.renew(.own, by: 0, for: issued.lease.token, in: node.context())
                #expect(lease.warnings.isEmpty == (issued.lease.token.row.lifetime.period != 0))
            }
            node.clocks.wall.store(769 * Milliseconds.hour, ordering: .relaxed)
            #expect(try [node.isValid(plain), node.isValid(periodic)] == [false, true])
        }
    }

    @Test func `the limit of tokens holds for each tenant alone`() async throws {
        try await run { _, node in
            let tokens = TokenService(core: node.core, trustDomain: "d", tokensOfTenant: 1)
            let user = try await node.userToken()
            let first = try await tokens.createChild(of: user, ChildTokenRequest(), in: node.context())
            let error = await refusal { try await tokens.createChild(of: user, .init(), in: node.context()) }
            #expect(error?.code == .quotaExceeded)
            _ = try await tokens.createChild(of: node.userToken(of: "eu/other"), .init(), in: node.context())
            try await tokens.revoke(.own, for: first.lease.token, in: node.context())
            _ = try await tokens.createChild(of: user, ChildTokenRequest(), in: node.context())
        }
    }

    @Test func `the last of the longest chain of tokens is valid, and has no children`() async throws {
        try await run { _, node in
            var last = try await node.child(of: node.userToken())
            for _ in 1..<64 { last = try await node.child(of: last.lease.token) }
            #expect(try node.isValid(last))
            let error = await refusal { try await node.child(of: last.lease.token) }
            #expect(error?.code == .quotaExceeded)
        }
    }

    @Test func `the leader removes the rows of ended tokens, and no others`() async throws {
        try await run { _, node in
            let user = try await node.userToken()
            let kept = try await node.child(of: node.child(of: user).lease.token)
            let parent = try await node.child(of: user).lease.token
            for _ in 0..<30 { _ = try await node.child(of: parent) }
            let login = try await node.logIn(node.appRole()).lease.token
            _ = try await node.tokens.wrap([1], to: "p", forSeconds: 3600, by: login, in: node.context())
            let former = try await node.userToken()
            _ = try await node.child(of: former)
            for token in [parent, former] { try await node.tokens.revoke(.own, for: token, in: node.context()) }
            try await node.logins.remove("apps", role: "", in: "eu/acme", idempotencyKey: [], in: node.context())

            let sweeper = TokenSweeper(core: node.core, trustDomain: "d") { _, _ in }
            let task = Task { await sweeper.run(every: .milliseconds(10), rest: .milliseconds(10)) }
            defer { task.cancel() }
            let kinds = ["token", "token-tenant", "user-token", "wrapped-answer", "secret-id"]
            try await eventually("only the rows of valid tokens are left") {
                try kinds.map(node.rowCount) == [2, 2, 1, 0, 0]
            }
            #expect(try node.isValid(kept))
        }
    }

    @Test func `a token's row is read back, and no part of it is`() async throws {
        try await run { _, node in
            var request = ChildTokenRequest()
            request.policies = ["shop"]
            request.metadata = [("é", "1")]
            let parent = try await node.child(of: node.userToken()).lease.token
            let body = try await node.tokens.createChild(of: parent, request, in: node.context()).lease.token.row
                .body
            #expect(TokenRow(body: body)?.body == body)
            let accepted = body.indices.filter { TokenRow(body: Array(body[..<$0])) != nil }
            #expect(accepted.isEmpty && TokenRow(body: body + [0]) == nil)
        }
    }
}
