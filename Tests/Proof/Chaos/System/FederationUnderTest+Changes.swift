import ClientAPI
package import FederationHarness
import Files
import FoundationEssentials
import KeyModel
import LocalDeployment
import NIOCore
import Raft
import Synchronization
import TestSupport
import Topology

/// Changes by the commands that an operator types. After each the nodes themselves are asked whether it took place.
extension FederationUnderTest {
    package func change(_ change: FederationChange) async throws {
        switch change {
        case .resize(let placement, _), .move(let placement, _):
            let before = Set(nodes(of: placement))
            try await editTopology(change) { try await apply() }
            guard Set(nodes(of: placement)) != before else { throw TestFailure(placement, "has the same holders") }
        case .replace(let old, let new):
            try await editTopology(change) {
                try await join(new)
                try await processes[old].expectExit { try await apply(starting: new) }
            }
        case .readdress(_, .ports): try await editTopology(change) { try await apply() }
        case .readdress(let node, .host):
            try await editTopology(change) {
                try await stop([node])
                try await apply(starting: node)
            }
        case .install(let version): try await install(version)
        case .completeUpgrade:
            try await claviger(["cluster", "upgrade"] + federationOptions)
            try await expectOfAll("has the highest feature level") { status in
                status.groups.allSatisfy { $0.featureLevel == FeatureLevel.highest }
            }
        case .rollOverAuthority: try await rollOverAuthority()
        case .backUp(let placement): try await backUp(placement)
        case .restore(let placement, let operators): try await restore(placement, operators: operators)
        case .recover(let placement): try await recover(placement)
        case .revive(_, let stay): try await reviveFencedNodes(for: stay)
        }
    }

    // MARK: - Commands

    /// Runs `claviger` on the host of the harness. Returns its output, and throws unless it ends with 0.
    @discardableResult
    func claviger(_ arguments: [String]) async throws -> String {
        let end = try await runCommand(arguments)
        guard end.code == 0 else {
            throw TestFailure("claviger \(arguments.prefix(2).joined(separator: " "))", "\(end)")
        }
        return end.text
    }

    func runCommand(_ arguments: [String]) async throws -> ProgramEnd {
        let run = { @Sendable [programs] in try runProgram(programs.command, arguments) }
        return try await blocking { [network] in try network.harnessHost?.run(run) ?? run() }
    }

    var federationOptions: [String] { ["--dir", federation.layout.root] }

    /// A node may be ready only when the topology is applied, and that may wait for the node.
    private func apply(starting node: String? = nil) async throws {
        async let started: Void = start(node.map { [$0] } ?? [])
        try await claviger(["topology", "apply", federation.topologyPath, "--wait", "90"] + federationOptions)
        try await started
    }

    // MARK: - Topology

    /// Writes the changed file, lets `carryOut` apply it, and keeps the data of those who gave a placement up.
    private func editTopology(_ change: FederationChange, carryOut: () async throws -> Void) async throws {
        let known = try await commander.describeFederation(timeout: .seconds(10))
        var before: [String: String] = [:]
        for node in Set(known.placements.flatMap(\.holders)) { before[node] = try await copyData(of: node) }
        let path = federation.topologyPath
        try PrivateFile.write(try topology.after(change, address: newAddress).text, to: path, replacing: true)
        let changed = try LocalFederation(topologyPath: path, layout: federation.layout, hosts: .any)
        deployment.federation.withLock { $0 = changed }
        try await carryOut()
        var after: [String: String] = [:]
        for node in before.keys { after[node] = try await copyData(of: node) }
        try await reconnect()
        try await retrying("the nodes do not show the change", for: .seconds(10)) { try await checkTopology() }
        try await claviger(["placement", "verify"] + federationOptions)
        for placement in known.placements {
            let left = Set(placement.holders).subtracting(nodes(of: placement.name))
            for node in known.nodes where left.contains(node.name) {
                guard let before = before[node.name], let after = after[node.name] else { continue }
                let holder = FormerHolder(
                    node: node.name,
                    replica: ReplicaID(node: node.number, incarnation: UInt16(node.incarnation)).rawValue,
                    placement: placement.name, before: before, after: after)
                state.withLock { $0.formerHolders.append(holder) }
                clock.tell(.note, "\(node.name) has left \(placement.name)", nodes: [node.name])
            }
        }
    }

    private func newAddress(
        of node: FederationTopology.Node, _ part: FederationChange.AddressPart
    ) throws -> FederationTopology.Node {
        guard network.harnessHost != nil else { return try RunTopology.onLoopback([node])[0] }
        if part == .host, let host = try network.addHost(for: .node(node.name, region: node.region)) {
            return node.at(host, peerPort: node.peerPort, apiPort: node.apiPort, metricsPort: node.metricsPort)
        }
        return node.at(node.host, peerPort: node.peerPort + 1, apiPort: node.apiPort + 1, metricsPort: node.metricsPort)
    }

    /// A search takes too long to be made under load.
    private func copyData(of node: String) async throws -> String {
        let (data, copy) = (federation.layout.node(node).dataPath, "\(folder)/\(node)-at-\(now)")
        try await retrying("the data of \(node) cannot be copied", for: .seconds(5)) {
            try await blocking { try PlacementMaterial.copy(data, to: copy) }
        }
        return copy
    }

    /// Asks nodes at the addresses of the present topology from now on. Loads and plugins have to learn them.
    func reconnect() async throws {
        let client = try NodeStatusClient(topology, identity: adminIdentity, loop: callers.harnessLoop)
        let (watch, former) = state.withLock { ($0.watch, $0.statusClient) }
        await watch?.stop()
        let next = LeaderMonitor(client, clock: clock, after: watch)
        state.withLock { ($0.watch, $0.statusClient) = (next, client) }
        await former?.close()
    }

    /// Throws unless addresses, replicas and voters are what the topology says. Notes who holds what.
    func checkTopology() async throws {
        let described = try await commander.describeFederation(timeout: .seconds(2)).nodes
        let addresses = Set(described.map { "\($0.name) \($0.api.host):\($0.api.port)" })
        guard addresses == Set(topology.nodes.map { "\($0.name) \($0.apiEndpoint)" }) else {
            throw TestFailure("the directory has \(addresses.sorted())")
        }
        var statuses: [Claviger_V1_NodeStatusResponse] = []
        for node in nodes { statuses.append(try await status(of: node)) }
        var voters = ["": topology.directoryVoters]
        for placement in topology.placements {
            let holders = statuses.filter { $0.groups.contains { $0.placement == placement.name } }.map(\.node)
            guard topology.isMet(placement, by: holders) else { throw TestFailure(placement.name, "is at \(holders)") }
            voters[placement.name] = holders
            state.withLock { $0.holders[placement.name] = holders }
        }
        for status in statuses {
            for group in status.groups {
                let voting = group.replicas.filter(\.isVoter).map(\.node).sorted()
                guard voting == voters[group.placement]?.sorted(), !group.leader.isEmpty else {
                    throw TestFailure(status.node, "group \(group.id) has voters \(voting), leader '\(group.leader)'")
                }
            }
        }
    }

    private func status(of node: String) async throws -> Claviger_V1_NodeStatusResponse {
        guard let status = try await statusClient.status(of: node, timeout: .seconds(2)) else {
            throw TestFailure(node, "does not answer")
        }
        return status
    }

    func expectOfAll(_ goal: String, _ isMet: (Claviger_V1_NodeStatusResponse) throws -> Bool) async throws {
        for node in nodes {
            try await eventually("\(node) \(goal)", within: .seconds(15)) { try isMet(await status(of: node)) }
        }
    }

    // MARK: - Programs

    private func install(_ version: FederationChange.Version) async throws {
        let daemon = version == .built ? programs.daemon : try await scenario.release.programs().daemon
        deployment.daemon.withLock { $0 = daemon }
        for node in nodes {
            try await stop([node])
            try await start([node])
        }
        try await expectOfAll("works with the \(version) programs") { status in
            let command = try Data(contentsOf: URL(filePath: "/proc/\(try processes[status.node].pid ?? 0)/cmdline"))
            return command.starts(with: daemon.utf8)
                && status.groups.allSatisfy { $0.stopped.isEmpty && !$0.leader.isEmpty }
        }
    }
}
