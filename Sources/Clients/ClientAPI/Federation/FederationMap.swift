import Sovereignty
import UnaryGRPC

/// What a client knows of the federation: which nodes may serve a placement. Made anew from each answer to Describe.
struct FederationMap: Sendable {
    struct Holders: Sendable {
        var endpoints: [ClientEndpoint]
        /// The node that leads, as last known.
        var leader: String
        var jurisdictions: [String]
        var plaintext: PlaintextRule

        /// With one jurisdiction, `servePlaintextAt` can only be that one.
        var mayExcludeHolders: Bool { jurisdictions.count > 1 }
    }

    private(set) var nodes: [ClientEndpoint]
    private(set) var placements: [String: Holders] = [:]

    /// The jurisdictions of each region, by its name.
    private var regionalJurisdictions: [String: [String]] = [:]
    /// What each node said of itself when this client first heard of it.
    private var firstAdvertised: [String: ClientEndpoint] = [:]
    /// By name: the latest incarnation that any answer has shown. A node that lags cannot take it back.
    private var incarnations: [String: (number: UInt32, latest: ServerIncarnation)] = [:]

    init(configured: [ClientEndpoint]) { nodes = configured }

    init(_ answer: Claviger_V1_DescribeFederationResponse, configured: [ClientEndpoint], after former: FederationMap) {
        var byName: [String: ClientEndpoint] = [:]
        for node in answer.nodes where (1...65_535).contains(node.api.port) && !node.api.host.isEmpty {
            byName[node.name] = ClientEndpoint(
                host: node.api.host, port: Int(node.api.port), region: node.region, node: node.name)
        }
        let first = byName.mapValues { former.firstAdvertised[$0.node] ?? $0 }
        let unmoved = Set(byName.keys.filter { byName[$0] == first[$0] })
        firstAdvertised = first
        // A configured endpoint is how this client reaches the node, so it replaces what the node says of itself, until
        // the node moves.
        for endpoint in configured where !endpoint.node.isEmpty && unmoved.contains(endpoint.node) {
            byName[endpoint.node]?.host = endpoint.host
            byName[endpoint.node]?.port = endpoint.port
        }
        nodes = answer.nodes.compactMap { byName[$0.name] }
        for node in answer.nodes where answer.lineage != 0 {
            let before = former.incarnations[node.name]
            let isComparable = before?.number == node.number && before?.latest.lineage == answer.lineage
            let latest = max(node.incarnation, isComparable ? before?.latest.number ?? 0 : 0)
            incarnations[node.name] = (node.number, ServerIncarnation(lineage: answer.lineage, number: latest))
        }
        for region in answer.regions { regionalJurisdictions[region.name] = region.jurisdictions }
        for placement in answer.placements {
            var plaintext = former.placements[placement.name]?.plaintext ?? PlaintextRule()
            plaintext.learn(placement.servePlaintextAt, fromHolder: placement.holders.contains(answer.answeredBy))
            placements[placement.name] = Holders(
                endpoints: placement.holders.compactMap { byName[$0] }, leader: placement.leader,
                jurisdictions: placement.jurisdictions, plaintext: plaintext)
        }
    }

    /// What calls tell a node, so that a disk that was given up refuses them; nil where it has had only one.
    func incarnation(of node: String) -> ServerIncarnation? {
        incarnations[node].flatMap { $0.latest.number > 1 ? $0.latest : nil }
    }

    /// The nodes to ask, best first. Nil: the placement is not known, or no node holds both.
    func candidates(for route: CallRoute, preferring regions: [String]) -> [ClientEndpoint]? {
        switch route {
        case .anywhere:
            return order(nodes, regions)
        case .node(let name, _):
            return nodes.filter { $0.node == name }
        case .holders(let placement, let isWrite):
            guard let holders = placements[placement] else { return nil }
            let ordered = order(holders.endpoints, regions)
            guard isWrite, let leader = ordered.firstIndex(where: { $0.node == holders.leader }) else { return ordered }
            var leaderFirst = ordered
            leaderFirst.insert(leaderFirst.remove(at: leader), at: 0)
            return leaderFirst
        case .commonHolders(let first, let second):
            guard let first = placements[first], let second = placements[second] else { return nil }
            let common = first.endpoints.filter(second.endpoints.contains)
            return common.isEmpty ? nil : order(common, regions)
        case .plaintext(let base):
            let all = candidates(for: base, preferring: regions)
            guard mayExcludeHolders(on: base) else { return all }
            return all?.filter { endpoint in base.placements.allSatisfy { admits(endpoint, toPlaintextOf: $0) } }
        case .spread(let inner):
            return candidates(for: inner, preferring: regions)
        }
    }

    /// Whether a placement of the route could keep its plaintext from some of its holders.
    func mayExcludeHolders(on route: CallRoute) -> Bool {
        route.placements.contains { placements[$0]?.mayExcludeHolders == true }
    }

    /// Whether a holder has to say where plaintext is served before a call may take this route.
    func needsConfirmation(_ route: CallRoute) -> Bool {
        guard route.carriesPlaintext else { return false }
        return route.placements.contains { name in
            guard let holders = placements[name] else { return false }
            return holders.mayExcludeHolders && !holders.plaintext.isConfirmed
        }
    }

    /// Keeps plaintext from a node that has refused it.
    mutating func noteRefusal(by node: String, on route: CallRoute) {
        // A refusal on a route with two placements may be about either, and must not hold up the calls of the other.
        guard route.placements.count == 1, let name = route.placements.first else { return }
        placements[name]?.plaintext.noteRefusal(by: node)
    }

    /// The error of a route whose holders may all not see its plaintext; nil for any other route.
    func exclusion(ofAllOn route: CallRoute) -> ClientError? {
        guard route.carriesPlaintext, candidates(for: route.base, preferring: [])?.isEmpty == false else { return nil }
        return ClientError(
            .sovereigntyViolation,
            "no holder of \(route.placements.joined(separator: " and ")) is in a region that may see the plaintext: "
                + "check servePlaintextAt in the topology, and see `claviger doctor`")
    }

    private func admits(_ endpoint: ClientEndpoint, toPlaintextOf placement: String) -> Bool {
        let regional = regionalJurisdictions[endpoint.region] ?? []
        return placements[placement]?.plaintext.admits(endpoint.node, under: regional) ?? false
    }

    /// A sentence that names the route's unknown placement and the known ones. Nil if all of its placements are known.
    func unknownPlacement(in route: CallRoute) -> String? {
        guard let name = route.placements.first(where: { placements[$0] == nil }) else { return nil }
        // The name is the caller's input, and the sentence may reach a log.
        let shown = name.unicodeScalars.prefix(64).map { (" "..."~").contains($0) ? String($0) : "?" }.joined()
        let known = placements.keys.sorted().joined(separator: ", ")
        return "no such placement '\(shown)'; " + (known.isEmpty ? "there are none yet" : "the placements are \(known)")
    }

    /// The error of a call whose route has an unknown placement.
    func refusal(ofUnknownPlacementIn route: CallRoute) -> ClientError {
        let message = unknownPlacement(in: route) ?? "no such placement"
        return ClientError(.invalidRequest, message, reason: ReasonName.unknownPlacement)
    }

    /// Why a machine under these jurisdictions must not make the call; nil if it may. A doubt is a refusal.
    func objection(to route: CallRoute, from jurisdictions: [String]) -> ClientError? {
        guard !jurisdictions.isEmpty else { return nil }
        for name in route.placements {
            guard let allowed = placements[name]?.jurisdictions else {
                return refusal(ofUnknownPlacementIn: route)
            }
            guard !Jurisdictions.all(jurisdictions, in: allowed) else { continue }
            return ClientError(
                .sovereigntyViolation,
                "placement \(name) allows only \(allowed.joined(separator: ", ")), and this machine is under "
                    + "\(jurisdictions.joined(separator: ", ")): open it from a machine in an allowed jurisdiction")
        }
        return nil
    }

    private func order(_ endpoints: [ClientEndpoint], _ regions: [String]) -> [ClientEndpoint] {
        let ranked = endpoints.enumerated().map { (offset, endpoint) in
            (rank: regions.firstIndex(of: endpoint.region) ?? regions.count, offset: offset, endpoint: endpoint)
        }
        return ranked.sorted { ($0.rank, $0.offset) < ($1.rank, $1.offset) }.map(\.endpoint)
    }
}

/// Who may be asked.
enum CallRoute: Sendable, Hashable {
    case anywhere
    /// `placement` is empty unless the call is about one.
    case node(String, placement: String = "")
    case holders(placement: String, isWrite: Bool)
    /// The nodes that hold both placements.
    case commonHolders(String, String)
    /// Those nodes of another route whose regions may see the plaintext of its placements.
    indirect case plaintext(CallRoute)
    /// The nodes of another route, in the order that the client's `Balance` gives them for each call.
    indirect case spread(CallRoute)

    /// The route for a call of this method. A call that names its node goes there whatever it carries.
    func narrowed(for method: String, spreading: Bool) -> CallRoute {
        switch self {
        case .holders, .commonHolders:
            let allowed: CallRoute = PlaintextCalls.methods.contains(method) ? .plaintext(self) : self
            return spreading && SpreadCalls.methods.contains(method) ? .spread(allowed) : allowed
        case .anywhere, .node, .plaintext, .spread: return self
        }
    }

    var carriesPlaintext: Bool {
        switch self {
        case .plaintext: true
        case .spread(let inner): inner.carriesPlaintext
        case .anywhere, .node, .holders, .commonHolders: false
        }
    }

    var isSpread: Bool {
        if case .spread = self { true } else { false }
    }

    /// The route without regard to plaintext and to spreading.
    var base: CallRoute {
        switch self {
        case .plaintext(let inner), .spread(let inner): inner.base
        case .anywhere, .node, .holders, .commonHolders: self
        }
    }

    /// The placements that the call is about.
    var placements: [String] {
        switch self {
        case .anywhere: []
        case .node(_, let placement): placement.isEmpty ? [] : [placement]
        case .holders(let placement, _): [placement]
        case .commonHolders(let first, let second): [first, second]
        case .plaintext(let inner), .spread(let inner): inner.placements
        }
    }
}
