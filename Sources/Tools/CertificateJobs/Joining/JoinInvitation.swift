package import Addressing
package import Authority
import Enrollment
import Files
package import FoundationEssentials
package import Identity
package import Topology

/// A new join token, with which a node gets its first certificate from a signer.
package struct JoinInvitation {
    package let identity: SPIFFEID
    package let token: String
    package let ends: Date

    /// Stores the token in `state`, the directory of the signer. The node is checked against the file `topology` first.
    package init(
        for name: String, in region: String, by issuer: CertificateAuthority, at state: String, signer: HostPort,
        hostNames: HostNames, topology: String?
    ) throws {
        identity = SPIFFEID.node(trustDomain: issuer.trustDomain, region: region, name: name)
        try issuer.checkMayIssue(identity)
        if let topology { try Self.check(identity, named: name, by: issuer.scope, against: topology) }
        let now = Date()
        let secret = try JoinTokenStore(authority: state).create(for: identity, hostNames: hostNames, now: now)
        token = try JoinToken(secret: secret, identity: identity, signer: signer, authority: issuer.certificate).text()
        ends = now + JoinTokenStore.lifetime
    }

    private static func check(_ identity: SPIFFEID, named name: String, by scope: AuthorityScope, against path: String)
        throws
    {
        let topology = try FederationTopology.load(from: path)
        guard let known = topology.node(named: name).map(topology.identity) else {
            throw LocatedError(path, "there is no node \(name)")
        }
        guard known == identity else { throw LocatedError(path, "node \(name) is \(known), not \(identity)") }
        let problem = scope.problem(vouchingFor: identity.uri) { topology.region(named: $0)?.jurisdictions }
        if let problem { throw LocatedError(path, problem) }
    }
}
