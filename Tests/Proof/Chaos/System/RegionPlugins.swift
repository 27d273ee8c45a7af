import Files
import LocalDeployment
import Synchronization
import TestSupport
import Topology

/// The Kubernetes plugins of a run: one for each region and placement, beside that region's clients.
final class RegionPlugins: Sendable {
    private struct Place: Hashable {
        let region: String
        let placement: String
    }

    private let federation: LocalFederation
    private let network: SiteNetwork
    private let program: String
    private let running = Mutex<[Place: LocalPlugin]>([:])

    init(_ federation: LocalFederation, on network: SiteNetwork, program: String) {
        self.federation = federation
        self.network = network
        self.program = program
    }

    /// Starts a plugin unless it runs, and returns when it takes calls.
    func start(in region: String, placement: String, key: String) async throws {
        let place = Place(region: region, placement: placement)
        guard running.withLock({ $0[place] == nil }) else { return }
        let holders = federation.topology.placement(named: placement).map(federation.topology.replicas) ?? []
        guard !holders.isEmpty else { throw TestFailure(placement, "there is no such placement") }
        var regions = [region]
        for holder in holders where !regions.contains(holder.region) { regions.append(holder.region) }
        let files = LocalPlugin.Files(federation.layout, placement: placement, name: region)
        guard files.socketPath.utf8.count <= Self.longestSocketPath else {
            throw TestFailure(files.socketPath, "the path is too long for a socket; take a shorter folder")
        }
        let (federation, network, program, order) = (federation, network, program, regions)
        let plugin = try await blocking {
            try network.run(at: .clients(region)) {
                try LocalPlugin(
                    placement, key: key, endpoints: holders.map(\.apiEndpoint), regions: order, program: program,
                    layout: federation.layout, name: region)
            }
        }
        running.withLock { $0[place] = plugin }
        try await blocking { try plugin.waitUntilServing() }
    }

    /// The path of a plugin's socket.
    func socket(in region: String, placement: String) throws(TestFailure) -> String {
        let plugin = running.withLock { $0[Place(region: region, placement: placement)] }
        guard let plugin else {
            throw TestFailure("the plugin of '\(placement)' in \(region)", "was not started: no load there uses it")
        }
        return plugin.files.socketPath
    }

    /// How often each plugin has taken new files of its identity, by its log: it shows that nowhere else.
    func renewals() throws -> [String: Int] {
        try running.withLock { $0.values.map(\.files.logPath) }.reduce(into: [:]) { counts, log in
            counts[log] = try TextFile.read(log, limit: 16 << 20).ranges(of: "the renewed identity is in use").count
        }
    }

    /// Ends them, and kills those that do not within five seconds. Blocks.
    func stop() {
        let plugins = running.withLock { running in
            let taken = Array(running.values)
            running = [:]
            return taken
        }
        for plugin in plugins { plugin.stop() }
    }

    /// What the address of a unix socket holds, without the zero byte at its end.
    private static let longestSocketPath = 107
}
