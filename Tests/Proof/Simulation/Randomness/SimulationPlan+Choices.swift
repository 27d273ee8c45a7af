import Raft

/// The choices of a seed. Each is drawn from a stream of its own, so a new choice leaves all others as they were.
extension SimulationPlan {
    /// The stream of one choice, from its beginning. It does not depend on `luck`.
    func choice(_ name: String) -> RandomStream { RandomStream(seed: seed, name: "plan/\(name)") }

    /// Nodes that begin with an older program, when programs are mixed.
    var olderPrograms: [Int] {
        guard faults.contains(.mixedPrograms) else { return [] }
        let random = choice("older-programs")
        return (1...nodes).filter { _ in random.draw(below: 2) == 0 }
    }

    // MARK: The federation

    mutating func drawFederation() {
        nodes = 3 + choice("nodes").draw(below: 7)
        let regionCount = nodes < 5 ? 2 : 2 + choice("regions").draw(below: 3)
        // The last of three or four regions is under another law.
        regions = (0..<regionCount).map { place in
            RegionPlan(name: "r\(place + 1)", jurisdiction: place > 1 && place == regionCount - 1 ? "US" : "EU")
        }
        placements = (0..<2 + choice("placements").draw(below: 7)).map(drawPlacement)
        clients = 2 + choice("clients").draw(below: 5)
        pace = [100_000_000, 250_000_000, 700_000_000][choice("pace").draw(below: 3)]
        trouble = UInt64(3 + choice("trouble").draw(below: 8)) * 1_000_000_000 + 10 * pace
        encodesFrames = choice("encodes-frames").draw(below: 8) == 0
        distance = choice("distance").milliseconds(1..<41)
        let random = choice("limits")
        if random.draw(below: 2) == 0 { limits.append = [1, 600][random.draw(below: 2)] }
        if random.draw(below: 3) == 0 { limits.inflight = 1 + random.draw(below: 3) }
        if random.draw(below: 3) == 0 { limits.apply = 1 }
    }

    private func drawPlacement(at place: Int) -> PlacementPlan {
        let name = "p\(place + 1)"
        let random = choice("placement/\(name)")
        let jurisdictions = random.draw(below: 4) == 0 ? ["EU", "US"] : ["EU"]
        let permitted = (1...nodes).filter { jurisdictions.contains(region(ofNode: $0).jurisdiction) }
        let size = random.draw(below: 6) == 0 ? 1 : random.draw(below: 3) == 0 && permitted.count >= 5 ? 5 : 3
        return PlacementPlan(
            group: GroupID(UInt64(place + 2)), name: name, jurisdictions: jurisdictions,
            holders: random.choose(size, of: permitted).sorted())
    }

    // MARK: The faults

    mutating func drawFaults() {
        let share = 1 + choice("share").draw(below: 8)
        for fault in Faults.basic.elements { draw(fault, share, in: 8) }
        if choice("reconfigurations").draw(below: 2) == 0 {
            for fault in Faults.reconfigurations.elements { draw(fault, 2, in: 3) }
        }
        if !isReconfigured, choice("disaster").draw(below: 5) < 2 { drawDisaster() }
        draw(.turnover, 1, in: 2)
        if faults.contains(.turnover) {
            for fault in [Faults.clockJumps, .auditRecords, .resources] { draw(fault, 1, in: 2) }
        }
        draw(.approvals, 1, in: 4)
        if faults.contains(.replicaChanges) { draw(.clouds, 1, in: 3) }
        if faults.contains(.resources) {
            for fault in [Faults.clusterRecords, .objects] { draw(fault, 1, in: 2) }
            for fault in [Faults.leases, .schedules] { draw(fault, 3, in: 4) }
        } else {
            draw(.partners, 1, in: 5)
        }
        if isReconfigured, faults.contains(.turnover), !faults.contains(.partners) { draw(.nonVoters, 1, in: 2) }
        if !faults.isDisjoint(with: [.resources, .partners]) { draw(.caches, 1, in: 2) }
        if hasDisaster, faults.isDisjoint(with: .notWithPlans) { draw(.plannedRecoveries, 2, in: 3) }
        if followsPlans { draw(.diskCopies, 1, in: 5) }
        if followsPlans { draw(.revokedNames, 1, in: 3) }
        draw(.backgroundWork, 1, in: 2)
        if admitsFloods { faults.insert(.floods) }
        if !isReconfigured, choice("scripted-disaster").draw(below: 4) == 0 { drawScriptedDisaster() }
        if !faults.isDisjoint(with: [.disasters, .scripted]), !followsPlans { draw(.unmarkedHistories, 1, in: 4) }
        if faults.isDisjoint(with: .rivalsOfTwoRegions) { draw(.twoRegions, 1, in: 6) }
    }

    /// The recoveries of the directory come twice, because they have the most ways to go.
    private mutating func drawScriptedDisaster() {
        let kinds: [Faults] = [
            .fencedRecoveries, [.fencedRecoveries, .earlierDisks], .missedRecoveries, .missedRecoveries, .missedMoves,
            .lostEpochKeys,
        ]
        faults.formUnion(kinds[choice("kind-of-scripted-disaster").draw(below: kinds.count)])
    }

    private mutating func drawDisaster() {
        faults.formUnion([.auditRecords, choice("kind-of-disaster").draw(below: 2) == 0 ? .recoveries : .restores])
        for fault in [Faults.returningDisks, .rivalOperators] { draw(fault, 3, in: 4) }
    }

    /// Switches the fault on in `chances` of `count` seeds.
    private mutating func draw(_ fault: Faults, _ chances: Int, in count: Int) {
        if choice("fault/\(fault.name)").draw(below: count) < chances { faults.insert(fault) }
    }
}
