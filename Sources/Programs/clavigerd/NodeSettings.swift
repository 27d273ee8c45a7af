import Files
import Identity
import Peering
import ProgramSupport
import Sealing
import Topology
import Transport
import Verification

/// A node's settings: what the command line, the topology and the identity say, checked together.
struct NodeSettings: Sendable {
    var topology: FederationTopology
    var node: FederationTopology.Node
    var region: FederationTopology.Region
    var data: String
    var identity: IdentityDirectory
    /// The directory of the certificate that the HTTP port shows in place of the node's own.
    var httpCertificate: String?
    var kmip: KMIPOptions
    var seals: SealSettings
    var renewal: SignerOptions
    var audit: AuditOptions
    var isProduction: Bool
    var threads: ThreadPlan
    var descriptors: DescriptorPlan
    /// The data directories of disks that have turned up.
    var salvage: [String] = []

    init(
        topologyPath: String, node name: String, data: String, identityPath: String, passphrasePath: String?,
        sealsPath: String?, renewal: SignerOptions, audit: AuditOptions, threads: ThreadPlan, isProduction: Bool,
        descriptorLimit: Int, httpCertificate: String?, kmip: KMIPOptions
    ) throws {
        topology = try FederationTopology.load(from: topologyPath)
        guard let node = topology.node(named: name) else {
            throw LocatedError(topologyPath, "there is no node \(name)")
        }
        guard let region = topology.region(named: node.region) else {
            throw LocatedError(topologyPath, "there is no region \(node.region)")
        }
        self.node = node
        self.region = region
        self.data = data
        seals = SealSettings(
            data: data, passphrasePath: passphrasePath, sealsPath: sealsPath, isProduction: isProduction)
        seals.owner = SealOwner(
            cluster: topology.clusterIDText, node: name, jurisdictions: region.jurisdictions, identity: identityPath)
        _ = try seals.definitions()
        self.renewal = renewal
        self.audit = audit
        self.isProduction = isProduction
        self.threads = threads
        descriptors = DescriptorPlan(
            limit: descriptorLimit, nodes: topology.nodes.count, loops: threads.eventLoops,
            httpLoops: node.httpPort == nil ? 0 : threads.httpLoops,
            kmipLoops: kmip.ports.isEmpty ? 0 : threads.httpLoops)
        identity = IdentityDirectory(identityPath)
        let material = try IdentityMaterial(reading: identity)
        _ = try material.check(expecting: topology.identity(of: node))
        try material.checkScope(under: region.jurisdictions)
        self.httpCertificate = httpCertificate
        guard httpCertificate == nil || node.httpPort != nil else {
            throw LocatedError(topologyPath, "--http-certificate requires that node \(name) has an httpPort")
        }
        _ = try httpCertificate.map(ServerCertificate.init(directory:))
        self.kmip = kmip
        _ = try kmip.identity.map(ServerCertificate.init(directory:))
    }

    /// The other nodes, as the topology file has them.
    var peers: [PeerAddress] {
        topology.nodes.filter { $0.name != node.name }.map(PeerAddress.init)
    }

    /// What an operator does about a disk whose content can no longer be trusted.
    var recovery: String {
        "if `claviger doctor` finds a majority in all its groups, stop the node, remove \(storePath), start it, "
            + "and run `claviger node rejoin \(node.name)`. \(DiskAdvice.salvageFirst)"
    }

    var storePath: String { "\(data)/store" }
    var auditPath: String { "\(data)/audit" }
    var secretsPath: String { seals.directory }
}

extension PeerAddress {
    init(_ node: FederationTopology.Node) {
        self.init(name: node.name, region: node.region, number: node.number, host: node.host, port: Int(node.peerPort))
    }
}

/// Why a node did not start or cannot go on; one sentence for an operator.
struct NodeFailure: Error, CustomStringConvertible {
    var description: String
    init(_ description: String) { self.description = description }
}
