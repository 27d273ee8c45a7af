package import KubernetesAPI
package import StrictJSON

/// Keeps a release from dropping nodes that still work. Helm would delete all of their pods at once, and ask no budget.
package struct Departures {
    private let release: HelmRelease
    private let client: APIClient

    /// - Parameter release: has the nodes that are to stay.
    package init(from release: HelmRelease, access: ClusterAccess) throws {
        self.release = release
        client = APIClient(session: try APISession(access), requestsPerSecond: 20)
    }

    /// Throws if the release has a ready pod of another node.
    package func check() async throws {
        let selector = "app.kubernetes.io/name=clavigerd,app.kubernetes.io/instance=\(release.name)"
        let target = "\(release.path("pods"))?labelSelector=\(APIRequest.escaped(selector))"
        let list = try await client.send(APIRequest(target: target)).fields(as: "the pods of the release")
        let working = Self.workingNodes(in: list["items"]?.elements ?? [], beyond: release.nodes)
        guard !working.isEmpty else { return }
        throw KubernetesFailure(
            "`nodes` lacks \(working.joined(separator: ", ")), which the federation still uses: put each back, or "
                + "first run 'claviger node remove' and wait until its pod is not ready")
    }

    /// A node that was removed, or that no topology has included yet, is not ready.
    package static func workingNodes(in pods: [JSON], beyond staying: [String]) -> [String] {
        pods.filter(NodePod.isReady).compactMap { $0["metadata"]?["labels"]?["claviger/node"]?.text }
            .filter { !staying.contains($0) }.sorted()
    }
}
