package import Topology

extension FederationTopology {
    /// The same local federation, in which each node has an HTTP port so far above its metrics port.
    package func withHTTPPorts(aboveMetrics distance: UInt16) throws -> FederationTopology {
        let opened = nodes.map { node in
            Node(
                name: node.name, number: node.number, region: node.region, host: node.host, peerPort: node.peerPort,
                apiPort: node.apiPort, metricsPort: node.metricsPort, httpPort: node.metricsPort + distance)
        }
        return try FederationTopology(
            clusterName: clusterName, clusterID: clusterID, trustDomain: trustDomain, operators: operators,
            regions: regions, nodes: opened, directoryVoters: directoryVoters, placements: placements, timing: timing,
            source: clusterName)
    }
}
