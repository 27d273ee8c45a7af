package import Files
package import Sovereignty

/// Which nodes a drill takes out of service when it plays the loss of a region or a cloud, and what speaks against it.
package struct DrillPlan: Sendable, Equatable {
    /// A node as it was just found.
    package struct Node: Sendable, Equatable {
        package let name: String
        package let region: String
        package let cloud: String
        /// Why it cannot be counted on; nil if it can.
        package let problem: String?

        package init(name: String, region: String, cloud: String = "", problem: String? = nil) {
            self.name = name
            self.region = region
            self.cloud = cloud
            self.problem = problem
        }
    }

    /// A placement with its holders.
    package struct Placement: Sendable, Equatable {
        package let name: String
        /// Those that vote.
        package let holders: [String]
        /// They leave with their region, and count for no majority.
        package let nonVoters: [String]
        /// Nil unless it is in two regions.
        package let mode: RegionMode?

        package init(name: String, holders: [String], nonVoters: [String] = [], mode: RegionMode? = nil) {
            self.mode = mode
            self.name = name
            self.holders = holders
            self.nonVoters = nonVoters
        }
    }

    /// What is lost.
    package enum Target: Sendable, Equatable {
        case region(String)
        case cloud(String)
    }

    /// Of the region or the cloud.
    package let name: String
    package let isOfCloud: Bool
    package let lostRegions: Set<String>
    /// Nodes that leave service.
    package let leaving: [String]
    /// Placements with a holder among them, and so with something to be seen.
    package let placements: [Placement]
    /// Why the drill may take more away than it should, one sentence each.
    package let objections: [String]
    private let regions: [String: String]

    /// Throws when there is no such region or cloud, or nothing in it that a drill could show.
    ///
    /// - Parameter directoryVoters: given if the directory must keep a majority, too.
    package init(
        _ target: Target, nodes: [Node], placements: [Placement], directoryVoters: [String]? = nil
    ) throws(LocatedError) {
        let (kind, name, place): (String, String, KeyPath<Node, String>) =
            switch target {
            case .region(let name): ("region", name, \.region)
            case .cloud(let name): ("cloud", name, \.cloud)
            }
        let inside = nodes.filter { $0[keyPath: place] == name }
        guard !inside.isEmpty else {
            let known = Set(nodes.map { $0[keyPath: place] }).sorted().joined(separator: ", ")
            throw LocatedError("--\(kind)", "there is no \(kind) '\(name)'; the \(kind)s are \(known)")
        }
        let names = Set(inside.map(\.name))
        let affected = placements.filter { ($0.holders + $0.nonVoters).contains(where: names.contains) }
        guard !affected.isEmpty else { throw LocatedError("--\(kind)", "no placement has a replica in '\(name)'") }
        self.name = name
        self.placements = affected
        isOfCloud = target == .cloud(name)
        lostRegions = Set(inside.map(\.region))
        leaving = inside.filter { $0.problem == nil }.map(\.name)
        regions = Dictionary(nodes.map { ($0.name, $0.region) }, uniquingKeysWith: { first, _ in first })
        var objections = inside.compactMap { node in
            node.problem.map { "\(node.name) must leave service for the drill, but cannot be asked: \($0)" }
        }
        for placement in affected {
            let group = "placement \(placement.name)"
            if let mode = placement.mode, mode != .both { objections.append("\(group): \(WitnessFacts(mode).text)") }
            let holders = Electorate(placement.holders, mode: placement.mode.map { _ in .both }) { holder in
                nodes.first { $0.name == holder }?.region
            }
            objections += Self.objections(to: group, "holders", holders, names, nodes)
        }
        if let directoryVoters {
            objections += Self.objections(to: "the directory", "voters", Electorate(directoryVoters), names, nodes)
        }
        self.objections = objections
    }

    /// Regions with holders of a placement: where its probes come from.
    package func regions(of placement: Placement) -> [String] {
        (placement.holders + placement.nonVoters).reduce(into: []) { found, node in
            if let region = regions[node], !found.contains(region) { found.append(region) }
        }
    }

    /// A real failure during the drill comes on top of the nodes that leave: so all that stay must be healthy.
    private static func objections(
        to group: String, _ role: String, _ electorate: Electorate<String>, _ leaving: Set<String>, _ nodes: [Node]
    ) -> [String] {
        let members = electorate.voters
        let staying = members.filter { !leaving.contains($0) }
        var objections: [String] = []
        if !electorate.canGoOn(with: staying.contains) {
            objections.append(
                "\(group): \(staying.count) of \(members.count) \(role) would remain, which is not a majority")
        }
        for name in staying {
            let node = nodes.first { $0.name == name }
            guard node == nil || node?.problem != nil else { continue }
            objections.append(
                "\(group): \(name) would remain, but \(node?.problem ?? "is not known")")
        }
        return objections
    }
}
