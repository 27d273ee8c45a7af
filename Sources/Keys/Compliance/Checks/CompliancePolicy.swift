import KeyModel
package import YAMLGuard

/// What reports measure keys and settings against. Periods are in milliseconds, and zero is no bound.
package struct CompliancePolicy: Hashable, Sendable {
    /// Of a file, in bytes.
    package static let largest = 16 * 1024

    var algorithms = Algorithm.allCases
    var minStrength = 112
    var requirePostQuantum = false
    var allowExportable = true
    var maxAge = 365 * Milliseconds.day
    var maxAgeOf: [Algorithm: Int64] = [:]
    var maxGrantTerm = 365 * Milliseconds.day
    var maxBackupAge = 7 * Milliseconds.day
    var minApprovals = 0

    /// The defaults.
    package init() {}

    /// Reads YAML or JSON; what it leaves out keeps its default.
    package init(parsing text: String, source: String) throws(DocumentError) {
        guard text.utf8.count <= Self.largest else {
            throw DocumentError(source, "has more than \(Self.largest) bytes")
        }
        let fields = try YAMLValue(parsing: text, source: source).fields(
            "algorithms", "minStrength", "requirePostQuantum", "allowExportable", "maxAge", "maxAgeOf", "maxGrantTerm",
            "maxBackupAge", "minApprovals")
        if let list = fields.optional("algorithms") {
            algorithms = try list.items().map { item throws(DocumentError) in try item.word() }
            guard !algorithms.isEmpty else { throw list.error("allows nothing; omit the field to allow everything") }
        }
        minStrength = try fields.optional("minStrength")?.integer(in: 0...256) ?? minStrength
        requirePostQuantum = try fields.optional("requirePostQuantum")?.isTrue() ?? requirePostQuantum
        allowExportable = try fields.optional("allowExportable")?.isTrue() ?? allowExportable
        maxAge = try fields.optional("maxAge")?.period() ?? maxAge
        if let ages = try fields.optional("maxAgeOf")?.fields(known: Algorithm.allCases.map(\.rawValue)) {
            for algorithm in Algorithm.allCases {
                maxAgeOf[algorithm] = try ages.optional(algorithm.rawValue)?.period()
            }
        }
        maxGrantTerm = try fields.optional("maxGrantTerm")?.period() ?? maxGrantTerm
        maxBackupAge = try fields.optional("maxBackupAge")?.period() ?? maxBackupAge
        minApprovals = try fields.optional("minApprovals")?.integer(in: 0...ApproverSet.most) ?? minApprovals
    }

    func maxAge(of algorithm: Algorithm) -> Int64 { maxAgeOf[algorithm] ?? maxAge }

    /// What a key has against it. One that is destroyed has nothing.
    func objections(to key: Key, at now: Int64) -> [Check] {
        guard key.hasMaterial else { return [] }
        var found: [Check] = []
        if !algorithms.contains(key.algorithm) { found.append(.algorithmNotAllowed) }
        if let strength = key.algorithm.strength, strength < minStrength { found.append(.tooWeak) }
        if requirePostQuantum, !key.algorithm.isPostQuantum { found.append(.notPostQuantum) }
        let bound = maxAge(of: key.algorithm)
        if bound > 0, key.status(at: now) == .active, let since = key.primaryVersion?.activatedAt, since < now - bound {
            found.append(.versionTooOld)
        }
        if key.isExportable || key.isReleasable, !allowExportable { found.append(.exportable) }
        if key.versions.contains(where: { $0.state == .compromised }) { found.append(.compromised) }
        return found
    }

    /// Every setting as a file would say it.
    var settings: [(name: String, value: String)] {
        let ages = Algorithm.allCases.compactMap { algorithm in
            maxAgeOf[algorithm].map { ("maxAgeOf.\(algorithm.rawValue)", TimeText.period($0)) }
        }
        let list = algorithms == Algorithm.allCases ? "all" : algorithms.map(\.rawValue).joined(separator: ", ")
        let keys = [
            ("algorithms", list), ("minStrength", "\(minStrength)"), ("requirePostQuantum", "\(requirePostQuantum)"),
            ("allowExportable", "\(allowExportable)"), ("maxAge", TimeText.period(maxAge)),
        ]
        let others = [
            ("maxGrantTerm", TimeText.period(maxGrantTerm)), ("maxBackupAge", TimeText.period(maxBackupAge)),
            ("minApprovals", "\(minApprovals)"),
        ]
        return keys + ages + others
    }
}

extension YAMLValue {
    fileprivate func period() throws(DocumentError) -> Int64 {
        let text = try text()
        if text == "none" { return 0 }
        guard let period = TimeText.period(parsing: text) else {
            throw error("'\(Excerpt.of(text))' is neither a duration, such as 90d or 12h, nor none")
        }
        return period
    }
}
