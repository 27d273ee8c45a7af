import Cluster
import KeyModel
import KeyReplication
import Raft

/// What becomes of the lost nodes under a plan. A disk returns and is fenced, or its node gets an empty one. A disk
/// that was taken out may turn up later.
extension SimulatedFederation {
    private var random: RandomStream { streams[.plannedRecoveries] }

    /// A disk that is fenced before its placement is recovered becomes the base, and leaves nothing to merge. A plan
    /// may need such a disk, so none stays away for good.
    func keepLostDisksAway() {
        guard let absence = disaster.planned.absence, now < troubleEnds + 15_000_000_000,
            !disaster.toRecover.allSatisfy(worksAgain)
        else { return }
        for (place, loss) in disaster.losses.enumerated() {
            disaster.losses[place].meetsAt = loss.meetsAt.map { max($0, now + absence) }
        }
    }

    /// The plan asks for a node that does not answer. Operators mostly wait for a disk that is about to be fenced.
    func startLostNode(_ node: SimulatedNode) {
        guard let loss = disaster.losses.first(where: { $0.node === node }), !node.hasStoredFence,
            now >= loss.meetsAt ?? 0, random.draw(below: 8) == 0
        else { return }
        let isFenced = target.directory.node(UInt16(node.number))?.replaces(node) == true
        if loss.meetsAt != nil, isFenced, random.draw(below: 8) > 0 { return }
        record(.management, node, "is started on an empty disk")
        stopFollowingLostGroups()
        if random.draw(below: 3) > 0 { setDiskAside(of: node) }
        node.isSwitchedOff = true
        crash(node, isSeen: true, restartAfter: 0)
        disaster.planned.emptied.insert(node.number)
    }

    func readmitEmpty(_ node: SimulatedNode) {
        guard let entry = target.directory.node(UInt16(node.number)), entry.replaces(node),
            entry.storeID != node.storeID
        else { return rejoin(node, keepingStores: false) }
        guard disaster.planned.emptied.remove(node.number) != nil else { return }
        disaster.losses.removeAll { $0.node === node }
        replaceDisk(of: node, as: entry)
    }

    func readmitWithStores(_ node: SimulatedNode) {
        guard node.isGivenUp else { return }
        stopFollowingLostGroups()
        oweKeys(at: node)
        if rejoinWithStores(node) { events.note(.fencedDiskReadmitted) }
    }

    /// The lost side has led these groups so far. Its epoch keys now leave the disks that its rows name.
    private func stopFollowingLostGroups() {
        for group in disaster.toRecover where checker.groups[group]?.start == nil && !hasWholeRegion(group) {
            checker.groups[group]?.wraps.isFollowed = false
        }
    }

    // MARK: `clavigerd --salvage`

    /// Nobody writes to the disk any more, so its remnants can be read now.
    private func setDiskAside(of node: SimulatedNode) {
        let groups = plan.placements.map(\.group).filter { node.lastPosition(of: $0) != .zero }
        let remnants = groups.compactMap { try? readRemnant(of: $0, at: node) }
        let time = now + random.milliseconds(0..<8000)
        disaster.planned.lateDisks.append(.init(node: node, remnants: remnants, turnsUpAt: time))
    }

    func salvageLateDisks() {
        for (place, disk) in disaster.planned.lateDisks.enumerated().reversed() {
            guard now >= disk.turnsUpAt, !disk.node.isGivenUp, disk.node.condition == .running else { continue }
            disaster.planned.lateDisks.remove(at: place)
            record(.management, disk.node, "SALVAGES its former disk")
            events.note(.diskSalvaged)
            for remnant in disk.remnants {
                remnant.isSalvaged = true
                keep(remnant, at: disk.node)
            }
            crash(disk.node, isSeen: true, restartAfter: 100_000_000)
        }
    }
}
