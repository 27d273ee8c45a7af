import Administration
package import ClientAPI

/// What a backup or a placement has besides keys. In JSON it is an object with a count for each kind.
package struct ResourceTally: Encodable, Sendable {
    private static let secretKind = "kv-secret"
    /// Rows that are a part of a secret, and no objects of their own to a user.
    private static let partsOfSecrets: Set<String> = ["kv-value", "kv-metadata", "kv-schedule"]

    private var counts: [String: UInt64] = [:]

    package init(_ rows: [Claviger_V1_ResourceCount] = []) {
        for row in rows { counts[row.kind] = row.count }
    }

    /// As `8 secrets and 1 other resource`. Nil if there is nothing to tell.
    package var text: String? {
        let secrets = counts[Self.secretKind] ?? 0
        var others: UInt64 = 0
        for (kind, count) in counts where kind != Self.secretKind && !Self.partsOfSecrets.contains(kind) {
            others &+= count
        }
        var parts: [String] = []
        if secrets > 0 { parts.append(secrets.counted("secret")) }
        if others > 0 { parts.append(others.counted("other resource")) }
        return parts.isEmpty ? nil : parts.joined(separator: " and ")
    }

    package func encode(to encoder: any Encoder) throws { try counts.encode(to: encoder) }
}
