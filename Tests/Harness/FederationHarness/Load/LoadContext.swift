import ClientAPI
import NIOCore
import Synchronization

/// What the loads of a run share: the environment, the history, the clients, and when to stop.
final class LoadContext: Sendable {
    let environment: any LoadEnvironment
    let recorder: HistoryRecorder
    let seed: UInt64
    let cryptoDeadline: TimeAmount
    private let stopFlag = Atomic<Bool>(false)
    private let numbers = Atomic<Int>(0)
    private let writes = Atomic<Int>(0)
    private let clients = Mutex<[String: FailoverClient]>([:])
    /// By node.
    private let nodeRegions = Mutex<[String: String]>([:])

    init(environment: any LoadEnvironment, recorder: HistoryRecorder, seed: UInt64, sharesMachine: Bool) {
        self.environment = environment
        self.recorder = recorder
        self.seed = seed
        // A short deadline is a bound on time, which other work on the machine can make a call miss.
        cryptoDeadline = .seconds(sharesMachine ? 10 : 3)
    }

    var names: LoadNames { environment.names }

    var isStopped: Bool { stopFlag.load(ordering: .relaxed) }
    func stop() { stopFlag.store(true, ordering: .relaxed) }

    /// Numbers the clients of a run.
    func newClient() -> Int { numbers.add(1, ordering: .relaxed).oldValue }

    /// Numbers the names of what is written once: two loads of one placement make no name twice.
    func newWrite() -> Int { writes.add(1, ordering: .relaxed).oldValue }

    func randomness(_ stream: UInt64) -> LoadRandomness { LoadRandomness(seed: seed, stream: stream) }

    // MARK: - Clients

    /// Where a load's callers are.
    func regions(of load: Load) -> [String] {
        load.regions.isEmpty ? environment.regions(of: load.placement) : load.regions
    }

    func isEtcd(_ load: Load) -> Bool { regions(of: load).contains { !environment.etcdEndpoints(in: $0).isEmpty } }

    /// The client of a purpose in a region, made when it is first asked for. Purposes do not share connections, so that
    /// one load's trouble is not another's.
    package func client(for purpose: String, in region: String) async throws -> FailoverClient {
        try await client(named: "\(purpose)/\(region)") { try await environment.client(in: region) }
    }

    /// The client that asks only this node, made when it is first asked for.
    func client(pinnedTo node: String) async throws -> FailoverClient {
        try await client(named: "pinned to \(node)") { try await environment.client(pinnedTo: node) }
    }

    private func client(named name: String, make: () async throws -> FailoverClient) async throws -> FailoverClient {
        if let known = clients.withLock({ $0[name] }) { return known }
        let new = try await make()
        let (kept, spare) = clients.withLock { clients -> (FailoverClient, FailoverClient?) in
            if let known = clients[name] { return (known, new) }
            clients[name] = new
            return (new, nil)
        }
        await spare?.close()
        return kept
    }

    /// Ends all connections.
    func closeClients() async {
        let open = clients.withLock { clients in
            defer { clients = [:] }
            return clients.values
        }
        for client in open { await client.close() }
    }

    /// Learns in which region each node is.
    func learnNodes(from client: FailoverClient) async throws(ClientError) {
        let answer = try await client.describeFederation(timeout: .seconds(5))
        nodeRegions.withLock { regions in for node in answer.nodes { regions[node.name] = node.region } }
    }

    /// The region of a node, so that it is asked from nearby: whoever is cut off with it still reaches it. Of a node
    /// that nobody told of the placement's first region.
    func region(ofNode node: String, of placement: String) -> String {
        nodeRegions.withLock { $0[node] } ?? environment.regions(of: placement).first ?? ""
    }

    /// The clients of a load beside each other, so many in each region; each gets its number, its region and its share
    /// of the rate.
    func runClients(of load: Load, _ body: @escaping @Sendable (Int, String, Double) async -> Void) async {
        let (regions, each) = (regions(of: load), max(1, load.clients))
        let rate = load.rate / Double(max(1, regions.count * each))
        await withDiscardingTaskGroup { group in
            for region in regions {
                for _ in 0..<each {
                    let client = newClient()
                    group.addTask { await body(client, region, rate) }
                }
            }
        }
    }
}
