import KeyModel
import Raft
import Sovereignty
import Storage

extension SimulationPlan {
    /// Whether the outages of regions are the only trouble that delays anything.
    var isCalmBesideRegions: Bool { faults.isSubset(of: [.twoRegions, .clockRates, .shortLogs, .powerLoss]) }
}

/// Faults that take a whole region of a placement, or its witness. They come one after the other.
extension SimulatedFederation {
    private enum Outage: CaseIterable {
        case killed, powerless, isolated, reset, apart, unheard, full, witness
    }

    private var random: RandomStream { streams[.twoRegions] }

    /// How long the loss of a region may stop writes.
    private static let longestSwitch: UInt64 = 10_000_000_000

    func planNextOutage(after time: UInt64 = 0) {
        schedule(at: now + time + random.milliseconds(200..<(random.draw(below: 2) == 0 ? 3000 : 9000))) { [self] in
            guard phase == .trouble else { return }
            let time = random.milliseconds(300..<(random.draw(below: 4) == 0 ? 14_000 : 6000))
            let regions = plan.regions(of: manager.work[1].desired)
            let outage = Outage.allCases[random.draw(below: Outage.allCases.count)]
            begin(outage, of: regions[random.draw(below: regions.count)], among: regions, for: time)
            planNextOutage(after: time)
        }
    }

    func nodes(in region: String) -> [SimulatedNode] { nodes.filter { $0.region == region } }

    private func begin(_ outage: Outage, of region: String, among regions: [String], for time: UInt64) {
        record(.fault, nil, "OUTAGE of \(region): \(outage)")
        let (hit, rest) = (nodes(in: region), nodes.filter { $0.region != region })
        if outage != .witness, plan.isCalmBesideRegions, time > Self.longestSwitch { expectSwitch() }
        switch outage {
        case .killed, .powerless:
            for node in hit { crash(node, drawCrashMode(), isSeen: outage == .killed, restartAfter: time) }
        case .witness:
            for number in SimulationPlan.witnesses {
                crash(node(number), drawCrashMode(), isSeen: false, restartAfter: time)
            }
        case .isolated: cut([(hit, rest), (rest, hit)], for: time)
        case .reset:
            // The others take the region for dead at once, while its leader still has its lease.
            cut([(hit, rest), (rest, hit)], for: time)
            for from in hit { for to in rest { endConnection(from: from, to: to) } }
        case .apart:
            let others = rest.filter { regions.contains($0.region) }
            cut([(hit, others), (others, hit)], for: time)
        case .unheard: cut([(hit, rest)], for: time)
        case .full:
            for node in hit { fill(node, to: .full) }
            schedule(at: now + time) { [self] in for node in hit { fill(node, to: .good) } }
        }
    }

    private func cut(_ sides: [([SimulatedNode], [SimulatedNode])], for time: UInt64) {
        let ways = sides.flatMap { senders, receivers in
            senders.flatMap { from in receivers.map { (from: from.number, to: $0.number) } }
        }
        for way in ways { network.cut(way.from, way.to) }
        schedule(at: now + time) { self.mend(ways) }
    }

    /// I114: with `both` on record and no other trouble, one region commits by itself within ten seconds.
    private func expectSwitch() {
        let group = plan.placements[0].group
        guard witness(of: group)?.mode == .both, let known = checker.groups[group] else { return }
        let before = known.lastApplied.term
        schedule(at: now + Self.longestSwitch) { [self] in
            guard phase == .trouble else { return }
            events.note(.switchTimed)
            checker.require(
                known.lastApplied.term > before && known.termsAlone.contains(known.lastApplied.term), "I114",
                "group \(group.rawValue) has not gone on in one region within ten seconds")
        }
    }
}
