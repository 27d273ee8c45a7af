import Authority
import Bytes
package import Files
import Identity
import Topology

extension LocalFederation {
    /// Makes what is missing: the authority, an identity for each node, operator and placement's Kubernetes plugin, and
    /// the passphrase of each node that has sealed nothing yet. What is there and still good is left alone.
    package func prepare() throws(LocatedError) {
        try PrivateFile.makeDirectory(layout.root)
        let authority = try loadOrCreateAuthority()
        for identity in topology.operators {
            try provide(identity, in: layout.identity(named: Self.shortName(of: identity)), from: authority)
        }
        for placement in topology.placements {
            let name = "kms-\(placement.name)"
            let identity = SPIFFEID.workload(trustDomain: topology.trustDomain, name: name)
            try provide(identity, in: layout.identity(named: name), from: authority)
        }
        for node in topology.nodes {
            let files = layout.node(node.name)
            try PrivateFile.makeDirectory(files.dataPath)
            try provide(topology.identity(of: node), in: files.identity, from: authority)
            if !TextFile.exists(files.passphrasePath), !files.hasSealedData {
                try PrivateFile.write(Self.randomPassphrase(), to: files.passphrasePath)
            }
        }
        try PrivateFile.write("\(topologyPath)\n", to: layout.topologyRecordPath, replacing: true)
    }

    private func loadOrCreateAuthority() throws(LocatedError) -> CertificateAuthority {
        guard TextFile.exists("\(layout.authorityPath)/ca.pem") else {
            let authority = try CertificateAuthority.create(trustDomain: topology.trustDomain)
            try authority.save(to: layout.authorityPath)
            return authority
        }
        let authority = try CertificateAuthority.load(from: layout.authorityPath)
        guard authority.trustDomain == topology.trustDomain else {
            throw LocatedError(
                layout.authorityPath,
                "this authority has the trust domain \(authority.trustDomain), but the topology has "
                    + "\(topology.trustDomain); use another --dir")
        }
        return authority
    }

    /// Issues an identity that is missing, incomplete, of another authority or about to expire.
    private func provide(
        _ identity: SPIFFEID, in directory: IdentityDirectory, from authority: CertificateAuthority
    ) throws(LocatedError) {
        var hostNames = HostNames.none
        if directory.isComplete {
            let summary = try directory.summary()
            guard summary.identity == identity else {
                throw LocatedError(
                    directory.path,
                    "contains \(summary.identity?.uri ?? "no SPIFFE ID") instead of \(identity); remove it or use "
                        + "another --dir")
            }
            let own = try TextFile.read("\(layout.authorityPath)/ca.pem", limit: CertificateFile.limit)
            let isOfAuthority = try TextFile.read(directory.authorityPath, limit: CertificateFile.limit) == own
            if isOfAuthority, summary.daysLeft() >= Self.renewalDays { return }
            hostNames = summary.hostNames
        }
        try authority.issue(identity, hostNames: hostNames).save(to: directory, replacing: true)
    }

    /// An identity with fewer days left is issued anew.
    private static let renewalDays = 30

    /// `admin` for `spiffe://DOMAIN/operator/admin`; of another path all segments.
    static func shortName(of identity: SPIFFEID) -> String {
        let segments = identity.segments
        return segments.count == 2 && segments[0] == "operator" ? segments[1] : segments.joined(separator: "-")
    }

    /// 256 random bits as hexadecimal digits, without a line end.
    private static func randomPassphrase() -> String {
        var generator = SystemRandomNumberGenerator()
        return Hexadecimal.encode((0..<32).map { _ in UInt8.random(in: .min ... .max, using: &generator) })
    }
}
