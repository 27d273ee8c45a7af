import KeyModel
import Sovereignty
import YAMLGuard

/// Reads a policy's text, and refuses what has no effect: if a misspelt selector were ignored, its statement would
/// apply to every key.
struct PolicyReader {
    private static let source = "the policy"

    private(set) var statements: [PolicyStatement] = []
    /// What has no effect in a stored policy: unknown keys, keys without a value, and selectors that select nothing. It
    /// was ignored when the policy was stored, and still is.
    private(set) var idle: [DocumentError] = []
    private let isStored: Bool

    init(_ text: String, isStored: Bool) throws(DocumentError) {
        self.isStored = isStored
        let fields = try fields(of: try YAMLValue(parsing: text, source: Self.source), "statements")
        for item in try fields.required("statements").items() { statements.append(try statement(item)) }
    }

    private mutating func statement(_ value: YAMLValue) throws(DocumentError) -> PolicyStatement {
        let fields = try fields(of: value, "id", "effect", "principals", "actions", "keys", "secrets", "when")
        let statement = PolicyStatement(
            id: try identifier(fields.required("id")), effect: try fields.required("effect").word(),
            principals: try fields.required("principals").items().map { (item) throws(DocumentError) in
                try Self.parsed(item) { (text) throws(KMSError) in try PrincipalPattern(parsing: text) }
            },
            actions: try fields.required("actions").items().map(Self.action), keys: try keys(fields.optional("keys")),
            secrets: try secrets(fields.optional("secrets")), conditions: try conditions(fields.optional("when")))
        if let ambiguity = statement.ambiguity { throw value.error(ambiguity) }
        if let problem = statement.problem { throw value.error(problem.message) }
        return statement
    }

    private func identifier(_ value: YAMLValue) throws(DocumentError) -> String {
        let text = try text(value)
        guard NameRules.isName(text) else {
            throw value.error(
                "'\(Excerpt.of(text))' is wrong: an id is 1-63 of a-z, 0-9 and -, not beginning or ending with -")
        }
        return text
    }

    private static func action(_ value: YAMLValue) throws(DocumentError) -> ActionSelector {
        let word = try value.text()
        do {
            return try ActionSelector(parsing: word)
        } catch {
            // The actions are too many for one sentence.
            let groups = ActionGroup.allCases.map(\.rawValue)
            let near = KnownWords.nearest(to: word, among: groups + Action.decidedByPolicies.map(\.rawValue))
            throw value.error(
                "'\(Excerpt.of(word))' is not an action; \(near.map { "did you mean '\($0)'? " } ?? "")known "
                    + "here: \(groups.joined(separator: ", ")), and the single actions in docs/guides/policies.md")
        }
    }

    // MARK: - Keys

    private mutating func keys(_ value: YAMLValue?) throws(DocumentError) -> KeySelector {
        guard let value else { return .any }
        let fields = try fields(of: value, "placement", "tenant", "name", "tags", "mount")
        if try value.members().isEmpty {
            try note(value.error("selects nothing; leave it out if every key of the placement is meant"))
        }
        let mount = try fields.optional("mount").map { (value) throws(DocumentError) in
            try Self.parsed(value) { (text) throws(KMSError) in try MountPattern(parsing: text) }
        }
        return KeySelector(
            placement: try fields.optional("placement").map { (value) throws(DocumentError) in
                try Self.parsed(value) { (text) throws(KMSError) in try PlacementName(text) }
            },
            tenant: try fields.optional("tenant").map { (value) throws(DocumentError) in
                try Self.parsed(value) { (text) throws(KMSError) in try TenantName(text) }
            },
            mount: mount,
            name: try fields.optional("name").map { (value) throws(DocumentError) in
                try Self.parsed(value) { (text) throws(KMSError) in
                    mount == nil ? try NamePattern(parsing: text) : try NamePattern(parsingInMount: text)
                }
            },
            tags: try fields.optional("tags").map { (value) throws(DocumentError) in try tags(value) } ?? [])
    }

    private mutating func tags(_ value: YAMLValue) throws(DocumentError) -> [KeyTag] {
        let members = try value.members()
        if members.isEmpty { try note(value.error("selects nothing; leave it out if tags do not matter")) }
        var tags: [KeyTag] = []
        for (key, value) in members {
            if let absence = value.absence { try note(value.error(absence)) }
            tags.append(KeyTag(key: key, value: try value.writtenText()))
        }
        return tags.sorted()
    }

    // MARK: - Secrets

    private mutating func secrets(_ value: YAMLValue?) throws(DocumentError) -> SecretSelector? {
        guard let value else { return nil }
        let fields = try fields(of: value, "tenant", "path")
        if try value.members().isEmpty {
            throw value.error("selects nothing; leave it out if every secret of the placement is meant")
        }
        return SecretSelector(
            tenant: try fields.optional("tenant").map { (value) throws(DocumentError) in
                try Self.parsed(value) { (text) throws(KMSError) in try TenantName(text) }
            },
            path: try fields.optional("path").map { (value) throws(DocumentError) in
                try Self.parsed(value) { (text) throws(KMSError) in try PathPattern(parsing: text) }
            })
    }

    // MARK: - Conditions

    private mutating func conditions(_ value: YAMLValue?) throws(DocumentError) -> [ContextCondition] {
        var conditions: [ContextCondition] = []
        for item in try value?.items() ?? [] { conditions.append(try condition(item)) }
        return conditions
    }

    private mutating func condition(_ value: YAMLValue) throws(DocumentError) -> ContextCondition {
        let fields = try fields(of: value, "key", "equals", "prefix", "present")
        let key = try text(fields.required("key"))
        let test: ContextCondition.Test? =
            switch (fields.optional("equals"), fields.optional("prefix"), fields.optional("present")) {
            case (let text?, nil, nil): .equals(try text.anyText())
            case (nil, let text?, nil): .prefix(try text.anyText())
            case (nil, nil, let value?) where try value.isTrue(): .present
            default: nil
            }
        guard let test else { throw value.error("a condition has a key and one of equals, prefix and present: true") }
        return ContextCondition(key: key, test: test)
    }

    // MARK: - Parts

    private mutating func fields(of value: YAMLValue, _ known: String...) throws(DocumentError) -> YAMLFields {
        guard isStored else { return try value.fields(known: known) }
        return try value.fields(known: known, idle: &idle)
    }

    /// A text. Stored policies may have the word `null`, which was once taken for one.
    private func text(_ value: YAMLValue) throws(DocumentError) -> String {
        isStored ? try value.writtenText() : try value.text()
    }

    private mutating func note(_ error: DocumentError) throws(DocumentError) {
        guard isStored else { throw error }
        idle.append(error)
    }

    /// Reads a text by the rules of the model.
    private static func parsed<Value>(
        _ value: YAMLValue, _ parse: (String) throws(KMSError) -> Value
    ) throws(DocumentError) -> Value {
        let text = try value.text()
        do {
            return try parse(text)
        } catch {
            throw value.error("'\(Excerpt.of(text))' is wrong: \(error.message)")
        }
    }
}
