import Bytes
package import Files
import Sovereignty
import YAMLGuard

extension FederationTopology {
    /// The largest file that is read, in bytes.
    package static let fileLimit = 1 << 20

    /// Reads and checks a topology file.
    package static func load(from path: String) throws(LocatedError) -> FederationTopology {
        try parse(try TextFile.read(path, limit: fileLimit), source: path)
    }

    /// Reads and checks the text of a topology file. `source` names it in errors.
    package static func parse(_ text: String, source: String) throws(LocatedError) -> FederationTopology {
        do {
            return try read(try YAMLValue(parsing: text, source: source))
        } catch {
            throw LocatedError(error.place, error.problem)
        }
    }

    private static func read(_ root: YAMLValue) throws(DocumentError) -> FederationTopology {
        let fields = try root.fields(
            "cluster", "trustDomain", "operators", "clouds", "regions", "nodes", "directory", "placements", "timing")
        let cluster = try fields.required("cluster").fields("name", "id")
        let name = try cluster.required("name").text()
        let clusterID = try cluster.optional("id").map(clusterID)
        let trustDomain = try fields.required("trustDomain").text()
        let operators = try fields.required("operators").items().map(identity)
        let regions = try regions(fields.required("regions"), clouds: fields.optional("clouds")?.texts())
        let nodes = try fields.required("nodes").items().map(node)
        let voters = try fields.optional("directory")?.fields("voters").optional("voters")?.texts()
        let placements = try placements(fields.required("placements"))
        let timing = try fields.optional("timing").map(timing) ?? .standard
        do {
            return try FederationTopology(
                clusterName: name, clusterID: clusterID, trustDomain: trustDomain, operators: operators,
                regions: regions, nodes: nodes, directoryVoters: voters, placements: placements, timing: timing)
        } catch {
            // What is wrong between the parts is told by its path; the document knows the line.
            throw root.error(at: error.place, error.problem)
        }
    }

    private static func clusterID(_ value: YAMLValue) throws(DocumentError) -> [UInt8] {
        guard let bytes = Hexadecimal.decode(try value.text()), bytes.count == 16 else {
            throw value.error("the federation's ID must have 32 hexadecimal digits")
        }
        return bytes
    }

    private static func identity(_ value: YAMLValue) throws(DocumentError) -> SPIFFEID {
        let text = try value.text()
        do { return try SPIFFEID(text) } catch { throw value.error(error.description) }
    }

    private static func regions(_ value: YAMLValue, clouds: [String]?) throws(DocumentError) -> [Region] {
        try value.members().map { (name, value) throws(DocumentError) in
            let fields = try value.fields("cloud", "jurisdictions")
            let cloud = try fields.required("cloud")
            if let clouds, !clouds.contains(try cloud.text()) {
                throw cloud.error("'\(try cloud.text())' is not in clouds: \(clouds.joined(separator: ", "))")
            }
            return Region(
                name: name, cloud: try cloud.text(), jurisdictions: try fields.required("jurisdictions").texts())
        }
    }

    private static func node(_ value: YAMLValue) throws(DocumentError) -> Node {
        let fields = try value.fields(
            "name", "number", "region", "host", "listen", "listenPorts", "peerPort", "apiPort", "metricsPort",
            "httpPort")
        func number(_ value: YAMLValue) throws(DocumentError) -> UInt16 { UInt16(try value.integer(in: 1...65535)) }
        var listenPorts: ListenPorts?
        if let ports = try fields.optional("listenPorts")?.fields("peer", "api") {
            listenPorts = ListenPorts(peer: try number(ports.required("peer")), api: try number(ports.required("api")))
        }
        return Node(
            name: try fields.required("name").text(), number: try number(fields.required("number")),
            region: try fields.required("region").text(), host: try fields.required("host").text(),
            listen: try fields.optional("listen")?.text(), listenPorts: listenPorts,
            peerPort: try fields.optional("peerPort").map(number) ?? 7101,
            apiPort: try fields.optional("apiPort").map(number) ?? 7201,
            metricsPort: try fields.optional("metricsPort").map(number) ?? 7301,
            httpPort: try fields.optional("httpPort").map(number))
    }

    private static func placements(_ value: YAMLValue) throws(DocumentError) -> [Placement] {
        try value.members().map { (name, value) throws(DocumentError) in try placement(name, value) }
    }

    private static func placement(_ name: String, _ value: YAMLValue) throws(DocumentError) -> Placement {
        let fields = try value.fields(
            "jurisdictions", "replicas", "regions", "leaderPreference", "survive", "maxStaleness", "servePlaintextAt",
            "policy", "nonVoters", "newKeysWhileAlone")
        let standard = Placement(name: name, jurisdictions: try fields.required("jurisdictions").texts())
        return Placement(
            name: name, jurisdictions: standard.jurisdictions,
            replicas: try fields.optional("replicas")?.integer(in: 1...9) ?? standard.replicas,
            regions: try fields.optional("regions")?.texts() ?? [],
            leaderPreference: try fields.optional("leaderPreference")?.texts() ?? [],
            survive: try fields.optional("survive").map(survival) ?? standard.survive,
            maxStaleness: try fields.optional("maxStaleness")?.duration() ?? standard.maxStaleness,
            servePlaintextAt: try fields.optional("servePlaintextAt")?.texts(),
            policy: try fields.optional("policy")?.text(),
            nonVoters: try fields.optional("nonVoters")?.texts() ?? [],
            newKeysWhileAlone: try fields.optional("newKeysWhileAlone")?.isTrue())
    }

    private static func survival(_ value: YAMLValue) throws(DocumentError) -> FailureDomain {
        let text = try value.text()
        guard let survival = FailureDomain(rawValue: text) else {
            throw value.error("'\(text)' is not 'cloud', 'region' or 'node'")
        }
        return survival
    }

    private static func timing(_ value: YAMLValue) throws(DocumentError) -> Timing {
        let fields = try value.fields("heartbeat", "election", "tick")
        return Timing(
            heartbeat: try fields.optional("heartbeat")?.duration() ?? Timing.standard.heartbeat,
            election: try fields.optional("election")?.duration() ?? Timing.standard.election,
            tick: try fields.optional("tick")?.duration() ?? Timing.standard.tick)
    }
}
