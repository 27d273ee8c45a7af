import Files
package import Identity
import Sovereignty
package import Topology
import YAMLGuard

/// A name that the signer's file gives to a caller, or all names directly below a path.
package struct NameGrant: Sendable {
    /// The name itself, or what stands before `/*`.
    private let stem: SPIFFEID
    private let isPattern: Bool
    package let hostNames: HostNames

    /// Reads `PATH`, or `{name: PATH, dns: [...], addresses: [...]}`.
    init(_ value: YAMLValue, trustDomain: String) throws(DocumentError) {
        let isMapping = (try? value.members()) != nil
        let fields = isMapping ? try value.fields("name", "dns", "addresses") : nil
        let name = try fields?.required("name") ?? value
        let path = try name.text()
        isPattern = path.hasSuffix("/*")
        stem = try Self.identity(isPattern ? String(path.dropLast(2)) : path, at: name, trustDomain: trustDomain)
        let dns = try fields?.optional("dns")?.texts() ?? []
        let addresses = try fields?.optional("addresses")?.texts() ?? []
        do throws(LocatedError) {
            hostNames = try HostNames(dns: dns, addresses: addresses)
        } catch {
            throw value.error(error.problem)
        }
        if let problem { throw name.error(problem) }
    }

    /// The SPIFFE ID with a path that `value` has.
    static func identity(_ path: String, at value: YAMLValue, trustDomain: String) throws(DocumentError) -> SPIFFEID {
        guard let identity = try? SPIFFEID("spiffe://\(trustDomain)/\(path)") else {
            throw value.error(
                "'\(Excerpt.of(path))' is not the path of a SPIFFE ID, such as workload/till; leave out "
                    + "spiffe://\(trustDomain)/, and use * only as the last of several segments")
        }
        return identity
    }

    /// The node's name, if this is the name of a node.
    var node: String? { isPattern ? nil : stem.nodeName }

    /// Whether this gives the name.
    package func covers(_ identity: SPIFFEID) -> Bool {
        guard isPattern else { return identity == stem }
        return identity.trustDomain == stem.trustDomain && Array(identity.segments.dropLast()) == stem.segments
    }

    private var problem: String? {
        let segments = stem.segments
        if segments.first == "operator" {
            return "this file gives no operator's name; issue that certificate with 'claviger ca issue'"
        }
        if stem.isSigner { return "this is the signer's own name" }
        if isPattern, segments.count == 3, segments[0] == "region", segments[2] == "node" {
            return "a pattern may not stand for nodes; name each node"
        }
        if let node, !NameRules.isName(node) || !NameRules.isName(segments[1]) {
            return "the names of a node and of its region have 1 to 63 characters of a-z, 0-9 and -"
        }
        return nil
    }
}
