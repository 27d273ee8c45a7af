package import KeyModel
import Sovereignty

/// `spiffe://DOMAIN/tenant/TENANT/user/NAME`, or the same with `role`. Credentials stand for such principals only, so
/// none can stand for a node or a workload.
package struct TenantPrincipal: Hashable, Sendable {
    /// Credentials are for users, and logins end in roles.
    package enum Kind: String, Sendable { case user, role }

    /// The kind of the resources that say which roles exist. Their names are `METHOD/ROLE`.
    package static let kindOfRoleRows = "login-role"

    package let tenant: TenantName
    package let kind: Kind
    package let name: String

    /// Throws unless the name is one segment of a SPIFFE id.
    package init(_ kind: Kind, named name: String, of tenant: TenantName) throws(KMSError) {
        guard Self.isName(name) else { throw KMSError(.invalidRequest, "the name of a \(kind) \(Self.nameRule)") }
        self.tenant = tenant
        self.kind = kind
        self.name = name
    }

    /// What `isName` requires, as the end of a sentence.
    package static let nameRule = "has 1 to 64 characters of A-Z, a-z, 0-9, '.', '_' and '-'"

    /// Whether the text is one segment of a SPIFFE id, and short enough.
    package static func isName(_ name: String) -> Bool {
        let isSegment = name.utf8.allSatisfy {
            NameRules.isLowercaseOrDigit($0) || NameRules.isCapital($0) || "._-".utf8.contains($0)
        }
        return isSegment && (1...64).contains(name.utf8.count) && name != "." && name != ".."
    }

    /// Nil for every other SPIFFE id.
    package init?(uri: String, trustDomain: String) {
        let prefix = "spiffe://\(trustDomain)/tenant/"
        let parts = uri.dropFirst(prefix.count).split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard uri.hasPrefix(prefix), parts.count == 3, let kind = Kind(rawValue: parts[1]) else { return nil }
        try? self.init(kind, named: parts[2], of: TenantName(parts[0]))
    }

    /// The SPIFFE id.
    package func uri(in trustDomain: String) -> String {
        "spiffe://\(trustDomain)/tenant/\(tenant)/\(kind.rawValue)/\(name)"
    }
}
