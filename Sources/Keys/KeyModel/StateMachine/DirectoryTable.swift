import Sovereignty

/// The rows of the directory, as apply reads and writes them. As with `KeyTable`, nothing throws.
package protocol DirectoryTable {
    /// Nil before `bootstrap`.
    mutating func cluster() -> ClusterRecord?
    mutating func setCluster(_ record: ClusterRecord)
    mutating func node(_ number: UInt16) -> DirectoryNode?
    /// By number, removed ones included.
    mutating func nodes() -> [DirectoryNode]
    mutating func put(_ node: DirectoryNode)
    mutating func region(named name: String) -> Region?
    /// By name.
    mutating func regions() -> [Region]
    mutating func put(_ region: Region)
    mutating func placement(_ name: PlacementName) -> Placement?
    /// By name.
    mutating func placements() -> [Placement]
    mutating func put(_ placement: Placement)
    mutating func removePlacement(_ name: PlacementName)
    mutating func group(_ id: UInt64) -> DirectoryGroup?
    /// By id.
    mutating func groups() -> [DirectoryGroup]
    mutating func put(_ group: DirectoryGroup)
    mutating func removeGroup(_ id: UInt64)
    mutating func policy(named name: String) -> Policy?
    /// By name.
    mutating func policies() -> [Policy]
    mutating func put(_ policy: Policy)
    mutating func removePolicy(named name: String)
}

extension DirectoryTable {
    /// The rows that say where replicas are and should be.
    mutating func layout() -> DirectoryState {
        DirectoryState(
            cluster: cluster(), nodes: nodes(), regions: regions(), placements: placements(), groups: groups())
    }
}

/// What the cluster is, and the directory's counters.
package struct ClusterRecord: Hashable, Sendable {
    /// 16 bytes.
    package let cluster: [UInt8]
    /// Patterns of SPIFFE ids.
    package var operators: [String]
    /// The id that the next group gets.
    package var nextGroup: UInt64
    /// The latest time of a command, in milliseconds since 1970.
    package var clock: Int64
    /// Which behaviour is switched on in the directory and, when their leaders have seen it, in all placements.
    package var featureLevel: UInt32
    /// The numbers of the nodes that shall vote in the directory, sorted; empty for those that it was founded with.
    package var voters: [UInt16] = []
    /// The certificates that nodes refuse, oldest first.
    package var revocations: [Revocation] = []
    /// Tells this directory from that of the same federation set up anew: incarnations only rise within one lineage.
    /// This and what follows from feature level `safeRestores` on.
    package var lineage: UInt64 = 0
    /// The lineage before any recovery from a fenced node changed it.
    package var firstLineage: UInt64 = 0
    /// The dates of the recoveries that this directory went through, oldest first.
    package var recoveries: [UInt64] = []
    /// The ids of the stores that nodes had before the federation was set up anew, oldest first.
    package var lostStores: [[UInt8]] = []
    /// The backup whose policies are being installed; empty for none.
    package var restoringPolicies = ""
    /// The trail without the writes of its head. This and what follows from feature level `markedHistories` on.
    package var earlierMarks = Trail()
    package var trailHead: TrailHead?
    package var succession = Succession()
    /// The latest of each subject, oldest first.
    package var lifts: [Lift] = []
    /// The last write that narrows. At first it is the trail's first write, which stands for those without a place.
    package var lastNarrowing: TrailPlace?

    package init(
        cluster: [UInt8], operators: [String], nextGroup: UInt64 = 2, clock: Int64,
        featureLevel: UInt32 = FeatureLevel.first
    ) {
        self.cluster = cluster
        self.operators = operators
        self.nextGroup = nextGroup
        self.clock = clock
        self.featureLevel = featureLevel
    }
}

/// The directory as a value.
package struct DirectoryState: Hashable, Sendable {
    package var cluster: ClusterRecord?
    /// By number, removed ones included.
    package var nodes: [DirectoryNode]
    /// By name.
    package var regions: [Region]
    /// By name.
    package var placements: [Placement]
    /// By id.
    package var groups: [DirectoryGroup]
    /// The directory's own, by name.
    package var policies: [Policy]

    package init(
        cluster: ClusterRecord? = nil, nodes: [DirectoryNode] = [], regions: [Region] = [],
        placements: [Placement] = [],
        groups: [DirectoryGroup] = [], policies: [Policy] = []
    ) {
        self.cluster = cluster
        self.nodes = nodes
        self.regions = regions
        self.placements = placements
        self.groups = groups
        self.policies = policies
    }

    package func node(_ number: UInt16) -> DirectoryNode? { nodes.first { $0.number == number } }
    package func node(named name: String) -> DirectoryNode? {
        nodes.first { !$0.isRemoved && NameRules.same($0.name, name) }
    }
    /// The node whose present incarnation the replica is; nil for a fenced one.
    package func node(replica: UInt64) -> DirectoryNode? { nodes.first { !$0.isRemoved && $0.replica == replica } }
    package func region(named name: String) -> Region? { regions.first { NameRules.same($0.name, name) } }
    package func placement(_ name: PlacementName) -> Placement? { placements.first { $0.name == name } }
    package func group(_ id: UInt64) -> DirectoryGroup? { groups.first { $0.id == id } }
    package func groups(of placement: PlacementName) -> [DirectoryGroup] { groups.filter { $0.placement == placement } }

    /// Whether nodes, voters and replicas may change.
    package var canReconfigure: Bool { cluster?.featureLevel ?? 0 >= FeatureLevel.reconfiguration }
    /// Nodes in service, as the placement's rules judge them.
    package var candidates: [PlacementCandidate] {
        nodes.filter { !$0.isRemoved }.map { PlacementCandidate(node: $0.name, region: $0.region) }
    }
}
