/// A second federation whose nodes run another `clavigerd`. It has the topology of the first, on other ports.
struct OtherDaemon {
    private static let portDistance = 1000

    let federation: BenchFederation
    private let generator: LoadGenerator
    private let workloads: [CannedWorkload]

    init(_ path: String, beside first: FederationOptions, size: Int, batch: Int) async throws {
        var options = first
        options.daemon = path
        options.portOffset += Self.portDistance
        federation = try await BenchFederation.open(options)
        let leader = try await federation.node(federation.leader())
        generator = federation.generator(for: leader, subject: "the other")
        workloads = try await KeyWorkloads.crypto(federation, size: size, batch: batch)
    }

    /// Measures one of `KeyWorkloads.crypto` at the placement's leader.
    func measure(_ name: String, _ plan: LoadPlan) async throws -> Measurement {
        guard let workload = workloads.first(where: { $0.name == name }) else {
            throw BenchFailure("there is no workload \(name)")
        }
        return try await generator.measure(workload, plan)
    }
}
