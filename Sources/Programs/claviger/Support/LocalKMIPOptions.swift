import ArgumentParser
import LocalDeployment
import LocalJobs
import Topology

/// The KMIP ports of a local federation.
struct LocalKMIPOptions: ParsableArguments {
    @Option(
        name: .customLong("kmip"),
        help: ArgumentHelp(
            "Serves KMIP for a placement: the first node at this port, the second at the next, and so on. Repeat it "
                + "for further placements. The ports are remembered until --kmip none.", valueName: "placement=port"))
    var ports: [String] = []

    func apply(to federation: LocalFederation, by launcher: NodeLauncher) throws {
        guard !ports.isEmpty else { return }
        let wanted = try firstPorts(in: federation.topology)
        try launcher.setKMIPPorts(wanted, of: federation)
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
