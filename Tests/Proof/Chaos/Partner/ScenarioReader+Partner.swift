import FederationHarness
import Topology
import YAMLGuard

extension ScenarioReader {
    /// The checks of the partner's calls know what these faults excuse, and no others.
    private static let partnerVerbs: [FaultVerb] = [.kill, .end, .start, .cut]

    /// Reads the field `partner`, and lets targets name the partner from then on.
    mutating func readPartner(_ value: YAMLValue, from source: String) throws(DocumentError) -> Partnership {
        guard subject == .claviger else { throw value.error("etcd has no partner") }
        let fields = try value.fields("topology", "subscribesTo", "lease", "owner")
        let file = try fields.required("topology")
        let (path, other) = try Scenario.topology(file, from: source)
        guard other.placements.count == 1 else { throw file.error("a partner has exactly one placement") }
        if let common = Self.names(in: other).first(where: Self.names(in: topology).contains) {
            throw file.error("both federations have \(common)")
        }
        partnerPlacement = other.placements[0].name
        return Partnership(
            topology: path, published: try placement(fields.required("subscribesTo")),
            lease: try fields.required("lease").time(), activity: try fields.required("owner").word())
    }

    /// Throws for what cannot be played together with a partner.
    func checkPartner(_ value: YAMLValue, loads: [Load], schedule: [ScheduleItem]) throws(DocumentError) {
        if let load = loads.first(where: { [.destruction, .policies].contains($0.kind) }) {
            throw value.error("a publication needs approvers, and the load '\(load.kind.word)' asks for no approval")
        }
        for item in schedule {
            if case .change = item.step.fault { throw item.value.error("a 'partner' excludes changes") }
            guard item.step.fault.isAboutPartner, !Self.partnerVerbs.contains(item.verb) else { continue }
            throw item.value.error("the partner takes only \(FaultVerb.words(Self.partnerVerbs))")
        }
    }

    /// Both federations share one network and one time line.
    private static func names(in topology: FederationTopology) -> [String] {
        let nodes = topology.nodes.flatMap { ["the node '\($0.name)'", "the node number \($0.number)"] }
        let regions = topology.regions.map { "the region '\($0.name)'" }
        let placements = topology.placements.map { "the placement '\($0.name)'" }
        return ["the trust domain '\(topology.trustDomain)'"] + nodes + regions + placements
    }
}

extension Fault {
    var isAboutPartner: Bool { targets.contains { if case .ofPartner = $0 { true } else { false } } }

    /// Whether it cuts every link between the two federations.
    var partsFederations: Bool {
        guard case .cut(let one, let other, isOneWay: false) = self else { return false }
        return Set([one, other]) == [[.all], [.ofPartner(.all)]]
    }
}
