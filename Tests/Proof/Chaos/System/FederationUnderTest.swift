package import ClientAPI
package import FederationHarness
import Files
import Identity
import LocalDeployment
package import NIOCore
import Synchronization
import TestSupport
package import Topology

/// A running federation for one run of a scenario: real nodes, each on a host of its own if there is a network, clients
/// and Kubernetes plugins in every region.
package final class FederationUnderTest: FederationSystem {
    struct State {
        /// Present while the federation runs.
        var statusClient: NodeStatusClient?
        var commander: FailoverClient?
        var watch: LeaderMonitor?
        var version = "clavigerd"
        /// Nodes whose disk was replaced: what was on it is gone.
        var wiped: Set<String> = []
        /// How many syncs had taken longer when the fault of a node's disk began.
        var slowedBefore: [String: UInt64] = [:]
        /// What was sent to nodes outside a placement by those who attack it: it may be found in their memory.
        var brought: [[UInt8]] = []
        /// Names that were written only to be searched for.
        var canaries: [LeakSearch.Wanted] = []
        /// By placement, once the topology has changed: replicas stay where they are as long as they fit it.
        var holders: [String: [String]] = [:]
        var formerHolders: [FormerHolder] = []
        /// The folder of the authority, once it was rolled over.
        var authority: String?
        /// The newest of each placement, and when it was begun.
        var backups: [String: (began: Int64, BackupOperator.Backup)] = [:]
        var restores: [RunRecord.Restore] = []
        var operations = RunRecord.Operations()
        var partnerLoad: PartnerLoad?
        var cacheLoad: CacheLoad?
    }

    /// What a node is started with.
    final class Deployment: Sendable {
        let federation: Mutex<LocalFederation>
        let daemon: Mutex<String>

        init(_ federation: LocalFederation, daemon: String) {
            self.federation = Mutex(federation)
            self.daemon = Mutex(daemon)
        }

        func launch(_ name: String, environment: [String: String]) throws -> DetachedProcess {
            let federation = federation.withLock { $0 }
            return try federation.launch(
                federation.topology.existing(name), daemon: daemon.withLock { $0 }, environment: environment)
        }
    }

    let scenario: Scenario
    let programs: ChaosPrograms
    let folder: String
    let deployment: Deployment
    let network: SiteNetwork
    let callers: RegionClients
    let plugins: RegionPlugins
    let proxies = RunningProxies()
    let keyServers = KeyServers()
    let exporters = RunningExporters()
    let clock = RunClock()
    let processes: NodeProcesses
    /// By node; empty without the library that is loaded into nodes.
    let pages: [String: FaultPage]
    /// A tenant of the run's own, whose name is nowhere else.
    let tenant: String
    /// The federation of the scenario's partner, in the same network.
    let subscriber: FederationUnderTest?
    let state = Mutex(State())

    var federation: LocalFederation { deployment.federation.withLock { $0 } }
    package var topology: FederationTopology { federation.topology }

    /// Reads the scenario's topology and writes its own into the folder, which must be empty and have a short path: the
    /// plugins' sockets are in it. Starts nothing.
    ///
    /// - Parameters:
    ///   - network: a new one for this run; nil puts all on this machine's loopback.
    ///   - seed: the run's, for names that tell runs apart.
    package convenience init(
        scenario: Scenario, programs: ChaosPrograms, folder: String, network: VirtualNetwork?, seed: UInt64
    ) async throws {
        try programs.check(for: scenario)
        let own = try Self.federation(of: scenario, in: folder, isNetworked: network != nil)
        let partnerFolder = "\(folder)/p"
        let other = try scenario.ofPartner.map { scenario in
            (scenario: scenario, federation: try Self.federation(of: scenario, in: partnerFolder, isNetworked: true))
        }
        let topologies = [own.topology] + (other.map { [$0.federation.topology] } ?? [])
        let nodes = topologies.flatMap(\.nodes)
        let clients = topologies.flatMap(\.regions).map { NetworkPlan.Site.clients($0.name) }
        let sites = nodes.map { NetworkPlan.Site.node($0.name, region: $0.region) } + clients
        let joined = try SiteNetwork(
            network, plan: NetworkPlan(sites: sites, distances: scenario.distances),
            numbers: Dictionary(uniqueKeysWithValues: nodes.map { ($0.name, $0.number) }))
        var subscriber: FederationUnderTest?
        if let other {
            subscriber = try await FederationUnderTest(
                other.federation, scenario: other.scenario, programs: programs, folder: partnerFolder, on: joined,
                seed: seed, subscriber: nil)
        }
        try await self.init(
            own, scenario: scenario, programs: programs, folder: folder, on: joined, seed: seed, subscriber: subscriber)
    }

    private static func federation(of scenario: Scenario, in folder: String, isNetworked: Bool) throws
        -> LocalFederation
    {
        try PrivateFile.makeDirectory(folder)
        let original = try FederationTopology.load(from: scenario.topology)
        let path = try RunTopology.write(
            original, isNetworked: isNetworked, servesHTTP: scenario.needsProxy, to: folder)
        return try LocalFederation(
            topologyPath: path, layout: try LocalLayout("\(folder)/f"), hosts: isNetworked ? .any : .loopback)
    }

    private init(
        _ federation: LocalFederation, scenario: Scenario, programs: ChaosPrograms, folder: String,
        on joined: SiteNetwork, seed: UInt64, subscriber: FederationUnderTest?
    ) async throws {
        let nodes = federation.topology.nodes
        let regions = federation.topology.regions.map(\.name)
        self.subscriber = subscriber
        self.scenario = scenario
        self.programs = programs
        self.folder = folder
        let released = scenario.needsRelease ? try await scenario.release.programs() : nil
        deployment = Deployment(federation, daemon: released?.daemon ?? programs.daemon)
        self.network = joined
        callers = RegionClients(regions: regions, on: joined)
        plugins = RegionPlugins(federation, on: joined, program: released?.plugin ?? programs.plugin)
        tenant = "stage-\(String(seed, radix: 36))"
        var pages: [String: FaultPage] = [:]
        var processes: [NodeProcess] = []
        let later = scenario.changes.compactMap { if case .replace(_, let name) = $0 { name } else { nil } }
        for name in nodes.map(\.name) + later {
            let files = federation.layout.node(name)
            var environment: [String: String] = [:]
            if FaultPage.libraryPath() != nil {
                let page = "\(folder)/faults-\(name)"
                pages[name] = try FaultPage(creating: page, notesSyncs: scenario.needsSyncNotes)
                environment = FaultPage.environment(page: page, data: files.dataPath)
            }
            processes.append(
                NodeProcess(name, logPath: files.logPath, clock: clock) { [deployment, environment] in
                    try deployment.launch(name, environment: environment)
                })
        }
        self.pages = pages
        self.processes = NodeProcesses(processes + (subscriber?.processes.all ?? []))
    }

    // MARK: - What is where

    package var version: String { state.withLock { $0.version } }

    package func nodes(of placement: String) -> [String] {
        state.withLock { $0.holders[placement] } ?? chosenNodes(of: placement)
    }

    package func observe(_ body: @escaping @Sendable (RunRecord.Event) -> Void) { clock.observe(body) }

    package func beginClock() {
        clock.begin()
        exporters.begin()
        proxies.beginLoads(for: scenario.length, in: self)
        subscriber?.beginClock()
        state.withLock { $0.partnerLoad }?.begin(for: scenario.length)
        state.withLock { $0.cacheLoad }?.begin(for: scenario.length)
    }

    // MARK: - Clients

    package var now: Int64 { clock.now }

    package func eventLoop(in region: String) -> any EventLoop { callers.loop(in: region) }

    /// An operator's client that prefers the region's own nodes, then those of the others in the topology's order.
    package func client(in region: String) async throws -> FailoverClient {
        try await callers.client(configuration(near: region), on: callers.loop(in: region))
    }

    /// An operator's client in the node's region that knows no other node, and learns of none.
    package func client(pinnedTo node: String) async throws -> FailoverClient {
        var configuration = try configuration()
        configuration.endpoints.removeAll { $0.node != node }
        configuration.asksOthers = false
        return try await callers.client(configuration, on: callers.loop(in: region(of: node)))
    }

    package func socket(in region: String, placement: String) throws -> String {
        try plugins.socket(in: region, placement: placement)
    }

    /// Where the credentials of the topology's operator `admin` are.
    var adminIdentity: String { federation.layout.identity(named: "admin").path }

    func configuration(near region: String? = nil, awayFrom avoided: String? = nil) throws -> ClientConfiguration {
        var regions = topology.regions.map(\.name).filter { $0 != region && $0 != avoided }
        if let region { regions.insert(region, at: 0) }
        var configuration = try ClientConfiguration(
            endpoints: topology.clientEndpoints, identityDirectory: adminIdentity, preferredRegions: regions)
        configuration.trustDomain = topology.trustDomain
        return configuration
    }

    /// Who asks each node itself; throws before the start and after the end.
    package var statusClient: NodeStatusClient {
        get throws {
            guard let client = state.withLock({ $0.statusClient }) else {
                throw TestFailure("the federation", "does not run")
            }
            return client
        }
    }

    /// The operator's client of the harness itself, which no fault of the network is about.
    var commander: FailoverClient {
        get throws(TestFailure) {
            guard let client = state.withLock({ $0.commander }) else {
                throw TestFailure("the federation", "does not run")
            }
            return client
        }
    }
}
