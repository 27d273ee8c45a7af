package import Addressing
package import LocalDeployment
import TestSupport
package import Topology

extension LocalFederation {
    /// Gives each node a KMIP port so far above its metrics port, from its next start on.
    package func openKMIPPorts(for placement: String, aboveMetrics distance: Int) throws {
        for node in topology.nodes {
            let address = HostPort(host: node.host, port: Int(node.metricsPort) + distance)
            try layout.node(node.name).setKMIPPorts(["\(placement)=\(address)"])
        }
    }

    /// Where a node serves KMIP for a placement.
    package func kmipAddress(of node: FederationTopology.Node, for placement: String) throws -> HostPort {
        let prefix = "\(placement)="
        guard let port = layout.node(node.name).kmipPorts.first(where: { $0.hasPrefix(prefix) }) else {
            throw TestFailure("node \(node.name) has no KMIP port for \(placement)")
        }
        return try HostPort(parsing: String(port.dropFirst(prefix.count)))
    }
}
