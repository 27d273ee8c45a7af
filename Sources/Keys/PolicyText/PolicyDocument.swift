package import KeyModel
import YAMLGuard

/// A policy as people write it, in YAML or JSON:
///
///     statements:
///       - id: clusters
///         effect: allow
///         principals: ["spiffe://example.org/workload/*"]
///         actions: [use, describeKey]
///         keys: {tenant: acme, name: "k8s*", tags: {team: platform}}
///         when: [{key: purpose, equals: backup}]
package enum PolicyDocument {
    private static let limit = 64 * 1024
    /// A text with more warnings has to be written anew anyhow.
    private static let maximumWarnings = 16

    /// The policy, with the text where that is not too long to be kept. Throws `invalidRequest` with one sentence that
    /// says what is wrong.
    package static func parse(_ text: String, name: String) throws(KMSError) -> Policy {
        guard text.utf8.count <= limit else { throw KMSError(.invalidRequest, "a policy has at most \(limit) bytes") }
        let statements: [PolicyStatement]
        do {
            statements = try PolicyReader(text, isStored: false).statements
        } catch {
            throw KMSError(.invalidRequest, "\(error)")
        }
        let isKept = text.utf8.count <= Policy.maximumDocumentBytes
        let policy = Policy(name: name, statements: statements, document: isKept ? text : "")
        if let problem = policy.problem { throw KMSError(problem) }
        return policy
    }

    /// What a person is shown: the text as it was written, if it was kept and still says what is stored, else one that
    /// does.
    package static func shown(_ policy: Policy) -> String {
        written(policy) == nil ? text(of: policy) : policy.document
    }

    /// The policy of a text that a node of any release has shown. What had no effect when it was stored has none here.
    package static func parseShown(_ text: String, name: String) throws(KMSError) -> Policy {
        do {
            return Policy(name: name, statements: try PolicyReader(text, isStored: true).statements)
        } catch {
            throw KMSError(.invalidRequest, "policy \(name): \(error)")
        }
    }

    /// What the writer of a stored policy probably did not mean, a sentence each: parts of its text that say nothing,
    /// for which it would be refused today, and what a policy of this placement cannot decide. The placement is empty
    /// for a policy of the federation.
    package static func warnings(about policy: Policy, of placement: String) -> [String] {
        let idle = written(policy)?.idle.prefix(maximumWarnings).map { "\($0); the policy was stored without it" } ?? []
        return idle + policy.statements.flatMap { $0.defects(in: placement) }.map(\.sentence)
    }

    /// The text that was kept, read, if it says what is stored.
    private static func written(_ policy: Policy) -> PolicyReader? {
        let reader = try? PolicyReader(policy.document, isStored: true)
        return reader?.statements == policy.statements ? reader : nil
    }

    /// A document that gives the statements of this policy again.
    package static func text(of policy: Policy) -> String {
        YAMLOutput.mapping(["statements": .list(policy.statements.map(output))]).document
    }

    private static func output(_ statement: PolicyStatement) -> YAMLOutput {
        var members: [String: YAMLOutput] = [
            "id": .text(statement.id), "effect": .text(statement.effect.rawValue),
            "principals": .list(statement.principals.map { .text($0.text) }),
            "actions": .list(statement.actions.map { .text($0.rawValue) }),
        ]
        if statement.keys != .any { members["keys"] = output(statement.keys) }
        if let secrets = statement.secrets { members["secrets"] = output(secrets) }
        if !statement.conditions.isEmpty { members["when"] = .list(statement.conditions.map(output)) }
        return .mapping(members)
    }

    private static func output(_ keys: KeySelector) -> YAMLOutput {
        var members: [String: YAMLOutput] = [:]
        members["placement"] = keys.placement.map { .text($0.rawValue) }
        members["tenant"] = keys.tenant.map { .text($0.rawValue) }
        members["mount"] = keys.mount.map { .text($0.text) }
        members["name"] = keys.name.map { .text($0.text) }
        let tags = keys.tags.map { ($0.key, YAMLOutput.text($0.value)) }
        if !tags.isEmpty { members["tags"] = .mapping(Dictionary(tags) { first, _ in first }) }
        return .mapping(members)
    }

    private static func output(_ secrets: SecretSelector) -> YAMLOutput {
        var members: [String: YAMLOutput] = [:]
        members["tenant"] = secrets.tenant.map { .text($0.rawValue) }
        members["path"] = secrets.path.map { .text($0.text) }
        return .mapping(members)
    }

    private static func output(_ condition: ContextCondition) -> YAMLOutput {
        let test: (key: String, value: YAMLOutput) =
            switch condition.test {
            case .present: ("present", .flag(true))
            case .equals(let text): ("equals", .text(text))
            case .prefix(let text): ("prefix", .text(text))
            }
        return .mapping(["key": .text(condition.key), test.key: test.value])
    }
}
