import Administration
package import ClientAPI
import KeyModel

/// A resource that a backup has and its placement lacks.
package struct RestoredResourceRow: Encodable, Hashable, Sendable {
    /// What the kinds are called in a sentence, in the singular and the plural.
    private static let nouns = [
        "alias": ("alias", "aliases"), "description": ("key description", "key descriptions"),
        "key-policy": ("key policy", "key policies"), "mount": ("mount", "mounts"), "kv-secret": ("secret", "secrets"),
        "kv-config": ("set of mount defaults", "sets of mount defaults"),
        "kv-rule": ("rule for secrets", "rules for secrets"),
        "cluster-records": ("set of cluster records", "sets of cluster records"),
        "object-id": ("object id", "object ids"), "key-certificate": ("certificate", "certificates"),
        "pair-attributes": ("set of a pair's attributes", "sets of pairs' attributes"),
        "issuer-certificate": ("certificate of an issuer", "certificates of issuers"),
    ]

    package let kind: String
    package let name: String
    /// False if something else has its name now, or if there is an obstacle.
    package let added: Bool
    /// Why a mount, a secret or the defaults of a mount are left out.
    package let obstacle: String?

    /// A node reports a secret once for each of its rows, and the result has it once.
    package static func sorted(_ resources: [Claviger_V1_RestoredKeys.Resource]) -> [RestoredResourceRow] {
        let rows = resources.map {
            RestoredResourceRow(kind: $0.kind, name: $0.name, added: $0.added, obstacle: $0.obstacle.unlessEmpty)
        }
        return Set(rows).sorted { ($0.kind, $0.name) < ($1.kind, $1.name) }
    }

    /// A table of the resources.
    package static func text(_ resources: [RestoredResourceRow]) -> String {
        let rows = resources.map { [$0.kind, $0.name, $0.added ? "yes" : "no, \($0.obstacle ?? "its name is taken")"] }
        return Output.table(["resource", "name", "added"], rows)
    }

    /// How many of each kind are added, as `8 secrets`.
    package static func counts(_ resources: [RestoredResourceRow]) -> [String] {
        Dictionary(grouping: resources.filter(\.added), by: \.kind).sorted { $0.key < $1.key }.map { kind, rows in
            let (one, many) = nouns[kind] ?? (kind, "\(kind) resources")
            return rows.count.counted(one, many)
        }
    }

    /// The name that audit records give an added secret, or the mount of added defaults. Nil for other rows.
    package func addedSecret(in placement: String) -> String? {
        guard added, kind == "kv-secret" || kind == "kv-config", let id = ResourceID(kind: .secret, path: name),
            let tenant = id.tenant
        else { return nil }
        return "\(placement)/\(tenant.rawValue)/\(id.name)"
    }
}
