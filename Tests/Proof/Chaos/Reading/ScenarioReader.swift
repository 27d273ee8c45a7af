import FederationHarness
import Topology
import YAMLGuard

/// Reads the parts of a scenario's file that refer to the topology.
struct ScenarioReader: Sendable {
    /// The name of the directory's group among placements.
    private static let directory = "directory"

    let topology: FederationTopology
    let subject: Scenario.Subject
    let distances: Distances
    /// The one placement of the scenario's partner.
    var partnerPlacement: String?

    // MARK: - Who there is

    /// Nodes of the run: etcd's members are the first of the topology.
    private var running: [FederationTopology.Node] {
        subject == .etcd ? Array(topology.nodes.prefix(EtcdUnderTest.size)) : topology.nodes
    }

    /// Holders of a placement or voters of the directory; all members of etcd.
    func holders(of group: String) -> [FederationTopology.Node] {
        if subject == .etcd { return running }
        if group == Self.directory { return running.filter { topology.directoryVoters.contains($0.name) } }
        return topology.placement(named: group).map(topology.replicas) ?? []
    }

    func nodes(in region: String) -> [String] { running.filter { $0.region == region }.map(\.name) }

    func placement(_ value: YAMLValue) throws(DocumentError) -> String {
        try known(value.text(), value, "placement", topology.placements.map(\.name))
    }

    /// Checks the name of a placement or of the directory.
    private func group(_ name: String, _ value: YAMLValue) throws(DocumentError) -> String {
        let directory = subject == .claviger ? [Self.directory] : []
        return try known(name, value, "placement", topology.placements.map(\.name) + directory)
    }

    private func region(_ name: String, _ value: YAMLValue) throws(DocumentError) -> String {
        let inhabited = Set(running.map(\.region))
        return try known(name, value, "region", topology.regions.map(\.name).filter(inhabited.contains))
    }

    private func cloud(_ name: String, _ value: YAMLValue) throws(DocumentError) -> String {
        guard subject == .claviger else { throw value.error("the members of etcd are in no cloud; write 'region R'") }
        let clouds = Set(running.compactMap { topology.region(named: $0.region)?.cloud })
        return try known(name, value, "cloud", clouds.sorted())
    }

    private func known(
        _ name: String, _ value: YAMLValue, _ what: String, _ names: [String]
    ) throws(DocumentError) -> String {
        guard names.contains(name) else {
            throw value.error("there is no \(what) '\(name)'; \(KnownWords.help(for: name, among: names))")
        }
        return name
    }

    /// Reads a list in which nothing stands twice.
    private func distinct<Item: Equatable>(
        _ value: YAMLValue, orElse problem: String, _ read: (YAMLValue) throws(DocumentError) -> Item
    ) throws(DocumentError) -> [Item] {
        var items: [Item] = []
        for value in try value.items() {
            let item = try read(value)
            guard !items.contains(item) else { throw value.error("'\(try value.text())' is listed twice") }
            items.append(item)
        }
        guard !items.isEmpty else { throw value.error(problem) }
        return items
    }

    // MARK: - Targets

    private static let forms =
        "a node, 'region R', 'cloud C', 'clients of R', 'leader of P', 'follower of P', '2 followers of P', "
        + "'holders of P', 'all', 'same'"

    /// Reads one target or a list of them. `hasClients` allows clients, which only faults of the network affect.
    func targets(_ value: YAMLValue, hasClients: Bool) throws(DocumentError) -> [Target] {
        guard value.isList else { return [try target(value, hasClients: hasClients)] }
        return try distinct(value, orElse: "nobody is listed") { (value) throws(DocumentError) in
            try target(value, hasClients: hasClients)
        }
    }

    /// Reads a target: `eu-west`, `region eu-west`, `clients of eu-west`, `leader of eu`, `2 followers of eu`.
    func target(_ value: YAMLValue, hasClients: Bool = false) throws(DocumentError) -> Target {
        let text = try value.text()
        let words = text.split(separator: " ", omittingEmptySubsequences: false).map(String.init)
        switch (words.count, words[0]) {
        case (1, "all"): return .all
        case (1, "same"): return .same
        case (1, "partner"):
            guard partnerPlacement != nil else { throw value.error("the scenario has no 'partner'") }
            return .ofPartner(.all)
        case (3, "leader") where words[1] == "of" && words[2] == partnerPlacement: return .ofPartner(.leader(words[2]))
        case (1, let name):
            let nodes = running.map(\.name)
            guard nodes.contains(name) else {
                let help = KnownWords.help(for: name, among: nodes)
                throw value.error("there is no node '\(name)'; \(help); or write \(Self.forms)")
            }
            return .node(name)
        case (2, "region"): return .region(try region(words[1], value))
        case (2, "cloud"): return .cloud(try cloud(words[1], value))
        case (3, "clients") where words[1] == "of":
            guard hasClients else { throw value.error("clients are not hurt; only the network may be about them") }
            return .clients(try region(words[2], value))
        case (3, "leader") where words[1] == "of": return .leader(try group(words[2], value))
        case (3, "follower") where words[1] == "of": return try followers(1, of: words[2], value)
        case (3, "holders") where words[1] == "of": return .holders(try group(words[2], value))
        case (4, _) where words[1] == "followers" && words[2] == "of":
            guard let count = Int(words[0]), count > 0 else { throw value.error("'\(words[0])' is not how many") }
            return try followers(count, of: words[3], value)
        default: throw value.error("'\(text)' does not say who; write \(Self.forms)")
        }
    }

    private func followers(_ count: Int, of group: String, _ value: YAMLValue) throws(DocumentError) -> Target {
        let most = holders(of: try self.group(group, value)).count - 1
        guard count <= most else { throw value.error("'\(group)' has \(most) followers, not \(count)") }
        return .followers(group, count: count)
    }

    // MARK: - Loads

    /// Reads a list of kinds with their settings.
    func loads(_ value: YAMLValue) throws(DocumentError) -> [Load] {
        var loads: [Load] = []
        for item in try value.items() {
            let load = try load(item)
            guard !loads.contains(where: { $0.kind == load.kind && $0.placement == load.placement }) else {
                throw item.error("there is another load of '\(load.kind.word)' on '\(load.placement)'")
            }
            loads.append(load)
        }
        guard !loads.isEmpty else { throw value.error("there is no load") }
        return loads
    }

    private func load(_ value: YAMLValue) throws(DocumentError) -> Load {
        let ours = Load.Kind.ofFiles.filter { $0 != .registers } + [.proxy]
        let kinds = subject == .etcd ? [.writes, .registers] : ours
        let known = kinds.map(\.word)
        let members = try value.members()
        guard let (name, body) = members.first, members.count == 1 else {
            throw value.error("a load is one kind and its settings; kinds: \(known.joined(separator: ", "))")
        }
        guard let kind = kinds.first(where: { $0.word == name }) else {
            throw body.error(
                "there is no such load of \(subject.rawValue); \(KnownWords.help(for: name, among: known))")
        }
        let settings = Self.settings(of: kind)
        let fields = try body.fields(known: ["placement"] + settings)
        var load = Load(kind, placement: try placement(fields.required("placement")), rate: 1)
        if settings.contains("rate") { load.rate = try fields.required("rate").number(in: 0.1...10_000) }
        if let clients = fields.optional("clients") { load.clients = try clients.integer(in: 1...64) }
        if let api = fields.optional("api") { load.api = try api.word() }
        if let keys = fields.optional("keys") { load.keys = try keys.integer(in: 1...10_000) }
        if let regions = fields.optional("regions") {
            load.regions = try distinct(regions, orElse: "no region is listed") { (value) throws(DocumentError) in
                try region(value.text(), value)
            }
        }
        return load
    }

    /// Keys that a kind takes beside the placement. Those without a rate set their own pace.
    private static func settings(of kind: Load.Kind) -> [String] {
        switch kind {
        case .writes, .crypto, .kubernetes: ["rate", "regions"]
        case .lifecycle, .registers: ["rate", "clients", "keys", "regions"]
        case .probe, .pinned: ["rate"]
        case .callers: ["rate", "api"]
        case .policies: ["rate", "keys", "regions"]
        case .listing: ["rate", "clients", "regions"]
        case .revocation, .turnover, .destruction: ["regions"]
        case .overload, .finalRead: []
        }
    }
}
