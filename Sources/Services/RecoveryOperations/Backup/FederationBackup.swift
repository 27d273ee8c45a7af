import Addressing
package import FederationOperations
import KeyModel
import KeyReplication
import Raft
import ServiceCore
package import Topology

/// Makes the part of a backup that holds the federation's revocations, policies and topology.
package struct FederationBackup: Sendable {
    /// The most plaintext bytes of one chunk.
    private static let chunkBytes = 256 << 10

    private let federation: FederationService
    private let file: FederationTopology

    /// `file` is this node's topology file. It supplies what the directory does not keep.
    package init(federation: FederationService, file: FederationTopology) {
        self.federation = federation
        self.file = file
    }

    /// The plaintexts of the chunks, and whether a quorum has confirmed them. A backup of keys must not fail for want
    /// of the directory, so it takes what this node has.
    func chunks() async -> (plaintexts: [[UInt8]], isConfirmed: Bool) {
        let isConfirmed = (try? await federation.core.cluster.quorumRead(of: GroupID.directory)) != nil
        let voters = await federation.members().voters
        let state = federation.directory
        let bytes = FederationImage(state, topology: topology(of: state, voters: voters)).bytes
        let starts = stride(from: 0, to: bytes.count, by: Self.chunkBytes)
        return (starts.map { Array(bytes[$0...].prefix(Self.chunkBytes)) }, isConfirmed)
    }

    /// The text has no initial policies. Those of the node's file may have been refused or withdrawn, and
    /// `topology apply` would store them again.
    private func topology(of state: DirectoryState, voters: [UInt16]) -> String {
        do {
            let named = state.cluster.flatMap { $0.voters.isEmpty ? nil : $0.voters } ?? voters
            let topology = try FederationTopology(
                clusterName: file.clusterName, clusterID: file.clusterID, trustDomain: file.trustDomain,
                operators: try (state.cluster?.operators ?? []).map { try SPIFFEID($0) },
                regions: state.regions.map { .init(name: $0.name, cloud: $0.cloud, jurisdictions: $0.jurisdictions) },
                nodes: try nodes(of: state), directoryVoters: named.compactMap { state.node($0)?.name },
                placements: state.placements.map { placement($0, in: state) }, timing: file.timing)
            return "# The directory knows no metrics ports and no addresses to listen on: check those.\n"
                + topology.text
        } catch {
            // In the midst of a change the directory's rows may break a rule of topology files.
            return "# This is the file of node \(federation.core.node), and may be older than the backup.\n"
                + ((try? fileWithoutPolicies()) ?? file).text
        }
    }

    private func fileWithoutPolicies() throws -> FederationTopology {
        let placements = file.placements.map {
            FederationTopology.Placement(
                name: $0.name, jurisdictions: $0.jurisdictions, replicas: $0.replicas, regions: $0.regions,
                leaderPreference: $0.leaderPreference, survive: $0.survive, maxStaleness: $0.maxStaleness,
                servePlaintextAt: $0.servePlaintextAt, nonVoters: $0.nonVoters,
                newKeysWhileAlone: $0.newKeysWhileAlone)
        }
        return try FederationTopology(
            clusterName: file.clusterName, clusterID: file.clusterID, trustDomain: file.trustDomain,
            operators: file.operators, regions: file.regions, nodes: file.nodes, directoryVoters: file.directoryVoters,
            placements: placements, timing: file.timing)
    }

    private func nodes(of state: DirectoryState) throws -> [FederationTopology.Node] {
        var taken = Set(file.nodes.map { "\($0.host):\($0.metricsPort)" })
        taken.formUnion(file.nodes.compactMap(\.httpEndpoint))
        for node in state.nodes { taken.formUnion([node.peerEndpoint, node.apiEndpoint]) }
        return try state.nodes.filter { !$0.isRemoved }.map { node in
            let peer = try HostPort(parsing: node.peerEndpoint)
            let api = try HostPort(parsing: node.apiEndpoint)
            let known = file.node(named: node.name).flatMap { $0.host == api.host ? $0 : nil }
            let isFree = { (port: Int) in taken.insert("\(api.host):\(port)").inserted }
            let metrics = known.map { Int($0.metricsPort) } ?? (api.port...65_535).first(where: isFree) ?? 0
            return FederationTopology.Node(
                name: node.name, number: node.number, region: node.region, host: api.host, listen: known?.listen,
                listenPorts: known?.listenPorts, peerPort: UInt16(clamping: peer.port),
                apiPort: UInt16(clamping: api.port), metricsPort: UInt16(clamping: metrics), httpPort: known?.httpPort)
        }
    }

    private func placement(_ rule: Placement, in state: DirectoryState) -> FederationTopology.Placement {
        FederationTopology.Placement(
            name: rule.name.rawValue, jurisdictions: rule.allowedJurisdictions, replicas: rule.replicas,
            regions: rule.regions, leaderPreference: rule.leaderPreference,
            survive: rule.survive, maxStaleness: .milliseconds(rule.maxStaleness),
            servePlaintextAt: rule.servePlaintextAt,
            nonVoters: state.groups(of: rule.name).flatMap(\.nonVoterNodes).compactMap { state.node($0)?.name },
            newKeysWhileAlone: rule.hasTwoRegions ? rule.newKeysWhileAlone : nil)
    }
}
