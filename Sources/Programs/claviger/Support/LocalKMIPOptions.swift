import Addressing
import ArgumentParser
import Files
import LocalDeployment
import Topology

/// The KMIP ports of a local federation.
struct LocalKMIPOptions: ParsableArguments {
    @Option(
        name: .customLong("kmip"),
        help: ArgumentHelp(
            "Serves KMIP for a placement: the first node at this port, the second at the next, and so on. Repeat it "
                + "for further placements. The ports are remembered until --kmip none.", valueName: "placement=port"))
    var ports: [String] = []

    /// Remembers the ports, and restarts the nodes that run with others, one after the other.
    func apply(to federation: LocalFederation, daemon: DaemonOptions) throws {
        guard !ports.isEmpty else { return }
        let wanted = try firstPorts(in: federation.topology)
        for (position, node) in federation.topology.nodes.enumerated() {
            let files = federation.layout.node(node.name)
            let own = wanted.map { "\($0.placement)=\(HostPort(host: node.host, port: $0.port + position))" }
            guard own != files.kmipPorts else { continue }
            try files.setKMIPPorts(own)
            guard federation.process(of: node).pid() != nil else { continue }
            _ = LocalProcess.stop([federation.process(of: node)])
            try daemon.start([node.name], of: federation)
        }
    }

    private func firstPorts(in topology: FederationTopology) throws -> [(placement: String, port: Int)] {
        guard ports != ["none"] else { return [] }
        let count = topology.nodes.count
        var taken = Set(topology.nodes.flatMap { [$0.peerPort, $0.apiPort, $0.metricsPort, $0.httpPort ?? 0] })
        return try ports.map { text in
            let parts = text.split(separator: "=", omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2, let port = Int(parts[1]), (1...65_536 - count).contains(port) else {
                throw ValidationError(
                    "--kmip: '\(text)' is not PLACEMENT=PORT with a port from 1 to \(65_536 - count), such as eu=15696")
            }
            guard topology.placements.contains(where: { $0.name == parts[0] }) else {
                throw ValidationError("--kmip: the topology has no placement '\(parts[0])'")
            }
            for number in port..<port + count where !taken.insert(UInt16(number)).inserted {
                throw ValidationError("--kmip: '\(text)' takes \(count) ports, and \(number) has another use")
            }
            return (placement: parts[0], port: port)
        }
    }
}
