package import KeyModel
import Sovereignty
import TraceContext
import YAMLGuard

extension AuditFilter {
    /// The most values that one field may be compared with.
    package static let valueLimit = 100

    /// Throws `invalidRequest` for lists that are too long or have a value that no record can have.
    ///
    /// Released clients send no lists, and expect an empty answer to a wrong word. So only a filter with a list is
    /// checked.
    package func check() throws(KMSError) {
        guard anyOf.values.contains(where: { !$0.isEmpty }) else { return }
        for field in Field.allCases {
            guard let problem = field.problem(with: anyOf[field] ?? []) else { continue }
            throw KMSError(.invalidRequest, "\(field.rawValue): \(problem)")
        }
        guard until == 0 || since < until else {
            throw KMSError(.invalidRequest, "no record can match, because `since` is not before `until`")
        }
    }

    /// The first listed action, if a tenant or key is asked for and the records of all listed actions have none.
    package var actionWithoutKeys: String? {
        guard !tenants.isEmpty || !keyNames.isEmpty else { return nil }
        let actions = anyOf[.action] ?? []
        let keyless = AuditVocabulary.nodeActions + AuditVocabulary.placementNotes + AuditVocabulary.federationActions
        return actions.allSatisfy(keyless.contains) ? actions.first : nil
    }
}

extension AuditFilter.Field {
    /// Why no record can have one of these values in this field, and what to write instead. Nil if all can occur.
    package func problem(with values: [String]) -> String? {
        guard values.count <= AuditFilter.valueLimit else {
            return
                "\(values.count) values exceed the limit of \(AuditFilter.valueLimit); split the search into several "
                + "runs"
        }
        for value in values {
            guard !value.isEmpty else { return "a condition is empty" }
            if let problem = problem(withValue: value) { return "'\(Excerpt.of(value))' \(problem)" }
        }
        return nil
    }

    private func problem(withValue value: String) -> String? {
        guard !value.contains("*") else {
            return "is a pattern, but conditions compare whole values; repeat the condition for each value"
        }
        switch self {
        case .action: return Self.problem(withAction: value)
        case .outcome: return Self.problem(withOutcome: value)
        case .principal: return Self.problem(withPrincipal: value)
        case .tenant:
            return Self.problem(withName: value, rule: NameRules.isName, "1 to 63 characters of a-z, 0-9 and '-'")
        case .key where value.contains("/"):
            return (try? PathPattern(parsing: value)) == nil ? "is not the path of a secret with its mount" : nil
        case .key:
            return Self.problem(withName: value, rule: NameRules.isKeyPart, "1 to 128 characters of a-z, 0-9 and '-._'")
        case .requestID: return Self.problem(withRequestID: value)
        case .traceID:
            let form = "32 hexadecimal digits in lower case, as in the second part of \(TraceParent.example)"
            return TraceParent.isTraceID(value) ? nil : "is not a trace ID, which has \(form)"
        }
    }

    private static func problem(withAction word: String) -> String? {
        let known = AuditVocabulary.actions
        guard !known.contains(word) else { return nil }
        if let group = ActionGroup(rawValue: word.lowercased()) {
            let members = group.actions.map(\.rawValue).filter(known.contains).joined(separator: ",")
            return "is a group of actions in policies, but records name the individual action; use \(members)"
        }
        guard word != AuditVocabulary.unrecordedAction.rawValue else {
            return "appears in no record, because reads of the federation's state are not recorded"
        }
        return "is not an action that records contain; \(advice(for: word, among: known))"
    }

    private static func problem(withOutcome word: String) -> String? {
        let known = AuditVocabulary.outcomes
        guard !known.contains(word) else { return nil }
        let meant = AuditVocabulary.outcomeSynonyms.first { $0.words.contains(letters(of: word)) }?.outcome
        return "is not an outcome that records contain; \(advice(for: meant ?? word, among: known))"
    }

    /// A caller is the URI in its certificate, which need not be a SPIFFE ID. `uid:0` has the form of a URI, too.
    private static func problem(withPrincipal text: String) -> String? {
        let scheme = String(text.prefix { $0 != ":" })
        let isURI = !scheme.contains("/") && (1..<max(1, text.count - 1)).contains(scheme.count)
        let isNode = text.hasPrefix("node/") && NameRules.isName(String(text.dropFirst(5)))
        let meansSPIFFE = KnownWords.nearest(to: scheme, among: ["spiffe"]) != nil
        let isBrokenSPIFFE = meansSPIFFE && (!text.hasPrefix("spiffe://") || text.hasSuffix("/"))
        let isOneWord = NameRules.isPrintable(text, 1...PrincipalPattern.longest) && !text.contains(" ")
        if isOneWord, isURI || isNode, !isBrokenSPIFFE { return nil }
        let name = NameRules.isName(text) ? text : "admin"
        return
            "is not an identity; use a whole SPIFFE ID such as spiffe://DOMAIN/operator/\(name), node/NAME for a "
            + "node's own work, or uid:NUMBER for a seal command"
    }

    private static func problem(withName name: String, rule: (String) -> Bool, _ form: String) -> String? {
        guard !rule(name) else { return nil }
        let corrected = name.lowercased().filter { !$0.isWhitespace }
        if rule(corrected) { return "is not a valid name; did you mean '\(corrected)'?" }
        if name.contains(",") { return "is not a valid name; repeat the condition for each name" }
        return "is not a valid name, which has \(form), and a letter or digit at both ends"
    }

    /// The IDs that nodes give begin with `#`.
    private static func problem(withRequestID id: String) -> String? {
        let isOfNode = id.hasPrefix("#") && NameRules.isPrintable(id, 2...AuditRecordCodec.textLimit)
        let isOfCaller =
            NameRules.isPrintable(id, 1...64) && id.allSatisfy { $0.isLetter || $0.isNumber || "._:-".contains($0) }
        return isOfNode || isOfCaller ? nil : "is not a valid request ID, which has 1 to 64 letters, digits and '._:-'"
    }

    /// Names the word that a slip turns into this one, or else the words that contain it or begin it.
    private static func advice(for word: String, among known: [String]) -> String {
        let part = letters(of: word)
        let related = known.filter { letters(of: $0).contains(part) || part.hasPrefix(letters(of: $0)) }
        let nearest = KnownWords.nearest(to: word, among: known).map { [$0] } ?? (part.count < 3 ? [] : related)
        guard !nearest.isEmpty else { return "expected one of: \(known.joined(separator: ", "))" }
        return "did you mean \(nearest.map { "'\($0)'" }.joined(separator: " or "))?"
    }

    private static func letters(of word: String) -> String { word.lowercased().filter(\.isLetter) }
}
