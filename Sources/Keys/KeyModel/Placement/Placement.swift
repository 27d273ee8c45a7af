package import Sovereignty

/// A named rule: where keys under it may exist and be used, how many replicas, which region leads.
package struct Placement: Hashable, Sendable {
    package let name: PlacementName
    /// Counts the changes of the rule from 1.
    package var version: UInt64
    /// Sorted, never changed after creation. A region fits only if **all** its jurisdictions are here: a law that the
    /// owner did not name has no power over a copy.
    package let allowedJurisdictions: [String]
    package var replicas: Int
    /// Regions that should lead, the first one first.
    package var leaderPreference: [String]
    /// The largest failure after which the placement must still have a majority. `cloud` from feature level
    /// `cloudSurvival` on.
    package var survive: FailureDomain
    /// How old a replica's confirmed state may be before it refuses to serve, in milliseconds.
    package var maxStaleness: Int64
    /// Sorted. Nodes take plaintext from callers in regions whose jurisdictions are all here.
    package var servePlaintextAt: [String]
    /// Sorted. The regions that new replicas are chosen from; all permitted ones if empty. From feature level
    /// `reconfiguration` on.
    package var regions: [String] = []
    /// Whether keys and secrets may be made while one of two regions is alone. From feature level `twoRegions` on.
    package var newKeysWhileAlone = false

    /// `servePlaintextAt` is `allowedJurisdictions` if absent.
    package init(
        name: PlacementName, version: UInt64 = 1, allowedJurisdictions: [String], replicas: Int = 3,
        leaderPreference: [String] = [], survive: FailureDomain = .region, maxStaleness: Int64 = 60_000,
        servePlaintextAt: [String]? = nil
    ) {
        self.name = name
        self.version = version
        self.allowedJurisdictions = allowedJurisdictions.sorted(by: NameRules.precedes)
        self.replicas = replicas
        self.leaderPreference = leaderPreference
        self.survive = survive
        self.maxStaleness = maxStaleness
        self.servePlaintextAt = (servePlaintextAt ?? allowedJurisdictions).sorted(by: NameRules.precedes)
    }

    /// Whether each of two regions has half of the voters, and the directory is their witness.
    package var hasTwoRegions: Bool { TwoRegions.replicas.contains(replicas) }

    /// Whether a replica may stand in the region.
    package func permits(region: Region) -> Bool { permits(jurisdictions: region.jurisdictions) }

    /// Whether a replica may stand under these jurisdictions.
    package func permits(jurisdictions: [String]) -> Bool { Jurisdictions.all(jurisdictions, in: allowedJurisdictions) }

    /// Whether nodes in the region may take plaintext from callers and give it to them.
    package func permitsPlaintext(region: Region) -> Bool {
        permits(region: region) && Jurisdictions.all(region.jurisdictions, in: servePlaintextAt)
    }
}

/// A node that could hold replicas.
package struct PlacementCandidate: Hashable, Sendable {
    package let node: String
    package let region: String

    package init(node: String, region: String) {
        self.node = node
        self.region = region
    }
}

/// Whether a state machine holds replicas to their placement.
///
/// A parameter and no global, because apply is pure. Only `strict` is ever used by a program; a test switches one lock
/// off to show that the others hold without it.
package enum PlacementEnforcement: Hashable, Sendable { case strict, off }
