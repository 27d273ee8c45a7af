import KeyModel
import Raft

/// The federation of a run with the fault `two-regions`.
extension SimulationPlan {
    /// The two regions that the placement begins in, one that it may move to, and one under another law.
    private static let names = ["zurich", "geneva", "bern", "paris"]
    /// The first five nodes vote in the directory, which so keeps a majority without any one region.
    private static let layout = [0, 1, 2, 3, 3, 0, 1, 0, 1, 0, 1, 2, 2]

    /// The directory's voters that are in neither of the two first regions.
    static let witnesses = [3, 4, 5]

    var hasTwoRegions: Bool { faults.contains(.twoRegions) }

    var newKeysWhileAlone: Bool { choice("two-regions/new-keys").draw(below: 2) == 0 }

    var completedForTwoRegions: SimulationPlan {
        var plan = self
        plan.faults.subtract(.notInTwoRegions)
        plan.regions = Self.names.map { RegionPlan(name: $0, jurisdiction: $0 == Self.names.last ? "EU" : "CH") }
        plan.regionOfNodes = Self.layout
        let hasSix = choice("two-regions/replicas").draw(below: 2) == 0
        // The further nodes take moves and non-voters.
        plan.nodes = (hasSix ? 9 : 7) + choice("two-regions/spares").draw(below: hasSix ? 5 : 3)
        let name = placements.first?.name ?? "p1"
        let holders = hasSix ? [1, 2, 6, 7, 8, 9] : [1, 2]
        plan.placements = [PlacementPlan(group: GroupID(2), name: name, jurisdictions: ["CH"], holders: holders)]
        if plan.faults.contains(.placementRemovals), !hasDisaster {
            plan.placements.append(
                PlacementPlan(group: GroupID(3), name: Self.unused, jurisdictions: ["CH"], holders: holders))
        }
        plan.clients = min(clients, 3)
        // A region goes alone after seconds of silence, and counts again after seconds without any.
        plan.pace = max(pace, 400_000_000)
        plan.trouble += 15_000_000_000
        plan.makeRoomForDisaster()
        return plan
    }

    /// The rule for these voters: an even number of them is in two regions.
    func fit(_ rule: inout Placement, to voters: [Int]) {
        rule.replicas = voters.count
        rule.regions = rule.hasTwoRegions ? regions(of: voters) : []
        rule.newKeysWhileAlone = rule.hasTwoRegions && newKeysWhileAlone
    }

    /// Sorted.
    func regions(of numbers: [Int]) -> [String] { Set(numbers.map { region(ofNode: $0).name }).sorted() }
}
