import KeyModel
package import Raft

/// Kinds of trouble. Each seed switches some of them on: a run with all of them hides what a run with few would show
/// (swarm testing: Groce et al., ISSTA 2012).
package struct Faults: OptionSet, Hashable, Sendable {
    package let rawValue: UInt32
    package init(rawValue: UInt32) { self.rawValue = rawValue }

    package static let loss = Faults(rawValue: 1 << 0)
    package static let duplication = Faults(rawValue: 1 << 1)
    package static let reordering = Faults(rawValue: 1 << 2)
    /// Some messages take up to ten election timeouts.
    package static let longDelays = Faults(rawValue: 1 << 3)
    /// Nothing goes from one node to another; the other way stays open.
    package static let oneWayCuts = Faults(rawValue: 1 << 4)
    package static let partitions = Faults(rawValue: 1 << 5)
    /// The messages of a node are held back and let go later, one node after the other.
    package static let clogging = Faults(rawValue: 1 << 6)
    package static let pauses = Faults(rawValue: 1 << 7)
    package static let crashes = Faults(rawValue: 1 << 8)
    /// The machine dies within a turn, before or after one of its writes.
    package static let writeCrashes = Faults(rawValue: 1 << 9)
    /// What was not synced is gone after a crash. Without it only the process dies and the machine keeps its writes.
    package static let powerLoss = Faults(rawValue: 1 << 10)
    package static let diskFull = Faults(rawValue: 1 << 11)
    /// Clocks run up to a fifth too fast or too slow.
    package static let clockRates = Faults(rawValue: 1 << 12)
    /// A node comes back with an empty disk, is turned away and rejoins under its next incarnation.
    package static let wipes = Faults(rawValue: 1 << 13)
    package static let moves = Faults(rawValue: 1 << 14)
    package static let transfers = Faults(rawValue: 1 << 15)
    package static let drains = Faults(rawValue: 1 << 16)
    /// Somebody tries to bring a placement's group to a node outside of it.
    package static let intrusions = Faults(rawValue: 1 << 17)
    /// Logs are cut short at once, so that who lags needs a snapshot.
    package static let shortLogs = Faults(rawValue: 1 << 18)

    /// A write takes seconds, and the node with it.
    package static let diskStalls = Faults(rawValue: 1 << 19)
    /// What a disk gives back is not what was written, and is refused; the disk is replaced.
    package static let bitRot = Faults(rawValue: 1 << 20)
    /// A power cut takes writes back that the disk had said were safe, and the mark beside them.
    package static let forgetfulDisks = Faults(rawValue: 1 << 21)
    /// Some nodes run an older program, and somebody raises the feature level all the same.
    package static let mixedPrograms = Faults(rawValue: 1 << 22)

    /// Placements grow, shrink and move by the directory, also to nodes that have wiped them before.
    package static let replicaChanges = Faults(rawValue: 1 << 23)
    /// Nodes are added, removed and replaced; some are dead for good by then.
    package static let nodeChanges = Faults(rawValue: 1 << 24)
    package static let voterChanges = Faults(rawValue: 1 << 25)
    package static let addressChanges = Faults(rawValue: 1 << 26)
    /// A placement without keys is removed, and somebody tries that with others.
    package static let placementRemovals = Faults(rawValue: 1 << 27)
    /// The federation begins below the feature level of changes. Nodes are upgraded and taken back until it is raised.
    package static let upgrades = Faults(rawValue: 1 << 28)
    /// A new certificate ends the connections of a node that runs on.
    package static let certificateChanges = Faults(rawValue: 1 << 29)

    /// Versions are destroyed, and epochs and tenant keys turn over.
    package static let turnover = Faults(rawValue: 1 << 30)
    /// Dates jump by hours, forwards and backwards.
    package static let clockJumps = Faults(rawValue: 1 << 31)
    package static let lifecycle: Faults = [.turnover, .clockJumps]

    /// What operators change. With any of these, nodes change members themselves, as their directories say.
    package static let reconfigurations: Faults = [
        .replicaChanges, .nodeChanges, .voterChanges, .addressChanges, .placementRemovals, .upgrades,
        .certificateChanges,
    ]

    package static let names: [(fault: Faults, name: String)] = [
        (.loss, "loss"), (.duplication, "duplication"), (.reordering, "reordering"), (.longDelays, "long-delays"),
        (.oneWayCuts, "one-way-cuts"), (.partitions, "partitions"), (.clogging, "clogging"), (.pauses, "pauses"),
        (.crashes, "crashes"), (.writeCrashes, "write-crashes"), (.powerLoss, "power-loss"), (.diskFull, "disk-full"),
        (.clockRates, "clock-rates"), (.wipes, "wipes"), (.moves, "moves"), (.transfers, "transfers"),
        (.drains, "drains"), (.intrusions, "intrusions"), (.shortLogs, "short-logs"), (.diskStalls, "disk-stalls"),
        (.bitRot, "bit-rot"), (.forgetfulDisks, "forgetful-disks"), (.mixedPrograms, "mixed-programs"),
        (.replicaChanges, "replica-changes"), (.nodeChanges, "node-changes"), (.voterChanges, "voter-changes"),
        (.addressChanges, "address-changes"), (.placementRemovals, "placement-removals"), (.upgrades, "upgrades"),
        (.certificateChanges, "certificate-changes"), (.turnover, "turnover"), (.clockJumps, "clock-jumps"),
    ]

    var elements: [Faults] { Self.names.map(\.fault).filter(contains) }
    package var list: [String] { Self.names.filter { contains($0.fault) }.map(\.name) }
}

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
    package var nodes: Int
    /// Node `n` stands in region `(n - 1) % count`.
    package var regions: [RegionPlan]
    package var placements: [PlacementPlan]
    package var faults: Faults
    package var clients: Int
    /// Nanoseconds with trouble, after the federation stands.
    package var trouble: UInt64
    /// Whether frames go through the node-to-node format, as on a real wire.
    package var encodesFrames: Bool
    /// One way between regions, nanoseconds.
    package var distance: UInt64
    /// Between two faults, on average; nanoseconds.
    package var pace: UInt64 = 700_000_000
    package var limits = Limits()
    /// Nodes that begin with an older program, when programs are mixed.
    package var olderPrograms: [Int] = []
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
    }

    static let cluster: [UInt8] = Array(repeating: 0xC1, count: 16)

    /// `faults` replaces what the seed would switch on; nothing else changes by that.
    package init(seed: UInt64, faults chosen: Faults? = nil) {
        self.seed = seed
        var random = Randomness(seed: seed ^ 0x5EED_0F_C1A7_16E5)
        let count = 3 + random.draw(below: 7)
        nodes = count
        let regionCount = count < 5 ? 2 : 2 + random.draw(below: 3)
        // The last of three or four regions is under another law.
        regions = (0..<regionCount).map { place in
            RegionPlan(name: "r\(place + 1)", jurisdiction: place > 1 && place == regionCount - 1 ? "US" : "EU")
        }
        let plans = regions
        let groups = 2 + random.draw(below: 7)
        placements = (0..<groups).map { place in
            let isOpen = random.draw(below: 4) == 0
            let jurisdictions = isOpen ? ["EU", "US"] : ["EU"]
            var permitted = (1...count).filter { jurisdictions.contains(plans[($0 - 1) % regionCount].jurisdiction) }
            let size = random.draw(below: 6) == 0 ? 1 : random.draw(below: 3) == 0 && permitted.count >= 5 ? 5 : 3
            var holders: [Int] = []
            while holders.count < size, !permitted.isEmpty {
                holders.append(permitted.remove(at: random.draw(below: permitted.count)))
            }
            return PlacementPlan(
                group: GroupID(UInt64(place + 2)), name: "p\(place + 1)", jurisdictions: jurisdictions,
                holders: holders.sorted())
        }
        clients = 2 + random.draw(below: 5)
        pace = [100_000_000, 250_000_000, 700_000_000][random.draw(below: 3)]
        trouble = UInt64(3 + random.draw(below: 8)) * 1_000_000_000 + 10 * pace
        encodesFrames = random.draw(below: 8) == 0
        distance = UInt64(1 + random.draw(below: 40)) * 1_000_000
        var drawn: Faults = []
        let share = 1 + random.draw(below: 8)
        for (fault, _) in Faults.names
        where fault.isDisjoint(with: [.reconfigurations, .lifecycle]) && random.draw(below: 8) < share {
            drawn.insert(fault)
        }
        faults = chosen ?? drawn
        if faults.contains(.mixedPrograms) { olderPrograms = (1...count).filter { _ in random.draw(below: 2) == 0 } }
        if random.draw(below: 2) == 0 { limits.append = [1, 600][random.draw(below: 2)] }
        if random.draw(below: 3) == 0 { limits.inflight = 1 + random.draw(below: 3) }
        if random.draw(below: 3) == 0 { limits.apply = 1 }
        guard chosen == nil else { return }
        if random.draw(below: 2) == 0 {
            for fault in Faults.reconfigurations.elements where random.draw(below: 3) > 0 { faults.insert(fault) }
        }
        if random.draw(below: 2) == 0 { faults.formUnion(random.draw(below: 2) == 0 ? .turnover : .lifecycle) }
    }

    var isReconfigured: Bool { !faults.isDisjoint(with: .reconfigurations) }

    /// The nodes, and those that may be added.
    var machines: Int { nodes + (faults.contains(.nodeChanges) ? 3 : 0) }

    /// The placement in which no client makes keys.
    static let unused = "unused"

    /// The plan with a placement that can be removed, and with groups that a directory accepts: numbered without gaps,
    /// of three replicas at least.
    var completed: SimulationPlan {
        guard isReconfigured, var unused = placements.first else { return self }
        var plan = self
        unused.name = Self.unused
        if faults.contains(.placementRemovals) { plan.placements.append(unused) }
        for (place, placement) in plan.placements.enumerated() {
            let others = (1...nodes).filter { permits(placement, node: $0) && !placement.holders.contains($0) }
            let holders = (placement.holders + others).prefix(max(3, placement.holders.count)).sorted()
            guard holders.count >= 3 else {
                // A plan that was made as small as this has no room for changes.
                plan = self
                plan.faults.subtract(.reconfigurations)
                return plan
            }
            (plan.placements[place].group, plan.placements[place].holders) = (GroupID(UInt64(place + 2)), holders)
        }
        return plan
    }

    var draws: UInt64 { seed ^ luck &* 0xD134_2543_DE82_EF95 }

    func region(ofNode number: Int) -> RegionPlan { regions[(number - 1) % regions.count] }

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
/// changes by that, but the run takes another course from the first draw that is missing.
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

extension Faults {
    private static let nothing = "none"

    /// Names with commas between them, or `none`.
    package var text: String { isEmpty ? Self.nothing : list.joined(separator: ",") }

    /// Reads what `text` writes, in any order.
    package init(parsing text: String) throws(PlanChanges.Refusal) {
        self = []
        guard text != Self.nothing else { return }
        for name in text.split(separator: ",", omittingEmptySubsequences: false) {
            guard let known = Self.names.first(where: { $0.name == name }) else {
                let all = Self.names.map(\.name).joined(separator: ",")
                throw PlanChanges.Refusal("\(name) is no fault; there are \(all), or none")
            }
            insert(known.fault)
        }
    }
}
