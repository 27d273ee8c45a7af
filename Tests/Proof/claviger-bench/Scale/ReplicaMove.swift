import ClientAPI
import FederationHarness
import NIOCore
import TestSupport

/// Four nodes, and a large placement whose third replica moves. Both nodes of the move lead small placements.
struct ReplicaMove {
    /// Holds every placement, and leads the large one.
    static let sender = "eu-west"
    static let receiver = "eu-south"
    static let leaver = "eu-north"
    private static let bystander = "eu-central"

    /// The small placements that the receiver leads.
    let small: [String]
    /// The small placement that the leaver leads.
    let witness: String
    private let options: FederationOptions

    init(smallPlacements count: Int, _ options: FederationOptions) {
        small = (1...count).map { "\(options.placement)-\($0)" }
        witness = "\(options.placement)-witness"
        self.options = options
    }

    /// Starts the nodes, and returns when every placement has a policy and its preferred leader.
    func open() async throws -> BenchFederation {
        let bench = try await BenchFederation.open(options, topology: topology(thirdHolder: Self.leaver))
        for placement in small { try await bench.allowCaller(in: placement) }
        try await placeLeaders(in: bench)
        return bench
    }

    func placeLeaders(in bench: BenchFederation) async throws {
        var leaders = [options.placement: Self.sender, witness: Self.leaver]
        for placement in small { leaders[placement] = Self.receiver }
        try await bench.lead(by: leaders)
    }

    /// Begins the move, and returns when the receiver has applied what the leader had then.
    func install(in bench: BenchFederation) async throws {
        let goal = try await bench.leadersProgress()
        try await eventually("\(Self.receiver) has installed the snapshot", within: .seconds(1800)) {
            // Each call compares the whole topology, which must not become the load.
            try await Task.sleep(for: .milliseconds(500))
            _ = try await apply(in: bench)
            let applied = await bench.client.applied(at: Self.receiver, of: options.placement)
            return applied ?? 0 >= goal
        }
    }

    /// Returns when the leaver has confirmed that the placement has left its files.
    func complete(in bench: BenchFederation) async throws {
        try await eventually("\(Self.leaver) has wiped its replica", within: .seconds(1800)) {
            try await apply(in: bench)
        }
    }

    /// The sum of the small placements' terms. Every election adds to it.
    func terms(in bench: BenchFederation) async throws -> UInt64 {
        let groups = try await bench.client.nodeStatus(node: Self.sender, timeout: .seconds(10)).groups
        let watched = groups.filter { small.contains($0.placement) || $0.placement == witness }
        guard watched.count == small.count + 1 else { throw BenchFailure("\(Self.sender) lacks a small placement") }
        return watched.reduce(0) { $0 + $1.term }
    }

    /// Whether no step is left.
    private func apply(in bench: BenchFederation) async throws -> Bool {
        let text = try PortShift.apply(options.portOffset, to: topology(thirdHolder: Self.receiver))
        let answer = try await bench.client.applyTopology(text, dryRun: false, repeats: true, timeout: .seconds(10))
        if let obstacle = answer.obstacles.first { throw BenchFailure("the replica cannot move: \(obstacle)") }
        return answer.steps.isEmpty
    }

    private func topology(thirdHolder: String) -> String {
        let names = [Self.sender, Self.bystander, Self.leaver, Self.receiver]
        let regions = zip(names, ["aws", "gcp", "azure", "azure"]).map {
            "  \($0): {cloud: \($1), jurisdictions: [EU]}"
        }
        let nodes = zip(1..., names).map { number, name in
            "  - {name: \(name), number: \(number), region: \(name), host: 127.0.0.1, "
                + "peerPort: \(7400 + number), apiPort: \(7500 + number), metricsPort: \(7600 + number)}"
        }
        var placements = [
            Self.row(options.placement, leader: Self.sender, others: [Self.bystander, thirdHolder]),
            Self.row(witness, leader: Self.leaver, others: [Self.sender, Self.receiver]),
        ]
        placements += small.map { Self.row($0, leader: Self.receiver, others: [Self.sender, Self.leaver]) }
        return """
            cluster: {name: four}
            trustDomain: claviger.local
            operators: ["spiffe://claviger.local/operator/admin"]
            clouds: [aws, gcp, azure]
            regions:
            \(regions.joined(separator: "\n"))
            nodes:
            \(nodes.joined(separator: "\n"))
            directory:
              voters: [\(names.prefix(3).joined(separator: ", "))]
            placements:
            \(placements.joined(separator: "\n"))

            """
    }

    private static func row(_ name: String, leader: String, others: [String]) -> String {
        let regions = ([leader] + others).joined(separator: ", ")
        return "  \"\(name)\": {jurisdictions: [EU], replicas: 3, regions: [\(regions)], leaderPreference: [\(leader)]}"
    }
}
