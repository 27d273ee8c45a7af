import InMemoryTables
import KeyModel
import Raft
import Testing

@Suite("The selector of transit mounts")
struct MountSelectorTests {
    private static let ann = "spiffe://d/ann"

    private static func statement(
        _ effect: PolicyStatement.Effect = .allow, _ word: String = "use", mount: String? = nil, name: String? = nil
    ) throws -> PolicyStatement {
        let keys = KeySelector(
            tenant: try TenantName("acme"), mount: try mount.map { try MountPattern(parsing: $0) },
            name: try name.map { try NamePattern(parsingInMount: $0) })
        return PolicyStatement(
            id: effect.rawValue, effect: effect, principals: [try PrincipalPattern(parsing: ann)],
            actions: [try ActionSelector(parsing: word)], keys: keys)
    }

    /// The names in Claviger of keys, by their paths.
    private static let keys = [
        ("", "orders"), ("", "sops-notes"), ("transit/Orders", "transit-orders-1"), ("sops/main", "sops-main-1"),
        ("sops/prod-main", "sops-prod-main-1"), ("sops-prod/main", "sops-prod-main-2"), ("Sops/main", "sops-main-2"),
        ("teams/shop/main", "teams-shop-main-1"),
    ]

    @Test(
        arguments: [
            ("sops", nil, ["sops-main-1", "sops-prod-main-1"]),
            ("sops/", "main", ["sops-main-1"]),
            ("sops-prod", nil, ["sops-prod-main-2"]),
            ("transit", nil, ["orders", "sops-notes", "transit-orders-1"]),
            ("transit", "O*", ["transit-orders-1"]),
            ("teams", nil, []),
            ("teams/*", nil, ["teams-shop-main-1"]),
            (nil, "sops-*", ["sops-notes", "sops-main-1", "sops-prod-main-1", "sops-prod-main-2", "sops-main-2"]),
        ] as [(String?, String?, [String])])
    func `a mount is selected by its whole path, and a name alone keeps its meaning`(
        mount: String?, name: String?, expected: [String]
    ) throws {
        let statement = try Self.statement(mount: mount, name: name)
        var selected: [String] = []
        for (spelling, own) in Self.keys {
            let target = AccessTarget(try KeyName(parsing: "eu/acme/\(own)"), tags: [], spelling: spelling)
            if statement.selects(target, for: .decrypt) { selected.append(own) }
        }
        #expect(selected == expected)
    }

    @Test(
        arguments: [
            ("sops", nil, ["sops"]),
            ("sops*", "main", ["sops", "sops-prod"]),
            (nil, "orders", ["transit"]),
            (nil, "sops-*", ["transit", "sops", "sops-prod"]),
            (nil, "sops-main-63aa00b9bde4", ["transit", "sops"]),
            (nil, nil, ["transit", "sops", "sops-prod", "teams/shop"]),
        ] as [(String?, String?, [String])])
    func `a caller has a right below the mounts that a statement can reach`(
        mount: String?, name: String?, expected: [String]
    ) throws {
        let allow = try Self.statement(mount: mount, name: name)
        #expect(try Self.mountsWithRights([allow]) == expected)
        let forbid = try Self.statement(.forbid, mount: "sops")
        #expect(try Self.mountsWithRights([allow, forbid]) == expected.filter { $0 != "sops" })
    }

    private static func mountsWithRights(_ statements: [PolicyStatement]) throws -> [String] {
        let policies = CompiledPolicies([Policy(name: "p", statements: statements)])
        return try ["transit", "sops", "sops-prod", "teams/shop"].filter { mount in
            let target = AccessTarget(placement: try PlacementName("eu"), tenant: try TenantName("acme"), mount: mount)
            return policies.allowsAnyPart(of: AccessRequest(principal: ann, action: .encrypt, target: target))
        }
    }

    @Test func `a forbid for one mount refuses a call that covers its tenant`() throws {
        let statements = [
            try Self.statement(.allow, "setLimit"), try Self.statement(.forbid, "setLimit", mount: "sops"),
        ]
        let policies = CompiledPolicies([Policy(name: "p", statements: statements)])
        let request = AccessRequest(
            principal: Self.ann, action: .setLimit, target: try AccessTarget(parsing: "eu/acme"))
        #expect(policies.refine(policies.decide(request), for: request).verdict == .forbidden)
    }

    @Test(arguments: ["readSecret", "manageMounts"])
    func `an action that the selector cannot limit is refused`(word: String) throws {
        #expect(try Self.statement(.allow, word, mount: "sops").problem?.reason == .ambiguousSelectors)
    }

    @Test(arguments: ["", "/", "sys", "a//b", "a b", "sops/+"])
    func `a text that can match no mount is refused`(text: String) {
        #expect(throws: KMSError.self) { try MountPattern(parsing: text) }
    }

    @Test func `approvers read the mount`() throws {
        let line = try Self.statement(mount: "sops", name: "Main").line
        #expect(line.hasSuffix("on keys with tenant acme, mount sops, name \"Main\""))
    }

    @Test func `a restore proposes the selector only to programs that know it`() throws {
        let items = try ["sops", nil].map {
            BackupItem.policy(Policy(name: "p", statements: [try Self.statement(mount: $0)]))
        }
        #expect(items.map(\.needsMarkedHistories) == [true, false])
    }

    @Test func `no replica stores the selector while one could ignore it`() throws {
        let body = KeyCommand.Body.putPolicy(Policy(name: "p", statements: [try Self.statement(mount: "sops")]))
        let command = KeyCommand(body, header: CommandHeader(proposedAt: 1, principal: "p"))
        var fixture = KeyFixture()
        _ = fixture.apply(.raiseFeatureLevel(FeatureLevel.mountSelectors - 1))
        guard case .rejected(.coded(let refusal)) = KeyStateMachine.apply(command, at: (1, 98), to: &fixture.table)
        else {
            Issue.record("the policy was stored")
            return
        }
        #expect(refusal.reason == .upgradeNotFinished)
        _ = fixture.apply(.raiseFeatureLevel(FeatureLevel.mountSelectors))
        #expect(KeyStateMachine.apply(command, at: (1, 99), to: &fixture.table) == .accepted)
    }
}
