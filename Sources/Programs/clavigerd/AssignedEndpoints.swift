import Addressing
import Cluster
import FederationOperations
import KeyModel
import Logging
import NIOCore
import NIOPosix
import Peering
import ServiceCore
import Telemetry
import Topology
import UnaryGRPC

/// Opens the endpoints that `topology apply` gives a running node. Others learn of them only when the node has reached
/// itself there, so a mistyped address cuts nobody off. Former ones stay open for callers that still know those.
actor AssignedEndpoints {
    private let place: FederationTopology.Node
    private let directory: DirectoryController
    private let network: TLSPeerNetwork
    private let server: UnaryServer
    private let logger: Logger
    private var peerPorts: Set<Int>
    private var apiPorts: Set<Int>
    private var told = EventThrottle<String>()

    init(
        of place: FederationTopology.Node, directory: DirectoryController, network: TLSPeerNetwork, server: UnaryServer,
        logger: Logger
    ) {
        self.place = place
        self.directory = directory
        self.network = network
        self.server = server
        self.logger = logger
        peerPorts = [Int(place.peerPort)]
        apiPorts = [Int(place.apiPort)]
    }

    /// Works until cancelled.
    nonisolated func run(on cluster: ClusterNode) async {
        await cluster.watchDirectory().run(pause: .milliseconds(500)) { _ in
            await open()
            return directory.endpointsToOpen == nil ? .settled : .soon
        }
    }

    func open() async {
        guard let endpoints = directory.endpointsToOpen else { return }
        do {
            let peer = try HostPort(parsing: endpoints.peer)
            let api = try HostPort(parsing: endpoints.api)
            try await open(peer, isOwnPort: peerPorts.contains(peer.port)) { [network] in
                try await network.listen(at: $0)
            }
            peerPorts.insert(peer.port)
            try await open(api, isOwnPort: apiPorts.contains(api.port)) { [server] in
                _ = try await server.listen(host: $0.host, port: $0.port)
            }
            apiPorts.insert(api.port)
            for address in [peer, api] { try await probe(address) }
            directory.didOpen(endpoints)
            logger.notice("new endpoints open", metadata: [LogKey.address: "\(peer) \(api)"])
        } catch {
            guard told.admits("\(error)") else { return }
            logger.warning(
                """
                this node is not reachable at its new endpoints; if they are correct, restart it with the new topology \
                file
                """,
                metadata: [LogKey.errorReason: "\(error)"])
        }
    }

    private func open(_ address: HostPort, isOwnPort: Bool, by listen: @Sendable (HostPort) async throws -> Void)
        async throws
    {
        guard place.listenPorts == nil else { return }
        do {
            try await listen(HostPort(host: place.listen ?? address.host, port: address.port))
        } catch  where isOwnPort {
            // The host may be another name of where the node listens already: the probe tells.
        }
    }

    private func probe(_ address: HostPort) async throws {
        let bootstrap = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connectTimeout(.seconds(2))
        try await bootstrap.connect(host: address.host, port: address.port).get().close(promise: nil)
    }
}
