import ArgumentParser

/// A topology of three nodes that all hold every placement, for measurements that choose the number of groups.
struct ThreeNodes {
    /// The first is that of `--placement`.
    let placements: [String]
    /// Whether each node has an HTTP port.
    var servesHTTP = false
    /// Whether each node has a KMIP port for the first placement.
    var servesKMIP = false
    private let spreadsLeaders: Bool
    private static let nodes = ["eu-west", "eu-central", "eu-north"]

    /// - Parameter spreadsLeaders: whether the nodes take turns as preferred leader, or the first leads everything.
    init(placements count: Int, _ options: FederationOptions, spreadsLeaders: Bool) {
        placements = (1...count).map { $0 == 1 ? options.placement : "\(options.placement)-\($0)" }
        self.spreadsLeaders = spreadsLeaders
    }

    /// Throws if the options name a federation or a topology.
    static func validate(_ options: FederationOptions) throws {
        guard options.isOwn, options.topology == nil else {
            throw ValidationError("it starts three nodes of its own, so it takes no --dir, --endpoint or --topology")
        }
        guard options.placement.allSatisfy({ $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") }) else {
            throw ValidationError("--placement has lower-case letters, digits and hyphens")
        }
    }

    var text: String {
        let regions = zip(Self.nodes, ["aws", "gcp", "azure"]).map { "  \($0): {cloud: \($1), jurisdictions: [EU]}" }
        let nodes = zip(1..., Self.nodes).map { number, name in
            let http = servesHTTP ? ", httpPort: \(7700 + number)" : ""
            return "  - {name: \(name), number: \(number), region: \(name), host: 127.0.0.1, "
                + "peerPort: \(7400 + number), apiPort: \(7500 + number), metricsPort: \(7600 + number)\(http)}"
        }
        let groups = placements.enumerated().map { index, name in
            let leader = Self.nodes[spreadsLeaders ? index % Self.nodes.count : 0]
            return "  \"\(name)\": {jurisdictions: [EU], replicas: 3, leaderPreference: [\(leader)], survive: region, "
                + "maxStaleness: 60s}"
        }
        return """
            cluster: {name: three}
            trustDomain: claviger.local
            operators: ["spiffe://claviger.local/operator/admin"]
            clouds: [aws, gcp, azure]
            regions:
            \(regions.joined(separator: "\n"))
            nodes:
            \(nodes.joined(separator: "\n"))
            directory:
              voters: [\(Self.nodes.joined(separator: ", "))]
            placements:
            \(groups.joined(separator: "\n"))

            """
    }

    /// Starts the nodes, and returns when the first placement serves and every placement has a policy and its preferred
    /// leader.
    func open(_ options: FederationOptions) async throws -> BenchFederation {
        let bench = try await BenchFederation.open(options, topology: text, servesKMIP: servesKMIP)
        for placement in placements.dropFirst() { try await bench.allowCaller(in: placement) }
        let wanted = placements.indices.map { Self.nodes[spreadsLeaders ? $0 % Self.nodes.count : 0] }
        try await bench.lead(by: Dictionary(uniqueKeysWithValues: zip(placements, wanted)))
        return bench
    }
}
