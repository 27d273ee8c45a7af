import KubernetesAPI

/// The nodes of one release of the chart, and the names that the chart gives their objects.
package struct HelmRelease: Sendable {
    let namespace: String
    let name: String
    let nodes: [String]

    package init(namespace: String, name: String, nodes: [String]) {
        self.namespace = namespace
        self.name = name
        self.nodes = nodes
    }

    /// The name of the node's StatefulSet, and of its Secret.
    func objectName(of node: String) -> String { "\(name)-\(node)" }

    func podName(of node: String) -> String { "\(objectName(of: node))-0" }

    func dataClaimName(of node: String) -> String { "data-\(podName(of: node))" }

    var topologyName: String { "\(name)-topology" }

    /// The service account that the signer knows the hooks by.
    var hookAccountName: String { "\(name)-upgrade" }

    /// The path of a collection, an object or a subresource in the release's namespace.
    func path(_ segments: String..., in group: String = "/api/v1") -> String {
        group + (["namespaces", namespace] + segments).map { "/" + APIRequest.escaped($0) }.joined()
    }
}
