package import ClientAPI
import Files
import Glibc
import Identity
package import LocalDeployment
package import NIOCore
import NIOPosix
import TestSupport
package import Topology
import Transport
package import UnaryGRPC

/// A federation of real processes on this machine, for those who call it and those who hurt it.
package struct RunningFederation: Sendable {
    package let local: LocalFederation
    /// The program that nodes are started with.
    package var daemon: String

    package var topology: FederationTopology { local.topology }

    package init(_ local: LocalFederation, daemon: String) {
        self.local = local
        self.daemon = daemon
    }

    // MARK: - Nodes

    /// A node of the topology.
    package func node(_ name: String) throws -> FederationTopology.Node {
        guard let node = topology.node(named: name) else { throw TestFailure("there is no node \(name)") }
        return node
    }

    /// The process of a node, running or not.
    package func process(_ name: String) throws -> LocalProcess { local.process(of: try node(name)) }

    /// Makes what is missing and starts all nodes but those named. Returns when they are ready.
    package func begin(
        without absent: [String] = [], timeout: Duration = .seconds(60),
        progress: @escaping @Sendable (String) -> Void = { _ in }
    ) async throws {
        let (local, daemon) = (local, daemon)
        try await blocking {
            try local.prepare()
            try local.start(
                local.topology.nodes.filter { !absent.contains($0.name) }, daemon: daemon, timeout: timeout,
                progress: progress)
        }
    }

    /// Starts a node and waits until it is ready, or only until it answers at all.
    package func start(
        _ name: String, untilReady: Bool = true, daemon: String? = nil, timeout: Duration = .seconds(60)
    ) async throws {
        let (local, node, program) = (local, try node(name), daemon ?? self.daemon)
        try await blocking {
            try local.start(
                [node], daemon: program, timeout: timeout,
                isReady: { untilReady ? LocalFederation.isReady($0) : Self.isLive($0) })
        }
    }

    /// Whether the node answers at all.
    package static func isLive(_ node: FederationTopology.Node) -> Bool {
        LoopbackProbe.status(host: node.host, port: node.metricsPort, path: "/livez") == 200
    }

    /// Ends a node as a crash would.
    package func kill(_ name: String) throws {
        guard try process(name).send(SIGKILL) else {
            throw TestFailure("\(name) has ended by itself; see \(local.layout.node(name).logPath)")
        }
    }

    /// Stops nodes in order, all if none is named. Their files stay.
    package func stop(_ names: [String] = [], grace: Duration = .seconds(10)) async throws {
        let processes = try local.nodes(named: names).map { local.process(of: $0) }
        _ = try await blocking { LocalProcess.stop(processes, grace: grace) }
    }

    // MARK: - Callers

    /// A client of an identity of the federation's own, the operator's unless another is named.
    package func client(preferring regions: [String] = [], as identity: String = "admin") async throws -> FailoverClient
    {
        var configuration = try ClientConfiguration(
            endpoints: topology.clientEndpoints, identityDirectory: local.layout.identity(named: identity).path,
            preferredRegions: regions)
        configuration.trustDomain = topology.trustDomain
        return try await FailoverClient(configuration)
    }

    /// Gives the federation its topology.
    package func applyTopology(by client: FailoverClient) async throws {
        let text = try TextFile.read(local.topologyPath, limit: FederationTopology.fileLimit)
        try await eventually("the topology is applied") {
            _ = try await client.applyTopology(text, dryRun: false, timeout: .seconds(10))
            return true
        }
    }
}

extension FederationTopology {
    /// Where clients find the nodes.
    package var clientEndpoints: [ClientEndpoint] {
        nodes.map { ClientEndpoint(host: $0.host, port: Int($0.apiPort), region: $0.region, node: $0.name) }
    }

    /// A connection to one node, without failover. Nobody answers in its place: it must show its own certificate.
    ///
    /// - Parameter identity: the directory of the caller's.
    package func connection(
        to node: Node, identity: String, _ configuration: UnaryClientConfiguration = .init(),
        on loop: (any EventLoop)? = nil
    ) throws -> UnaryClient {
        let expected = self.identity(of: node).uri
        return try UnaryClient(
            target: .tls(
                host: LoopbackProbe.loopbackAddress(of: node.host) ?? node.host, port: Int(node.apiPort),
                credentials: try TLSCredentials(directory: identity), accepts: { $0 == expected }),
            configuration: configuration, eventLoop: loop ?? MultiThreadedEventLoopGroup.singleton.any())
    }
}

extension FailoverClient {
    /// Who leads a placement; waits for somebody, half a minute at most.
    package func leader(of placement: String) async throws -> String {
        var leader = ""
        try await eventually("somebody leads \(placement)", within: .seconds(30)) {
            let placements = try await describeFederation(timeout: .seconds(2)).placements
            leader = placements.first { $0.name == placement }?.leader ?? ""
            return !leader.isEmpty
        }
        return leader
    }

    /// How far a node has applied the log of a placement; nil if it does not say.
    package func applied(at node: String, of placement: String) async -> UInt64? {
        let groups = try? await nodeStatus(node: node, timeout: .seconds(2)).groups
        return groups?.first { $0.placement == placement }?.applied
    }
}
