import InMemoryTables
import KeyModel
import Raft
import Testing

@Suite("Rights on secrets")
struct SecretRightsTests {
    private static let ann = "spiffe://d/ann"

    private static func statement(
        _ effect: PolicyStatement.Effect = .allow, _ words: String = "secrets", keys: KeySelector = .any,
        tenant: String? = nil, path: String? = nil, when: [ContextCondition] = []
    ) throws -> PolicyStatement {
        let secrets = SecretSelector(
            tenant: try tenant.map { try TenantName($0) }, path: try path.map { try PathPattern(parsing: $0) })
        return PolicyStatement(
            id: "s", effect: effect, principals: [try PrincipalPattern(parsing: ann)],
            actions: try words.split(separator: " ").map { try ActionSelector(parsing: String($0)) }, keys: keys,
            secrets: tenant == nil && path == nil ? nil : secrets, conditions: when)
    }

    /// The policies are named `p0`, `p1` and so on.
    private static func compiled(_ statements: [PolicyStatement]) -> CompiledPolicies {
        CompiledPolicies(statements.enumerated().map { Policy(name: "p\($0.offset)", statements: [$0.element]) })
    }

    private static func request(_ action: Action, _ name: String, narrowing: [String]? = nil) throws -> AccessRequest {
        let target = action.scope == .secret ? try AccessTarget(parsingSecret: name) : try AccessTarget(parsing: name)
        return AccessRequest(principal: ann, action: action, target: target, narrowing: narrowing)
    }

    private static func allows(
        _ policies: CompiledPolicies, _ action: Action, _ name: String, narrowing: [String]? = nil
    ) throws -> Bool {
        let asked = try request(action, name, narrowing: narrowing)
        return policies.refine(policies.decide(asked), for: asked).isAllowed
    }

    @Test func `no older group has a new action`() {
        let older = [ActionGroup.use, .manage, .admin, .read, .destroy].flatMap(\.actions)
        let scopes = Set(older.map(\.scope))
        #expect(scopes.isDisjoint(with: [.secret, .tenant, .ownIdentity]))
        let members: [Action] = [
            .readSecret, .createSecret, .updateSecret, .deleteSecret, .destroySecret, .describeSecret, .listSecrets,
            .configureSecret,
        ]
        #expect(ActionGroup.secrets.actions == members)
    }

    @Test(arguments: ["login", "useToken"]) func `a policy cannot name what no policy decides`(word: String) {
        #expect(throws: KMSError(.invalidRequest, "")) { try ActionSelector(parsing: word) }
    }

    @Test(arguments: [
        ("secret/shop/*", "secret/shop/a/b", true), ("secret/shop/*", "secret/shop", false),
        ("secret/shop/*", "secret/shopping/a", false), ("secret/*/db", "secret/a/b/db", true),
        ("secret/shop", "secret/Shop", false), ("secret/caf\u{e9}", "secret/cafe\u{301}", false),
        ("secret/e*", "secret/e\u{301}", true), ("secret/shop/*", "secret/shop/", true),
        ("secret/shop/*", "secret/", false), ("secret/*/db", "secret/a/", false),
    ])
    func `a pattern compares bytes`(pattern: String, path: String, expected: Bool) throws {
        #expect(try PathPattern(parsing: pattern).covers(path) == expected)
    }

    @Test(arguments: ["", "secret", "secret/", "/secret/a", "secret//a", "secret/../a", "secret/./a", "secret/a\n"])
    func `a pattern that can match no secret is refused`(pattern: String) {
        #expect(throws: KMSError(.invalidRequest, "")) { try PathPattern(parsing: pattern) }
    }

    @Test func `each selector limits its own actions, and a tenant limits all`() throws {
        let acme = try TenantName("acme")
        let orders = KeySelector(tenant: acme, name: try NamePattern(parsing: "orders"))
        let both = Self.compiled([try Self.statement(.allow, "use secrets", keys: orders, tenant: "acme", path: "s/a")])
        #expect(try Self.allows(both, .encrypt, "eu/acme/orders") && Self.allows(both, .readSecret, "eu/acme/s/a"))
        #expect(try !Self.allows(both, .encrypt, "eu/acme/other") && !Self.allows(both, .readSecret, "eu/acme/s/b"))
        for statement in [
            try Self.statement(.allow, "secrets manageMounts", keys: KeySelector(tenant: acme)),
            try Self.statement(.allow, "secrets manageMounts", tenant: "acme"),
        ] {
            let policies = Self.compiled([statement])
            #expect(statement.ambiguity == nil)
            for (tenant, expected) in [("acme", true), ("bank", false)] {
                #expect(try Self.allows(policies, .readSecret, "eu/\(tenant)/s/a") == expected)
                #expect(try Self.allows(policies, .manageMounts, "eu/\(tenant)") == expected)
            }
        }
    }

    @Test(arguments: PolicyStatement.Effect.allCases)
    func `a statement with two readings is refused`(effect: PolicyStatement.Effect) throws {
        let acme = KeySelector(tenant: try TenantName("acme"))
        let named = KeySelector(name: try NamePattern(parsing: "a*"))
        let tagged = KeySelector(tags: [KeyTag(key: "a", value: "b")])
        let statements = [
            try Self.statement(effect, "read", tenant: "acme"), try Self.statement(effect, "use secrets", path: "s/*"),
            try Self.statement(effect, "use secrets", keys: named), try Self.statement(effect, keys: tagged),
            try Self.statement(effect, keys: named, path: "s/*"), try Self.statement(effect, keys: acme, path: "s/*"),
            try Self.statement(effect, "use", keys: acme, tenant: "acme"),
            try Self.statement(effect, "use secrets", keys: acme, tenant: "bank"),
            try Self.statement(effect, "secrets manageMounts", path: "s/*"),
            try Self.statement(effect, "createSecretId", keys: named),
            try Self.statement(effect, "decrypt readSecret", when: [ContextCondition(key: "a", test: .present)]),
        ]
        for statement in statements { #expect(statement.problem?.reason == .ambiguousSelectors, "\(statement.line)") }
    }

    @Test func `an older group refuses the selector and the group`() throws {
        for statement in [try Self.statement(.forbid, "use", tenant: "acme"), try Self.statement()] {
            var fixture = KeyFixture()
            _ = fixture.apply(.raiseFeatureLevel(FeatureLevel.keyLifecycle))
            let body = KeyCommand.Body.putPolicy(Policy(name: "p", statements: [statement]))
            let command = KeyCommand(body, header: CommandHeader(proposedAt: 1, principal: "p"))
            guard case .rejected(.coded(let refusal)) = KeyStateMachine.apply(command, at: (1, 99), to: &fixture.table)
            else {
                Issue.record("stored: \(statement.line)")
                continue
            }
            #expect(refusal.reason == .upgradeNotFinished)
        }
    }

    @Test func `approvers read which secrets a statement selects`() throws {
        let line = try Self.statement(tenant: "acme", path: "s/\u{e9}*").line
        #expect(line.hasPrefix("s: allow [secrets] to [spiffe://d/ann] on secrets with tenant acme, path \"s/"))
        #expect(line.unicodeScalars.allSatisfy { $0.isASCII })
        #expect(try Self.statement().line.hasSuffix("in the whole placement"))
    }

    @Test func `a change to a folder is refused by a forbid for any part of it`() throws {
        let policies = Self.compiled([try Self.statement(), try Self.statement(.forbid, path: "s/*/root")])
        #expect(try !Self.allows(policies, .configureSecret, "eu/acme/s/"))
        #expect(try Self.allows(policies, .configureSecret, "eu/acme/t/"))
        #expect(try Self.allows(policies, .describeSecret, "eu/acme/s/"))
        let part = Self.compiled([try Self.statement(path: "s/a/*")])
        #expect(try !Self.allows(part, .configureSecret, "eu/acme/s/") && !Self.allows(part, .readSecret, "eu/acme/s/"))
    }

    @Test func `the list of a tenant or a placement is open to whoever may list a part of it`() throws {
        let own = try Self.statement(tenant: "acme", path: "s/a/*")
        func allows(_ action: Action, in tenant: String?, by statements: [PolicyStatement]) throws -> Bool {
            let policies = Self.compiled(statements)
            let target = AccessTarget(placement: try PlacementName("eu"), tenant: try tenant.map { try TenantName($0) })
            let asked = AccessRequest(principal: Self.ann, action: action, target: target, narrowing: nil)
            return policies.refine(policies.decide(asked), for: asked).isAllowed
        }
        #expect(try allows(.listSecrets, in: "acme", by: [own]))
        #expect(try allows(.listSecrets, in: nil, by: [own]))
        #expect(try !allows(.listSecrets, in: "bank", by: [own]))
        #expect(try !allows(.readSecret, in: "acme", by: [own]))
        let forbid = try Self.statement(.forbid, path: "s/*")
        #expect(try !allows(.listSecrets, in: "acme", by: [own, forbid]))
    }

    @Test func `only the named policies allow a narrowed request, and all forbid it`() throws {
        let policies = Self.compiled([
            try Self.statement(path: "s/a/*"), try Self.statement(path: "s/b/*"),
            try Self.statement(.forbid, path: "s/a/root"),
        ])
        #expect(try Self.allows(policies, .readSecret, "eu/acme/s/a/1", narrowing: ["p0"]))
        #expect(try !Self.allows(policies, .readSecret, "eu/acme/s/b/1", narrowing: ["p0"]))
        #expect(try !Self.allows(policies, .readSecret, "eu/acme/s/a/root", narrowing: ["p0"]))
        #expect(try !Self.allows(policies, .listSecrets, "eu/acme/s/b/", narrowing: ["p0"]))
        #expect(try !Self.allows(policies, .listSecrets, "eu/acme/s/", narrowing: []))
        #expect(try !policies.allowsAnyPart(of: Self.request(.readSecret, "eu/acme/s/", narrowing: ["p2"])))
    }

    /// No pattern has the letter `x`, and the paths are long enough for every way to meet or avoid a pattern.
    @Test(arguments: [1, 2] as [UInt64]) func `a folder is judged as the secrets in it are`(seed: UInt64) throws {
        var random = Randomness(seed: seed)
        let patterns = ["*", "s/*", "s/a", "s/a*", "s/a/*", "s/a/b", "s/*/b", "s/*b", "*/a/*", "s/b/*/a", "t/*"]
        let names = ["a", "b", "x", "ax", "xb"]
        let pairs = names.flatMap { first in names.map { "\(first)/\($0)" } }
        let tails = names + pairs + pairs.flatMap { pair in names.map { "\(pair)/\($0)" } }
        var seen: Set<SecretVisibility.Coverage> = []
        for _ in 0..<40 {
            let statements = try (0..<3).map { _ in
                try Self.statement(random.pick([.allow, .allow, .forbid]), path: random.pick(patterns))
            }
            let policies = Self.compiled(statements)
            let folder = random.pick(["s/", "s/a/", "s/b/", "s/x/"])
            var request = try Self.request(.listSecrets, "eu/acme/\(folder)")
            let visibility = policies.secretVisibility(for: request)
            var shown = 0
            for tail in tails {
                request.target.secret = folder + tail
                let isAllowed = PolicyEvaluator.decide(request, policies: policies.policies).isAllowed
                #expect(visibility.shows(folder + tail) == isAllowed)
                if isAllowed { shown += 1 }
            }
            let expected: SecretVisibility.Coverage = shown == 0 ? .nothing : shown == tails.count ? .whole : .part
            let cell: Comment = "\(folder) under \(statements.map(\.line))"
            #expect(visibility.coverage(ofFolder: folder) == expected, cell)
            #expect(try Self.allows(policies, .listSecrets, "eu/acme/\(folder)") == (shown > 0), cell)
            seen.insert(expected)
        }
        #expect(seen.count == 3)
    }

    @Test func `an auditor of one tenant is not shown the paths of another`() throws {
        let own = try Self.statement(.allow, "createReport", keys: KeySelector(tenant: try TenantName("acme")))
        let policies = Self.compiled([own, try Self.statement(tenant: "acme"), try Self.statement(tenant: "bank")])
        let visibility = Visibility(
            of: try PlacementName("eu"), to: Self.ann, for: .createReport, by: policies, isOperator: false)
        #expect(visibility.filter(policies.policies, keys: []).map(\.name) == ["p0", "p1"])
    }
}
