import Bytes
import Cluster
import KeyModel
import KeyReplication
import Raft
import Sovereignty

/// The operators and controllers: they set the federation up, move replicas, bring lost nodes back and ask for one last
/// write. One request per group at a time, repeated until it is answered.
struct SimulatedManager {
    struct GroupWork {
        let group: GroupID
        /// Commands that make the group ready for callers, in order.
        var setup: [[UInt8]]
        /// Nodes that should hold the group; the first one should lead.
        var desired: [Int]
        /// Nodes that ever held it: none takes it a second time.
        var hosted: [Int]
        /// The request under way, or 0.
        var operation: UInt64 = 0
        var operationEnds: UInt64 = 0
        var isSetupStep = false
        var isProbe = false
        /// The last write after the trouble was acknowledged.
        var isProbed = false
        /// Nodes that should hold the group without a vote, unless they are among `desired`.
        var chosenNonVoters: [Int] = []
        /// Nodes that operators have ever wanted as voters, and as non-voters.
        var everVoters: Set<Int> = []
        var everNonVoters: Set<Int> = []

        var nonVoters: [Int] { desired.isEmpty ? [] : chosenNonVoters.filter { !desired.contains($0) } }
        var holders: [Int] { desired + nonVoters }
    }

    var work: [GroupWork]
    /// The node that lost its disk and has not rejoined everywhere, and its incarnation then.
    var wiped: (number: Int, incarnation: UInt16)?

    init(plan: SimulationPlan) {
        let everybody = Array(1...plan.nodes)
        work = [GroupWork(group: SimulationPlan.directory, setup: [], desired: everybody, hosted: everybody)]
        for placement in plan.placements {
            work.append(
                GroupWork(
                    group: placement.group, setup: Self.setup(placement, plan), desired: placement.holders,
                    hosted: placement.holders))
        }
    }

    func place(of group: GroupID) -> Int { work.firstIndex { $0.group == group } ?? 0 }
    func desired(_ group: GroupID) -> [Int] { work[place(of: group)].desired }
    func holders(_ group: GroupID) -> [Int] { work[place(of: group)].holders }
    var isSetUp: Bool { work.allSatisfy(\.setup.isEmpty) }

    /// Voters are an odd number of nodes, at most five; the rest learns.
    static func directoryVoters(of count: Int) -> Int { min(5, (count - 1) / 2 * 2 + 1) }

    mutating func answered(_ group: GroupID, _ result: Result<AppliedProposal, ClusterError>) {
        let place = place(of: group)
        work[place].operation = 0
        guard case .success(let applied) = result else { return }
        if work[place].isProbe { work[place].isProbed = true }
        guard work[place].isSetupStep, !work[place].setup.isEmpty else { return }
        switch KnownOutcome(applied.outcome) {
        case .key(.rejected(let rejection)) where KMSError(rejection).code != .alreadyExists: return
        case .directory(.rejected(let refusal)) where refusal.code != .alreadyExists: return
        default: work[place].setup.removeFirst()
        }
    }

    // MARK: Commands

    static func header(at date: Int64 = 1) -> CommandHeader {
        CommandHeader(proposedAt: date, principal: "spiffe://simulation/operator/admin")
    }

    static func bootstrap(_ nodes: [SimulatedNode], _ plan: SimulationPlan) -> [UInt8] {
        let regions = plan.regions.map { Region(name: $0.name, cloud: $0.cloud, jurisdictions: [$0.jurisdiction]) }
        return DirectoryCommandCodec.encode(
            DirectoryCommand(
                .bootstrap(
                    cluster: SimulationPlan.cluster, regions: regions, nodes: nodes.map(directoryNode),
                    operators: ["spiffe://simulation/operator/*"]), header: header(at: plan.setupDate)))
    }

    /// Where nodes follow the directory, it has to know the placements and their groups.
    static func directorySetup(_ plan: SimulationPlan) -> [[UInt8]] {
        guard plan.isReconfigured else { return [] }
        let usual = FeatureLevel.reconfiguration - (plan.faults.contains(.upgrades) ? 1 : 0)
        let beginsWithNonVoters = plan.hasNonVoters && !plan.faults.contains(.upgrades)
        let beginsAtHighest = plan.hasDisaster || beginsWithClouds(plan) || beginsWithNonVoters || plan.hasTwoRegions
        var level = beginsAtHighest ? FeatureLevel.highest : usual
        if plan.hasDisaster, plan.faults.contains(.unmarkedHistories) { level = FeatureLevel.markedHistories - 1 }
        var bodies: [DirectoryCommand.Body] = [.raiseFeatureLevel(level)]
        if plan.hasTwoRegions { bodies.append(.setVoters((1...directoryVoters(of: plan.nodes)).map { UInt16($0) })) }
        for placement in plan.placements {
            guard let rule = rule(of: placement, plan) else { continue }
            let replicas = placement.holders.map { SimulatedNode.replica(of: $0, 1).rawValue }
            let group = DirectoryGroup(id: placement.group.rawValue, placement: rule.name, replicas: replicas)
            bodies += [.putPlacement(rule), .putGroup(group)]
        }
        return bodies.map(payload)
    }

    static func payload(_ body: DirectoryCommand.Body) -> [UInt8] {
        DirectoryCommandCodec.encode(DirectoryCommand(body, header: header()))
    }

    static func payload(_ body: KeyCommand.Body) -> [UInt8] {
        KeyCommandCodec.encode(KeyCommand(body, header: header()))
    }

    /// Whether the federation begins at a feature level that has `survive: cloud`.
    private static func beginsWithClouds(_ plan: SimulationPlan) -> Bool {
        plan.hasClouds && !plan.faults.contains(.upgrades)
    }

    private static func rule(of placement: SimulationPlan.PlacementPlan, _ plan: SimulationPlan) -> Placement? {
        let survivesCloud = beginsWithClouds(plan) && placement == plan.placements.first
        guard let name = try? PlacementName(placement.name) else { return nil }
        var rule = Placement(
            name: name, allowedJurisdictions: placement.jurisdictions, survive: survivesCloud ? .cloud : .node)
        plan.fit(&rule, to: placement.holders)
        return rule
    }

    static func directoryNode(_ node: SimulatedNode) -> DirectoryNode {
        DirectoryNode(
            name: node.name, number: UInt16(node.number), incarnation: node.incarnation, region: node.region,
            storeID: node.storeID, sealingKey: [UInt8(node.number)], peerEndpoint: node.file[node.number - 1].peer,
            apiEndpoint: node.file[node.number - 1].api)
    }

    static func holder(_ number: Int, _ incarnation: UInt16, _ plan: SimulationPlan) -> Holder {
        let region = plan.region(ofNode: number)
        return Holder(
            replica: SimulatedNode.replica(of: number, incarnation).rawValue, node: "n\(number)", region: region.name,
            jurisdictions: [region.jurisdiction], sealingKey: [UInt8(number)])
    }

    private static func setup(_ placement: SimulationPlan.PlacementPlan, _ plan: SimulationPlan) -> [[UInt8]] {
        guard let rule = rule(of: placement, plan), let tenant = try? TenantName("acme") else { return [] }
        let regions = plan.regions.map { Region(name: $0.name, cloud: $0.cloud, jurisdictions: [$0.jurisdiction]) }
        let receipts = placement.holders.map {
            KeyCommand.Body.recordReceipt(.first, replica: SimulatedNode.replica(of: $0, 1).rawValue, digest: [1])
        }
        let bodies: [KeyCommand.Body] =
            [
                .initialize(placement: rule, regions: regions, holders: placement.holders.map { holder($0, 1, plan) }),
                .beginEpoch(.first, keyCheckValue: [UInt8](bigEndian: WrapHistory.firstEpochKey)),
            ] + receipts + [
                .activateEpoch(.first),
                .putTenantKey(
                    KeyCommand.PutTenantKey(
                        tenant: tenant, number: .first,
                        wrapped: WrappedKeyMaterial(
                            WrapHistory.firstTenantKey, under: WrapHistory.firstEpochKey, .epoch(.first)),
                        checkValue: [5])),
            ]
        return bodies.map(payload)
    }
}
