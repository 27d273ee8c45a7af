import ClientAPI
import FederationHarness
import Identity
import LocalDeployment
import NIOCore
import Synchronization
import TestSupport
import Topology

extension FederationUnderTest {
    /// The key that the plugins of a placement use, made at the start.
    package func kubernetesKey(of placement: String) -> String { "\(placement)/\(tenant)/seeds" }

    package func start() async throws {
        let federation = federation
        try await blocking { try federation.prepare() }
        if scenario.needsHSMs { try await blocking { try self.prepareSeals() } }
        if scenario.needsKeyServices { try await prepareKeyServices() }
        if scenario.needsProxy { try await blocking { try self.certifyAddresses() } }
        try await callers.enter()
        let statusClient = try NodeStatusClient(topology, identity: adminIdentity, loop: callers.harnessLoop)
        let client = try await callers.client(configuration(), on: callers.harnessLoop)
        state.withLock { state in
            state.statusClient = statusClient
            state.commander = client
        }
        try await start(nodes)
        let watch = LeaderMonitor(statusClient, clock: clock)
        state.withLock { $0.watch = watch }
        let text = topology.text
        // Non-voters are added once their group works, and two regions once they have a witness. Both take more calls.
        let repeats = topology.placements.contains { !$0.nonVoters.isEmpty || $0.hasTwoRegions }
        try await retrying("the topology is not taken") {
            let plan = try await client.applyTopology(text, dryRun: false, repeats: repeats, timeout: .seconds(10))
            if repeats, let step = plan.steps.first { throw TestFailure(step.text, "is not done") }
        }
        for placement in topology.placements.map(\.name) { try await serve(placement, client) }
        _ = try await statusClient.leader(of: NodeStatusClient.directory)
        try await startPlugins()
        for placement in topology.placements.map(\.name) where scenario.changes.contains(.backUp(placement: placement))
        {
            try await backups(of: placement).prepare()
        }
        for placement in topology.placements.map(\.name) { try await settle(placement) }
        for placement in topology.placements where placement.hasTwoRegions {
            _ = try await waitFor(.both, in: placement.name)
        }
        for load in scenario.loads where load.kind == .proxy { try await startProxy(for: load) }
        for placement in scenario.exports { try await startExporter(of: placement) }
        if scenario.hasDrills { try await allowDrills() }
        try await startPartner()
        if let churn = scenario.caches { try await startCaches(churn) }
        let version = await statusClient.status(of: nodes.first ?? "", timeout: .seconds(2))?.version ?? ""
        if !version.isEmpty { state.withLock { $0.version = "clavigerd \(version)" } }
    }

    /// Waits until a placement has a leader, a key can be made, and every holder encrypts with it.
    private func serve(_ placement: String, _ client: FailoverClient) async throws {
        _ = try await statusClient.leader(of: placement)
        let caller = try federation.layout.identity(named: "admin").summary().identity?.uri ?? ""
        let document = Self.policy(
            tenant: tenant, admin: caller,
            plugin: SPIFFEID.workload(trustDomain: topology.trustDomain, name: "kms-\(placement)").uri)
        let (tenant, key) = (tenant, kubernetesKey(of: placement))
        try await retrying("the policy of \(placement) is not taken") {
            _ = try await client.putPolicy(
                placement: placement, name: tenant, document: document, timeout: .seconds(5))
        }
        try await retrying("\(placement) makes no key") {
            do throws(ClientError) {
                _ = try await client.createKey(key, timeout: .seconds(5))
            } catch {
                // An attempt before whose answer was lost.
                if error.code != .alreadyExists { throw error }
            }
        }
        try await retrying("\(placement) does not encrypt") {
            _ = try await client.encrypt(key: key, plaintext: Array("ready".utf8), timeout: .seconds(5))
        }
    }

    /// Lets a placement be led from where it prefers to be. Its nodes would see to that half a minute after their
    /// start, and in the midst of a scenario that looks like the doing of a fault.
    private func settle(_ placement: String) async throws {
        guard let first = nodes(of: placement).first else { return }
        try await retrying("\(placement) is not led by \(first)") {
            try await transfer(placement: placement, to: first)
            let leader = try await statusClient.leader(of: placement).node
            guard leader == first else { throw TestFailure(leader, "leads it") }
        }
    }

    private static func policy(tenant: String, admin: String, plugin: String) -> String {
        """
        statements:
          - id: stage
            effect: allow
            principals: ["\(admin)"]
            actions: [use, manage, read, describeKey]
            keys: {tenant: \(tenant)}
          - id: plugins
            effect: allow
            principals: ["\(plugin)"]
            actions: [use, describeKey]
            keys: {tenant: \(tenant)}
        """
    }

    /// A plugin wherever a load or a storm uses one.
    private func startPlugins() async throws {
        for load in scenario.loads where load.kind == .kubernetes {
            let regions = load.regions.isEmpty ? self.regions(of: load.placement) : load.regions
            for region in regions { try await startPlugin(in: region, load.placement) }
        }
        for case .storm(let placement, _, _) in scenario.schedule.map(\.fault) {
            for region in regions(of: placement) { try await startPlugin(in: region, placement) }
        }
    }

    private func startPlugin(in region: String, _ placement: String) async throws {
        try await plugins.start(in: region, placement: placement, key: kubernetesKey(of: placement))
    }

    package func end() async {
        await state.withLock { exchange(&$0.partnerLoad, with: nil) }?.cancel()
        await state.withLock { exchange(&$0.cacheLoad, with: nil) }?.stop()
        await subscriber?.end()
        let (watch, statusClient) = state.withLock { state in
            let taken = (state.watch, state.statusClient)
            state.watch = nil
            state.statusClient = nil
            state.commander = nil
            return taken
        }
        await watch?.stop()
        network.mendAll()
        for name in nodes { pages[name]?.reset() }
        await proxies.stop()
        await exporters.stop()
        let plugins = plugins
        try? await blocking { plugins.stop() }
        await processes.close()
        keyServers.stop()
        await statusClient?.close()
        await callers.close()
    }
}
