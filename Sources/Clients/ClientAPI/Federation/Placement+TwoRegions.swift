package import Sovereignty

extension Claviger_V1_Placement {
    /// Nil unless the placement is in two regions.
    package var regionMode: RegionMode? {
        guard hasTwoRegions else { return nil }
        guard twoRegions.aloneIn.isEmpty else { return .alone(twoRegions.aloneIn) }
        return twoRegions.eitherMayGoOn ? .both : .noFailover
    }
}
