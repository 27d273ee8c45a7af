package import Sovereignty

extension FederationTopology {
    /// A named rule: where keys under it may exist and be used, how many replicas, which region leads.
    package struct Placement: Sendable, Equatable {
        package let name: String
        /// Never empty. Replicas stay in regions that belong to at least one of them.
        package let jurisdictions: [String]
        /// 3 or 5, or else 2 or 6 in two regions.
        package let replicas: Int
        /// The names of further holders, which serve calls and never vote. They are not among the `replicas`.
        package let nonVoters: [String]
        /// The regions that replicas are confined to; all in the jurisdictions if empty.
        package let regions: [String]
        /// Regions that should lead, the first one first.
        package let leaderPreference: [String]
        /// The largest failure after which the placement must still have a majority.
        package let survive: FailureDomain
        /// How old a replica's confirmed state may be before it refuses to serve: 5 s … 24 h.
        package let maxStaleness: Duration
        /// Where plaintext may be given out: at replicas in regions of these jurisdictions.
        package let servePlaintextAt: [String]
        /// The policy text that the placement begins with, for the policy engine to read.
        package let policy: String?
        /// Whether keys and secrets may be made while one of two regions is alone. Nil unless there are two regions.
        package let newKeysWhileAlone: Bool?

        /// Whether each of two regions has half of the voters, and the directory is their witness.
        package var hasTwoRegions: Bool { TwoRegions.replicas.contains(replicas) }

        package static let staleness =
            Duration.milliseconds(
                PlacementLimits.staleness.lowerBound)...Duration.milliseconds(
                PlacementLimits.staleness.upperBound)

        /// `servePlaintextAt` is `jurisdictions` if absent.
        package init(
            name: String, jurisdictions: [String], replicas: Int = 3, regions: [String] = [],
            leaderPreference: [String] = [],
            survive: FailureDomain = .region, maxStaleness: Duration = .seconds(60), servePlaintextAt: [String]? = nil,
            policy: String? = nil, nonVoters: [String] = [], newKeysWhileAlone: Bool? = nil
        ) {
            self.name = name
            self.jurisdictions = jurisdictions
            self.replicas = replicas
            self.nonVoters = nonVoters
            self.regions = regions
            self.leaderPreference = leaderPreference
            self.survive = survive
            self.maxStaleness = maxStaleness
            self.servePlaintextAt = servePlaintextAt ?? jurisdictions
            self.policy = policy
            self.newKeysWhileAlone = newKeysWhileAlone
        }
    }
}
