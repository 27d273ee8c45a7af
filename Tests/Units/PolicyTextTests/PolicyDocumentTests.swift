import Foundation
import KeyModel
import PolicyText
import TestSupport
import Testing

@Suite("Policy documents")
struct PolicyDocumentTests {
    static let full = """
        statements:
          - id: clusters
            effect: allow
            principals: ["spiffe://example.org/workload/*", "spiffe://example.org/operator/ann"]
            actions: [use, describeKey]
            keys: {placement: eu, tenant: acme, name: "k8s*", tags: {team: platform, tier: gold}}
            when:
              - {key: purpose, equals: backup}
              - {key: host, prefix: "db-"}
              - {key: run, present: true}
          - id: never
            effect: forbid
            principals: ["spiffe://example.org/workload/eve"]
            actions: [decrypt]
        """

    @Test func `what is read is what is written, and the text of it is read as the same`() throws {
        let policy = try PolicyDocument.parse(Self.full, name: "shop")
        #expect(
            policy.statements.map(\.id) == ["clusters", "never"]
                && policy.statements.map(\.effect) == [.allow, .forbid])
        let first = policy.statements[0]
        #expect(first.actions == [.group(.use), .action(.describeKey)] && first.principals.count == 2)
        #expect(first.keys.tags == [KeyTag(key: "team", value: "platform"), KeyTag(key: "tier", value: "gold")])
        #expect(
            first.conditions == [
                ContextCondition(key: "purpose", test: .equals("backup")),
                ContextCondition(key: "host", test: .prefix("db-")), ContextCondition(key: "run", test: .present),
            ])
        #expect(policy.statements[1].keys == .any)
        #expect(PolicyDocument.text(of: policy) == Self.fullAgain)
        let again = try PolicyDocument.parse(Self.fullAgain, name: "shop")
        #expect(again.statements == policy.statements)
    }

    /// What is made of the statements alone.
    private static let fullAgain = """
        statements:
        - actions:
          - use
          - describeKey
          effect: allow
          id: clusters
          keys:
            name: k8s*
            placement: eu
            tags:
              team: platform
              tier: gold
            tenant: acme
          principals:
          - spiffe://example.org/workload/*
          - spiffe://example.org/operator/ann
          when:
          - equals: backup
            key: purpose
          - key: host
            prefix: db-
          - key: run
            present: true
        - actions:
          - decrypt
          effect: forbid
          id: never
          principals:
          - spiffe://example.org/workload/eve

        """

    @Test func `a policy is shown as it was written, unless its text is too long or says something else`() throws {
        let written = "# Who may\n\n" + Self.full.replacing("effect: forbid", with: "effect: forbid  # for ever")
        var policy = try PolicyDocument.parse(written, name: "shop")
        #expect(PolicyDocument.shown(policy) == written)

        policy.document = policy.document.replacing("[decrypt]", with: "[encrypt]")
        #expect(PolicyDocument.shown(policy) == PolicyDocument.text(of: policy))
        policy.document = ""
        #expect(PolicyDocument.shown(policy) == PolicyDocument.text(of: policy))

        let long = written + String(repeating: "#", count: Policy.maximumDocumentBytes)
        let kept = try PolicyDocument.parse(long, name: "shop")
        #expect(kept.document.isEmpty && kept.statements == policy.statements)
        #expect(PolicyDocument.shown(kept) == PolicyDocument.text(of: policy))
        policy.document = long
        #expect(policy.problem?.message.contains("more than 24576 bytes") == true)
    }

    @Test func `the manual's policy for a Kubernetes plugin allows what the plugin does, and nothing else`() throws {
        let page = try String(
            contentsOfFile: "\(SourceTree.root)/docs/reference/kubernetes-plugin.md", encoding: .utf8)
        let block = try #require(page.firstMatch(of: /cat > kubernetes.yaml <<'END'\n((?s).*?)\n *END/))
        let policy = try PolicyDocument.parse(String(block.1), name: "kubernetes")
        let statement = try #require(policy.statements.first)
        #expect(policy.statements.count == 1 && statement.effect == .allow)
        #expect(statement.actions == [.action(.encrypt), .action(.decrypt), .action(.describeKey)])
        #expect(statement.principals.contains { $0.matches("spiffe://claviger.local/workload/kms-prod-1") })
        #expect(statement.keys.tenant?.rawValue == "acme" && statement.keys.name?.text == "kubernetes")
    }

    @Test func `JSON is read as well`() throws {
        let text =
            #"{"statements": [{"id": "a", "effect": "allow", "principals": ["spiffe://e.org/w"], "actions": ["use"]}]}"#
        #expect(try PolicyDocument.parse(text, name: "shop").statements.count == 1)
    }

    static func statement(_ change: (old: String, new: String)) -> String {
        "statements: [{id: a, effect: allow, principals: [\"spiffe://e.org/w\"], actions: [use]}]"
            .replacing(change.old, with: change.new)
    }

    static let refusals: [(text: String, says: String)] = [
        ("", "the policy: is empty"), ("statements: [", "did not find expected node content"),
        ("- 1", "the policy: expected a mapping"), ("statements: 5", "statements: expected a list"),
        ("statements: []", "1 to 64 statements"), ("{}", "'statements' is missing"),
        (statement(("id: a, ", "")), "'id' is missing"), (statement(("effect: allow, ", "")), "'effect' is missing"),
        (statement(("effect: allow", "effect: maybe")), "'maybe' is not a known value; expected one of: allow, forbid"),
        (statement(("id: a", "id: \"A b\"")), "an id is 1-63"),
        (statement(("[use]", "[encript]")), "not an action; did you mean 'encrypt'?"),
        (statement(("[use]", "[]")), "at least one action"),
        (statement(("[use]", "use")), "actions: expected a list, such as [a, b]"),
        (statement(("[\"spiffe://e.org/w\"]", "[]")), "principals are needed"),
        (statement(("spiffe://e.org/w", "ann")), "a principal is spiffe://"),
        (statement(("spiffe://e.org/w", "spiffe://e.org/w*")), "a lone '*'"),
        (statement(("[use]", "[use], keys: {placement: \"E U\"}")), "placement"),
        (statement(("[use]", "[use], when: [{key: a}]")), "one of equals, prefix and present"),
        (statement(("[use]", "[use], when: [{key: a, equals: b, prefix: c}]")), "one of equals, prefix and present"),
        (String(repeating: "#", count: 70_000), "at most 65536 bytes"),
    ]

    @Test(arguments: refusals)
    func `what is wrong is said in one clear sentence`(text: String, says: String) throws {
        let error = #expect(throws: KMSError.self) { try PolicyDocument.parse(text, name: "shop") }
        let message = try #require(error?.message)
        #expect(error?.code == .invalidRequest)
        #expect(message.contains(says), "\(message)")
        #expect(!message.contains("\n") && message.utf8.count <= 400)
    }

    /// What was once taken and said nothing, with the sentence that refuses it.
    static let idle: [(text: String, sentence: String)] = [
        (
            statement(("[use]", "[use], keys: {tenants: acme}")),
            "statements[0].keys.tenants: unknown field; did you mean 'tenant'? expected one of: placement, tenant, "
                + "name, tags, mount"
        ),
        (
            statement(("[use]", "[use], key: {tenant: acme}")),
            "statements[0].key: unknown field; did you mean 'keys'? expected one of: id, effect, principals, actions, "
                + "keys, secrets, when"
        ),
        (statement(("[use]", "[use], keys: {tenant: }")), "statements[0].keys.tenant: is empty"),
        (
            statement(("[use]", "[use], keys: {tenant: null}")),
            "statements[0].keys.tenant: is null; omit the field, or write 'null' in quotes if that is its value"
        ),
        (statement(("[use]", "[use], keys: ")), "statements[0].keys: is empty"),
        (
            statement(("[use]", "[use], keys: {}")),
            "statements[0].keys: selects nothing; leave it out if every key of the placement is meant"
        ),
        (
            statement(("[use]", "[use], keys: {tags: {}}")),
            "statements[0].keys.tags: selects nothing; leave it out if tags do not matter"
        ),
        (statement(("[use]", "[use], keys: {tags: {team: }}")), "statements[0].keys.tags.team: is empty"),
        (statement(("[use]", "[use], when: ")), "statements[0].when: is empty"),
        (
            statement(("[use]", "[use], when: [{key: a, present: true, equals: }]")),
            "statements[0].when[0].equals: is empty"
        ),
        (
            statement(("[use]", "[use], when: [{key: a, present: true, value: b}]")),
            "statements[0].when[0].value: unknown field; expected one of: key, equals, prefix, present"
        ),
        ("version: 2\n" + statement(("id: a", "id: a")), "version: unknown field; expected one of: statements"),
    ]

    @Test(arguments: idle)
    func `a selector that is misspelt or empty never means every key`(text: String, sentence: String) {
        let error = #expect(throws: KMSError.self) { try PolicyDocument.parse(text, name: "shop") }
        #expect(error?.message == "the policy: line 1: \(sentence)")
    }

    @Test(arguments: idle)
    func `a stored policy with such a text is shown as it was written, with a warning`(text: String, sentence: String)
        throws
    {
        // The statement as the text was understood when it was stored.
        var policy = try PolicyDocument.parse(Self.statement(("id: a", "id: a")), name: "shop")
        policy.document = text
        if text.contains("present") || text.contains("team") {
            let meant = text.replacing(", equals: }", with: "}").replacing(", value: b", with: "")
                .replacing("{team: }", with: "{team: \"\"}")
            policy.statements = try PolicyDocument.parse(meant, name: "shop").statements
        }
        #expect(PolicyDocument.shown(policy) == text)
        let warnings = PolicyDocument.warnings(about: policy, of: "eu")
        #expect(warnings == ["the policy: line 1: \(sentence); the policy was stored without it"])
    }

    @Test func `a statement about what its policy cannot decide is doubtful`() throws {
        let policy = try PolicyDocument.parse(Self.statement(("[use]", "[admin, manageNodes]")), name: "shop")
        let warning =
            "statement a names manageNodes, which is not an action on keys: only a policy of the federation decides it"
        #expect(PolicyDocument.warnings(about: policy, of: "eu") == [warning])
        #expect(PolicyDocument.warnings(about: policy, of: "").isEmpty)
        let keys = try PolicyDocument.parse(Self.statement(("[use]", "[use]")), name: "shop")
        #expect(PolicyDocument.warnings(about: keys, of: "eu").isEmpty)
        #expect(
            PolicyDocument.warnings(about: keys, of: "") == [
                "statement a names use, which is an action on keys: only a policy of their placement decides it"
            ])
    }

    @Test func `words that YAML takes for nothing or a truth value survive as names`() throws {
        for word in ["null", "yes", "1", "1.5", "2026-12-20"] {
            let tenant = word.replacing(".", with: "-")
            let text = Self.statement(("[use]", "[use], keys: {tenant: '\(tenant)', tags: {a: '\(word)'}}"))
            let policy = try PolicyDocument.parse(text, name: "shop")
            let again = try PolicyDocument.parse(PolicyDocument.text(of: policy), name: "shop")
            #expect(again.statements == policy.statements, "\(PolicyDocument.text(of: policy))")
        }
    }
}
