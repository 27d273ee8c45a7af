import KeyModel
package import Raft

/// Everything about a run that its seed decides before it begins.
package struct SimulationPlan: Hashable, Sendable {
    /// One placement and its group.
    package struct PlacementPlan: Hashable, Sendable {
        package var group: GroupID
        package var name: String
        package var jurisdictions: [String]
        /// Node numbers, sorted.
        package var holders: [Int]
    }

    package var seed: UInt64
    package var nodes = 0
    package var regions: [RegionPlan] = []
    /// By node: the place of its region. A further node `n` stands in region `(n - 1) % count`.
    var regionOfNodes: [Int] = []
    package var placements: [PlacementPlan] = []
    package var faults: Faults = []
    package var clients = 0
    /// Nanoseconds with trouble, after the federation stands.
    package var trouble: UInt64 = 0
    /// Whether frames go through the node-to-node format, as on a real wire.
    package var encodesFrames = false
    /// One way between regions, nanoseconds.
    package var distance: UInt64 = 0
    /// Between two faults, on average; nanoseconds.
    package var pace: UInt64 = 700_000_000
    package var limits = Limits()
    package var stores = SimulatedStoreKind.inMemory
    /// Which of many runs of this plan; the seed's own is 0.
    package var luck: UInt64 = 0

    /// The highest feature level of any installed program: where programs are mixed, the newer one knows one more.
    var newestFeatureLevel: UInt32 { KeyStateMachine.highestFeatureLevel + (faults.contains(.mixedPrograms) ? 1 : 0) }

    /// How much a node does at once. Narrow limits make of one exchange many, and faults find their way in between.
    package struct Limits: Hashable, Sendable {
        /// Bytes of the entries in one append; one entry always passes.
        package var append: UInt64 = 1 << 20
        /// Appends under way to one follower.
        package var inflight = 256
        /// Bytes of the entries applied at once; one entry always passes.
        package var apply: UInt64 = 4 << 20
    }

    /// A place and the law over it.
    package struct RegionPlan: Hashable, Sendable {
        package var name: String
        package var jurisdiction: String
        package var cloud = "aws"
    }

    /// How many clouds a plan with the fault `clouds` begins with.
    static let clouds = 3

    static let cluster: [UInt8] = Array(repeating: 0xC1, count: 16)

    /// `faults` replaces what the seed would switch on; nothing else changes by that.
    package init(seed: UInt64, faults chosen: Faults? = nil) {
        self.seed = seed
        drawFederation()
        if let chosen { faults = chosen } else { drawFaults() }
    }

    /// Whether nodes change members themselves, as their directories say.
    var isReconfigured: Bool { hasDisaster || !faults.isDisjoint(with: [.reconfigurations, .twoRegions]) }

    var hasDisaster: Bool { !faults.isDisjoint(with: [.recoveries, .restores]) }

    var followsPlans: Bool { hasDisaster && faults.contains(.plannedRecoveries) && !faults.contains(.partners) }

    /// Whether the run is about lineages. Only such runs can be without a placement.
    var hasLineages: Bool { faults.contains(.fencedRecoveries) || placements.isEmpty }

    /// The date of the directory's first entry, which becomes its first lineage.
    var setupDate: Int64 { faults.contains(.earlierDisks) ? 1000 : 1 }

    var hasClouds: Bool { faults.isSuperset(of: [.clouds, .replicaChanges]) }

    var hasNonVoters: Bool { faults.contains(.nonVoters) && isReconfigured }

    var hasLaterHolders: Bool { faults.isSuperset(of: [.laterHolders, .restores, .nonVoters]) }

    /// The nodes, and those that may be added.
    var machines: Int { nodes + (faults.contains(.nodeChanges) ? 3 : 0) }

    /// The placement in which no client makes keys.
    static let unused = "unused"

    /// The plan with a placement that can be removed, and with groups that a directory accepts: numbered without gaps,
    /// of three replicas at least.
    var completed: SimulationPlan {
        if !faults.isDisjoint(with: .lineages) { return completedForLineages }
        if faults.contains(.missedMoves) { return completedForMissedMoves }
        if faults.contains(.lostEpochKeys) { return completedForLostEpochKeys }
        if faults.contains(.diskCopies), stores == .inMemory { return completedForDiskCopies }
        if hasTwoRegions, !faults.contains(.partners) { return completedForTwoRegions }
        var plan = self
        plan.faults.remove(.twoRegions)
        guard plan.isReconfigured, var unused = placements.first else { return plan }
        plan.makeRoomForDisaster()
        unused.name = Self.unused
        if plan.faults.contains(.placementRemovals) { plan.placements.append(unused) }
        for (place, placement) in plan.placements.enumerated() {
            let others = (1...nodes).filter { permits(placement, node: $0) && !placement.holders.contains($0) }
            let holders = (placement.holders + others).prefix(max(3, placement.holders.count)).sorted()
            guard holders.count >= 3 else {
                // A plan that was made as small as this has no room for changes.
                plan = self
                plan.faults.subtract([.reconfigurations, .disasters, .twoRegions])
                return plan
            }
            (plan.placements[place].group, plan.placements[place].holders) = (GroupID(UInt64(place + 2)), holders)
        }
        if plan.hasClouds { plan.regions = plan.regionsInClouds }
        return plan
    }

    mutating func makeRoomForDisaster() {
        guard hasDisaster else { return }
        faults.subtract([.notInDisasters, .diskCopies])
        // Operators need some seconds in which all survivors answer.
        pace = max(pace, 500_000_000)
        guard followsPlans else { return }
        faults.subtract(.notWithPlans)
        // Merges come after the recovery, and are to fall into the trouble too.
        trouble += 15_000_000_000
    }

    private var completedForLineages: SimulationPlan {
        var plan = self
        // Fewer nodes have one voter, so no survivor could fence it.
        plan.nodes = max(nodes, 3)
        plan.placements = []
        plan.clients = 0
        // With marks, the holders of the earlier history could go on, and merge the later one.
        if faults.contains(.missedRecoveries) { plan.faults.formUnion([.fencedRecoveries, .unmarkedHistories]) }
        if plan.faults.contains(.fencedRecoveries), var placement = placements.first {
            // On the directory's voters it loses its majority with the directory, and the fenced node has a replica.
            placement.group = GroupID(2)
            placement.holders = Array(1...SimulatedManager.directoryVoters(of: plan.nodes))
            if faults.contains(.missedRecoveries) {
                // Seven nodes are the fewest of which two have no vote in the directory.
                plan.nodes = 7
                placement.holders = [1, 6, 7]
            }
            placement.jurisdictions = Set(regions.map(\.jurisdiction)).sorted()
            plan.placements = [placement]
            plan.clients = min(clients, 2)
        }
        plan.faults.formIntersection([.lineages, .withScripted])
        plan.faults.formUnion([.recoveries, .returningDisks])
        plan.pace = max(pace, 500_000_000)
        // Two recoveries, one after the other, are to fall into the trouble.
        plan.trouble += 20_000_000_000
        return plan
    }

    private var completedForMissedMoves: SimulationPlan {
        var plan = self
        // The directory must keep a majority of its five voters when three holders are lost.
        plan.nodes = 7
        let jurisdictions = Set(regions.map(\.jurisdiction)).sorted()
        plan.placements = [
            PlacementPlan(
                group: GroupID(2), name: placements.first?.name ?? "p1", jurisdictions: jurisdictions,
                holders: [5, 6, 7])
        ]
        plan.clients = min(clients, 2)
        plan.faults.formIntersection([.missedMoves, .withScripted, .rivalOperators, .turnover])
        plan.faults.formUnion([.recoveries, .returningDisks])
        plan.pace = max(pace, 500_000_000)
        // The move and the recovery are to fall into the trouble.
        plan.trouble += 10_000_000_000
        return plan
    }

    /// The federation of `missedMoves`, whose operators turn epochs over.
    private var completedForLostEpochKeys: SimulationPlan {
        var plan = completedForMissedMoves
        plan.faults.formUnion([.lostEpochKeys, .turnover])
        return plan
    }

    /// Three nodes, so that two are a majority of both groups.
    private var completedForDiskCopies: SimulationPlan {
        var plan = completedForMissedMoves
        plan.nodes = 3
        plan.placements[0].holders = [1, 2, 3]
        plan.faults.subtract([.notWithPlans, .returningDisks])
        plan.faults.formUnion([.diskCopies, .plannedRecoveries])
        return plan
    }

    /// A region for each machine, under the same law as before. The first placement is spread over the clouds.
    private var regionsInClouds: [RegionPlan] {
        let holders = placements.first?.holders ?? []
        let order = holders + (1...machines).filter { !holders.contains($0) }
        return (1...machines).map { number in
            RegionPlan(
                name: "r\(number)", jurisdiction: region(ofNode: number).jurisdiction,
                cloud: "c\(1 + (order.firstIndex(of: number) ?? 0) % Self.clouds)")
        }
    }

    var draws: UInt64 { seed ^ luck &* 0xD134_2543_DE82_EF95 }

    func region(ofNode number: Int) -> RegionPlan {
        regions[number <= regionOfNodes.count ? regionOfNodes[number - 1] : (number - 1) % regions.count]
    }

    func permits(_ placement: PlacementPlan, node number: Int) -> Bool {
        placement.jurisdictions.contains(region(ofNode: number).jurisdiction)
    }

    package var summary: String {
        "\(nodes) nodes, \(regions.count) regions, \(placements.count + 1) groups, \(clients) clients, "
            + "\(trouble / 1_000_000_000) s of "
            + (faults.isEmpty ? "calm" : faults.list.joined(separator: " ") + " each \(pace / 1_000_000) ms")
            + limits.text
    }
}

extension SimulationPlan.Limits {
    fileprivate var text: String {
        let usual = Self()
        return (append == usual.append ? "" : ", appends of \(append) bytes")
            + (inflight == usual.inflight ? "" : ", \(inflight) at a time")
            + (apply == usual.apply ? "" : ", applied one by one")
    }
}

/// What replaces some of the choices of a seed, so that a failing run can be made smaller. Nothing else of its plan
/// changes by that, but the run takes another course from the first fault or call that is missing.
package struct PlanChanges: Hashable, Sendable {
    /// Why a plan cannot be changed like this, in words.
    package struct Refusal: Error, Hashable, Sendable, CustomStringConvertible {
        package let description: String
        init(_ description: String) { self.description = description }
    }

    package var faults: Faults?
    package var clients: Int?
    /// Names of those that stay.
    package var placements: [String]?
    /// The first so many stay; replicas on others go, and one more where an even number would be left.
    package var nodes: Int?
    /// Milliseconds with trouble.
    package var trouble: UInt64?
    /// Which of many runs of the plan.
    package var luck: UInt64?
    package var stores: SimulatedStoreKind?

    static let mostClients = 100
    static let longestTrouble: UInt64 = 3_600_000

    package init(
        faults: Faults? = nil, clients: Int? = nil, placements: [String]? = nil, nodes: Int? = nil,
        trouble: UInt64? = nil, luck: UInt64? = nil, stores: SimulatedStoreKind? = nil
    ) {
        self.faults = faults
        self.clients = clients
        self.placements = placements
        self.nodes = nodes
        self.trouble = trouble
        self.luck = luck
        self.stores = stores
    }
}

extension SimulationPlan {
    /// The plan with these changes.
    package func changed(by changes: PlanChanges) throws(PlanChanges.Refusal) -> SimulationPlan {
        var plan = self
        if let faults = changes.faults { plan.faults = faults }
        if let luck = changes.luck { plan.luck = luck }
        if let stores = changes.stores { plan.stores = stores }
        if let clients = changes.clients {
            guard (0...PlanChanges.mostClients).contains(clients) else {
                throw PlanChanges.Refusal("there may be 0 to \(PlanChanges.mostClients) clients")
            }
            plan.clients = clients
        }
        if let trouble = changes.trouble {
            guard trouble <= PlanChanges.longestTrouble else {
                throw PlanChanges.Refusal("trouble may last \(PlanChanges.longestTrouble) ms")
            }
            plan.trouble = trouble * 1_000_000
        }
        if let nodes = changes.nodes {
            guard (1...self.nodes).contains(nodes) else {
                throw PlanChanges.Refusal("seed \(seed) has 1 to \(self.nodes) nodes")
            }
            plan.nodes = nodes
            for place in plan.placements.indices { plan.placements[place].restrict(toNodes: nodes) }
        }
        if let names = changes.placements {
            if let unknown = names.first(where: { name in !placements.contains { $0.name == name } }) {
                throw PlanChanges.Refusal("seed \(seed) has no placement \(unknown)")
            }
            plan.placements.removeAll { !names.contains($0.name) }
        }
        plan.placements.removeAll(where: \.holders.isEmpty)
        guard !plan.placements.isEmpty else { throw PlanChanges.Refusal("no placement is left on these nodes") }
        return plan
    }

    /// The words by which `claviger-sim` makes this plan: the seed, and what differs from its own choices.
    package var arguments: [String] {
        let own = SimulationPlan(seed: seed)
        var words = ["--seed", "\(seed)"]
        if nodes != own.nodes { words += ["--nodes", "\(nodes)"] }
        if placements.map(\.name) != (try? own.changed(by: PlanChanges(nodes: nodes)))?.placements.map(\.name) {
            words += ["--placements", placements.map(\.name).joined(separator: ",")]
        }
        if clients != own.clients { words += ["--clients", "\(clients)"] }
        if trouble != own.trouble { words += ["--trouble", "\(trouble / 1_000_000)"] }
        if stores != own.stores { words += ["--store", stores.rawValue] }
        if luck != own.luck { words += ["--luck", "\(luck)"] }
        if faults != own.faults { words += ["--faults", faults.text] }
        return words
    }
}

extension SimulationPlan.PlacementPlan {
    fileprivate mutating func restrict(toNodes nodes: Int) {
        holders.removeAll { $0 > nodes }
        if !holders.isEmpty, holders.count.isMultiple(of: 2) { holders.removeLast() }
    }
}
