package import KeyModel
import Sovereignty

/// `placement/tenant/name`. The name is written like a key's, or has 1 to 250 of `A-Z a-z 0-9 / _ -`. Only the first
/// form can stand in place of a key's name.
package struct AliasName: Hashable, Sendable, CustomStringConvertible {
    package let placement: PlacementName
    package let tenant: TenantName
    package let name: String

    init(placement: PlacementName, tenant: TenantName, name: String) {
        self.placement = placement
        self.tenant = tenant
        self.name = name
    }

    init(parsing text: String) throws(KMSError) {
        let parts = text.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false).map(String.init)
        if parts.count == 3, Self.isPath(parts[2]) {
            self.init(placement: try PlacementName(parts[0]), tenant: try TenantName(parts[1]), name: parts[2])
        } else {
            let key = try KeyName(parsing: text)
            self.init(placement: key.placement, tenant: key.tenant, name: key.key)
        }
    }

    /// Whether the name has the second form.
    package static func isPath(_ name: String) -> Bool {
        (1...250).contains(name.utf8.count)
            && name.utf8.allSatisfy {
                NameRules.isLowercaseOrDigit($0) || NameRules.isCapital($0) || "/_-".utf8.contains($0)
            }
    }

    package var description: String { "\(placement)/\(tenant)/\(name)" }

    /// An alias has no tags of its own, so statements about tags go by those of its key.
    func target(of key: Key?) -> AccessTarget {
        AccessTarget(placement: placement, tenant: tenant, key: name, tags: key?.tags ?? [])
    }
}
