import ClientAPI

/// A resource that a backup has and its placement lacks.
struct RestoredResourceRow: Encodable {
    let kind: String
    let name: String
    /// False if something else has its name now.
    let added: Bool

    static func sorted(_ resources: [Claviger_V1_RestoredKeys.Resource]) -> [RestoredResourceRow] {
        resources.map { RestoredResourceRow(kind: $0.kind, name: $0.name, added: $0.added) }
            .sorted { ($0.kind, $0.name) < ($1.kind, $1.name) }
    }

    /// A table that begins on a new line, or nothing.
    static func text(_ resources: [RestoredResourceRow]) -> String {
        guard !resources.isEmpty else { return "" }
        let rows = resources.map { [$0.kind, $0.name, $0.added ? "yes" : "no, its name is taken"] }
        return "\n" + Output.table(["resource", "name", "added"], rows)
    }
}
