import Administration
package import ClientAPI
import Files
package import LocalDeployment
package import Topology

extension LocalLayout {
    /// How one node has ended.
    package struct StoppedNode: Encodable {
        package let node: String
        package let ending: LocalProcess.Ending
    }

    /// The topology that a checkout has, from its root.
    private static let checkoutTopologyPath = "topology/local.yaml"

    /// Whether the directory has no federation yet, and no checkout offers a topology for one.
    package var needsStandardTopology: Bool {
        let isNew = recordedTopologyPath() == nil && nodeNames().isEmpty
        return isNew && !TextFile.exists(Self.checkoutTopologyPath)
    }

    /// The topology that was last used in the directory, or the one that a checkout has.
    ///
    /// - Parameter remedy: how the command names another file, for the error if there is none.
    package func topologyPath(remedy: String) throws -> String {
        let recorded = recordedTopologyPath()
        let path = recorded ?? Self.checkoutTopologyPath
        if TextFile.exists(path) { return path }
        let problem =
            recorded == nil
            ? "\(root) has no local federation, and the default topology \(path) is not in the current directory"
            : "\(path), the topology of the local federation in \(root), cannot be found"
        throw CommandFailure("\(problem): \(remedy), or specify another federation's directory with --dir")
    }

    /// Where the nodes are. An edited topology may not be applied yet: then the former endpoints count too, and all
    /// are without names, so that the client follows the nodes.
    package func endpoints(of topology: FederationTopology) -> [ClientEndpoint] {
        guard let applied = try? FederationTopology.load(from: appliedTopologyPath),
            applied.endpoints != topology.endpoints
        else { return topology.endpoints }
        return (applied.endpoints + topology.endpoints).map { ClientEndpoint(host: $0.host, port: $0.port) }
    }

    /// Stops every node, and kills those that do not end in time.
    package func stopAll() throws -> [StoppedNode] {
        // Taken from the directory, not from a topology: a node that left the topology is stopped, too.
        let names = nodeNames()
        guard !names.isEmpty else { throw CommandFailure("\(root): there is no local federation") }
        return try FileLock.hold(lockPath) {
            let endings = LocalProcess.stop(names.map { LocalProcess(node($0)) })
            return zip(names, endings).map { StoppedNode(node: $0, ending: $1) }
        }
    }
}
