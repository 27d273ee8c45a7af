/// What the directory has on record for a placement in two regions: docs/design/two-regions.md.
package enum RegionMode: Hashable, Sendable {
    /// Neither region is known to have every write, so neither may go on without the other.
    case noFailover
    /// Each region has every write.
    case both
    /// This region may have writes that the other one lacks.
    case alone(String)

    /// Nil unless one is alone.
    package var region: String? {
        if case .alone(let region) = self { region } else { nil }
    }

    /// Whether the region has every write, and may therefore go on by itself.
    package func admits(_ region: String) -> Bool { self == .both || self == .alone(region) }
}

/// The rules of a placement in two regions, for a topology file as for the replicated directory.
package enum TwoRegions {
    /// One voter or three in each region.
    package static let replicas = [2, 6]
    /// The least `maxStaleness`, in election timeouts. A switch must be over before the region that is left goes stale.
    package static let leastStaleness = 15

    /// Whether each of the two regions has half of the nodes.
    package static func areShared(_ nodes: [NodeLocation], by regions: [String]) -> Bool {
        regions.count == 2 && !nodes.isEmpty
            && regions.allSatisfy { region in 2 * nodes.count { $0.region == region } == nodes.count }
    }

    /// A region or a cloud of the placement whose loss would take the directory's majority along, and so its witness.
    package static func domainOfWitness(
        among voters: [NodeLocation], regions: [String], clouds: [String], goal: FailureDomain
    ) -> (kind: FailureDomain, name: String)? {
        let own: [(kind: FailureDomain, names: [String])] = [
            (.region, regions), (.cloud, goal.covers(.cloud) ? clouds : []),
        ]
        for (kind, names) in own {
            if let found = kind.critical(among: voters).first(where: { names.contains($0.name) }) {
                return (kind, found.name)
            }
        }
        return nil
    }
}
