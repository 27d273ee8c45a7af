package import Files
import Sovereignty
import SwiftASN1
package import Topology
package import X509

/// For whom an authority may vouch. It stands in the authority's subject as an organizational unit, which every tool
/// can write and show, and which is part of what its certificates name as their issuer.
package enum AuthorityScope: Hashable, Sendable, CustomStringConvertible {
    /// Every node and caller.
    case federation
    /// Callers everywhere, and no node.
    case callers
    /// Nodes of regions under this jurisdiction, and callers of placements that allow it.
    case jurisdiction(String)
    /// What contradicts itself or is not understood.
    case nobody

    private static let prefix = "claviger:"

    package init(_ authority: Certificate) {
        self = authority.subject.flatMap { $0 }.filter { $0.type == .RDNAttributeType.organizationalUnitName }
            .compactMap { String($0.value) }.map(Self.init(unit:)).reduce(.federation) { $0.narrowed(by: $1) }
    }

    private init(unit: String) {
        let rest = String(unit.dropFirst(Self.prefix.count))
        if !unit.hasPrefix(Self.prefix) {
            self = .federation
        } else if rest == "callers" {
            self = .callers
        } else {
            self = NameRules.isJurisdiction(rest) ? .jurisdiction(rest) : .nobody
        }
    }

    /// The organizational unit that says it; nil where none is needed.
    package var unit: String? { self == .federation ? nil : Self.prefix + description }

    package var jurisdiction: String? { if case .jurisdiction(let name) = self { name } else { nil } }

    package var description: String {
        switch self {
        case .federation: "all"
        case .callers: "callers"
        case .jurisdiction(let name): name
        case .nobody: "nobody"
        }
    }

    /// Whether it covers a node of a region with these jurisdictions. One of several is enough: that law has power over
    /// the region anyway, and every placement there allows it.
    package func coversNode(under jurisdictions: [String]) -> Bool {
        self == .federation || jurisdiction.map(jurisdictions.contains) == true
    }

    /// Why an authority of this scope is not believed about a name; nil if it is. `jurisdictions` are a region's,
    /// nil for an unknown one.
    package func problem(vouchingFor uri: String, jurisdictions: (String) -> [String]?) -> String? {
        if self == .federation { return nil }
        guard self != .nobody, let identity = try? SPIFFEID(uri) else {
            return "\(uri) must be a SPIFFE ID issued directly by an authority in ca.pem that has one valid scope"
        }
        guard let region = identity.nodeRegion ?? identity.backupRegion else { return nil }
        guard let known = jurisdictions(region) else { return "the region of \(uri) is not known here" }
        if coversNode(under: known) { return nil }
        return
            "the authority for \(self) cannot vouch for \(uri): that requires an authority for "
            + "\(known.joined(separator: " or "))"
    }

    /// What is left below an authority with the other scope.
    func narrowed(by other: Self) -> Self {
        if self == .federation { return other }
        return other == .federation || other == self ? self : .nobody
    }
}

extension SPIFFEID {
    /// The name that a signer shows.
    package static func signer(trustDomain: String) throws(LocatedError) -> SPIFFEID {
        try SPIFFEID("spiffe://\(trustDomain)/signer")
    }

    package var isSigner: Bool { segments == ["signer"] }

    /// The region, if this is the identity of a node.
    package var nodeRegion: String? { nodeName == nil ? nil : segments[1] }
}
