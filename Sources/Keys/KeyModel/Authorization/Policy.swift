import Sovereignty

/// A named set of statements. Meaning as in Cedar: nothing is allowed unless a statement allows it, and one statement
/// that forbids outweighs all that allow (Cutler et al., OOPSLA 2024). No loops, no expressions, bounded cost.
package struct Policy: Hashable, Sendable {
    package static let maximumStatements = 64
    /// Longest text that is kept with the statements, in bytes: a command with both stays an entry of the log.
    package static let maximumDocumentBytes = 24 * 1024

    package let name: String
    /// Counts the changes from 1; set when the policy is stored.
    package var version: UInt64
    package var statements: [PolicyStatement]
    /// The text that the statements were read from, with its comments and order, for whoever looks the policy up.
    /// Decides nothing; empty where it was not kept.
    package var document: String
    /// When it was stored, in milliseconds since 1970; zero where that was not kept.
    package var changedAt: Int64

    package init(
        name: String, version: UInt64 = 0, statements: [PolicyStatement], document: String = "", changedAt: Int64 = 0
    ) {
        self.name = name
        self.version = version
        self.statements = statements
        self.document = document
        self.changedAt = changedAt
    }

    package var problem: Refusal? { problem(atLevel: FeatureLevel.highest) }

    /// Why every program of this feature level refuses the policy, or nil.
    func problem(atLevel level: UInt32) -> Refusal? {
        guard NameRules.isName(name) else { return Refusal(.malformedPolicyName) }
        guard (1...Self.maximumStatements).contains(statements.count) else {
            return Refusal(.statementCount, .name(name), .count(Self.maximumStatements))
        }
        guard document.utf8.count <= Self.maximumDocumentBytes else {
            return Refusal(.policyDocumentTooLong, .name(name), .count(Self.maximumDocumentBytes))
        }
        for (position, statement) in statements.enumerated() {
            if let problem = statement.problem(atLevel: level) {
                return Refusal(.invalidStatement, .name(name), .count(position + 1), .detail(problem))
            }
            if statements[..<position].contains(where: { NameRules.same($0.id, statement.id) }) {
                return Refusal(.duplicateStatement, .name(name), .name(statement.id))
            }
        }
        return nil
    }

    /// Throws unless every program of this level reads and judges the policy alike. Older ones halt on a word that they
    /// do not know, and refuse a list that is longer than their vocabulary.
    func validateActions(at level: UInt32) throws(Refusal) {
        let firstWordCount = ActionSelector.wordCount(atLevel: FeatureLevel.first)
        for statement in statements {
            var needed = statement.actions.map(\.featureLevel).max() ?? FeatureLevel.first
            if statement.actions.count > firstWordCount { needed = max(needed, FeatureLevel.keyLifecycle) }
            if statement.secrets != nil { needed = max(needed, FeatureLevel.secretRights) }
            if statement.keys.mount != nil { needed = max(needed, FeatureLevel.mountSelectors) }
            if needed > FeatureLevel.first { try FeatureLevel.validate(needed, inForce: level) }
        }
    }
}

/// Who may, or may not, do what with which keys or secrets under which context.
package struct PolicyStatement: Hashable, Sendable {
    /// Whether the statement allows or forbids.
    package enum Effect: String, Hashable, Sendable, CaseIterable { case allow, forbid }

    package static let maximumPrincipals = 64
    package static let maximumConditions = 16

    /// Unique in its policy; decisions name it.
    package let id: String
    package let effect: Effect
    /// Any of them.
    package let principals: [PrincipalPattern]
    /// Any of them.
    package let actions: [ActionSelector]
    package let keys: KeySelector
    /// Nil where the statement has no such selector. `Selection` says how it combines with `keys`.
    package let secrets: SecretSelector?
    /// All of them.
    package let conditions: [ContextCondition]

    package init(
        id: String, effect: Effect, principals: [PrincipalPattern], actions: [ActionSelector], keys: KeySelector = .any,
        secrets: SecretSelector? = nil, conditions: [ContextCondition] = []
    ) {
        self.id = id
        self.effect = effect
        self.principals = principals
        self.actions = actions
        self.keys = keys
        self.secrets = secrets
        self.conditions = conditions
    }

    /// The actions that the statement speaks of; some may stand twice.
    var coveredActions: [Action] {
        guard effect == .forbid else { return actions.flatMap(\.actions) }
        // Whoever forbids destroying does not mean that a destruction cannot be stopped.
        let named = actions.flatMap { selector in
            selector.actions.filter { $0 != .cancelDestruction || selector != .group(.destroy) }
        }
        return named + named.flatMap(\.equivalents)
    }

    package var problem: Refusal? { problem(atLevel: FeatureLevel.highest) }

    /// Why every program of this feature level refuses the statement, or nil.
    func problem(atLevel level: UInt32) -> Refusal? {
        guard NameRules.isName(id) else { return Refusal(.malformedStatementID) }
        guard (1...Self.maximumPrincipals).contains(principals.count) else {
            return Refusal(.principalCount, .count(Self.maximumPrincipals))
        }
        guard !actions.isEmpty, actions.count <= ActionSelector.wordCount(atLevel: max(level, FeatureLevel.first))
        else {
            return Refusal(.actionCount)
        }
        guard keys.tags.count <= KeySelector.maximumTags, conditions.count <= Self.maximumConditions else {
            return Refusal(.tooManyTagsOrConditions, .count(KeySelector.maximumTags), .count(Self.maximumConditions))
        }
        guard ambiguity == nil else { return Refusal(.ambiguousSelectors) }
        let tagsAreText = keys.tags.allSatisfy {
            NameRules.isPrintable($0.key, 1...128) && NameRules.isPrintable($0.value, 0...256)
        }
        let conditionsAreText = conditions.allSatisfy { condition in
            guard (1...256).contains(condition.key.utf8.count) else { return false }
            switch condition.test {
            case .present: return true
            case .equals(let text), .prefix(let text): return text.utf8.count <= 1024
            }
        }
        return tagsAreText && conditionsAreText ? nil : Refusal(.malformedTagOrCondition)
    }
}
