import ClientAPI
import FederationHarness
import KubernetesKMS
import LocalDeployment
import TestSupport
import Testing
import Topology

extension TestFederation {
    /// Fails unless every replica has applied what is committed, no group has stopped on any node, and every key and
    /// epoch is where it belongs.
    func expectGood() async throws {
        let client = try await client(preferring: Self.holders)
        do {
            try await eventually("every replica has applied what is committed") { try await isEven(client) }
        } catch {
            await client.close()
            throw error
        }
        await client.close()
        for node in federation.topology.nodes {
            let stopped = try stoppedGroups(at: node)
            #expect(stopped.isEmpty, "node \(node.name): \(stopped)")
        }
        let verified = try await OperatorCommand.run(["placement", "verify"], in: self)
        #expect(verified.code == 0, "\(verified)")
    }

    /// Whether all replicas of each group are at the same place, which is its end.
    private func isEven(_ client: FailoverClient) async throws -> Bool {
        var places: [UInt64: Set<UInt64>] = [:]
        for node in federation.topology.nodes {
            let groups = try await client.nodeStatus(node: node.name).groups
            for group in groups { places[group.id, default: []].formUnion([group.commit, group.applied]) }
        }
        return places.count > federation.topology.placements.count && places.values.allSatisfy { $0.count == 1 }
    }

    /// What the node's metrics say of groups that stopped on it.
    private func stoppedGroups(at node: FederationTopology.Node) throws -> [Substring] {
        let text = LoopbackProbe.text(host: node.host, port: node.metricsPort, path: "/metrics") ?? ""
        let groups = text.split(separator: "\n").filter { $0.hasPrefix("claviger_group_halted{") }
        guard !groups.isEmpty else { throw TestFailure("node \(node.name) tells nothing of its groups") }
        return groups.filter { !$0.hasSuffix(" 0") }
    }

    /// Switches on what the nodes know, once all of them are of today.
    func completeUpgrade(_ client: FailoverClient) async throws {
        let ending = try await OperatorCommand.run(["federation", "upgrade"], in: self)
        try #require(ending.code == 0, "\(ending)")
        try await eventually("every group has the highest level on every node") {
            for node in federation.topology.nodes {
                let status = try await client.nodeStatus(node: node.name)
                guard Set(status.groups.map(\.featureLevel)) == [status.highestFeatureLevel] else { return false }
            }
            return true
        }
    }

    /// Runs a Kubernetes plugin beside the nodes, and gives the body its socket once the plugin is well.
    func withPlugin(
        _ placement: String, key: String, of programs: FederationPrograms = Programs.built,
        _ body: (KMSSocket) async throws -> Void
    ) async throws {
        let nodes = federation.topology.nodes
        let plugin = try LocalPlugin(
            placement, key: key, endpoints: nodes.map(\.apiEndpoint), regions: nodes.map(\.region),
            program: programs.plugin, layout: federation.layout)
        defer { plugin.stop() }
        try await blocking { try plugin.waitUntilServing() }
        let socket = try KMSSocket(placement: placement, path: plugin.files.socketPath)
        do {
            try await eventually("the plugin is well") { try await socket.status().healthz == "ok" }
            try await body(socket)
        } catch {
            await socket.close()
            throw error
        }
        await socket.close()
    }

    /// Lets the placement's plugins use the tests' key.
    func allowPlugins(_ client: FailoverClient) async throws {
        try await eventually("the policy for plugins is stored") {
            _ = try await client.putPolicy(placement: "eu", name: "plugin", document: Self.pluginPolicy)
            return true
        }
    }

    private static let pluginPolicy = """
        statements:
          - id: plugin
            effect: allow
            principals: ["spiffe://claviger.local/workload/kms-eu"]
            actions: [use, describeKey]
            keys: {tenant: acme}

        """
}
