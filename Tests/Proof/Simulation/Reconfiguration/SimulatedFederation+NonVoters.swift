import KeyModel
import KeyReplication
import Raft

/// Operators who add, remove, promote and demote holders without a vote, and non-voters that stay away. They die for
/// good by `nodeChanges`, and lose their disks by `wipes`, like any node.
extension SimulatedFederation {
    private var random: RandomStream { streams[.nonVoters] }

    /// Before a disaster the non-voters are chosen once, because a recovered directory may lack the latest changes.
    func beginNonVoters() {
        guard plan.hasDisaster else { return operateNonVoters() }
        guard !plan.hasLaterHolders else { return }
        for place in manager.work.indices.dropFirst() where place == 1 || random.draw(below: 2) == 0 {
            addNonVoters(to: place)
        }
    }

    private func operateNonVoters() {
        guard phase == .trouble else { return }
        schedule(at: now + random.milliseconds(100..<1200)) { self.operateNonVoters() }
        guard now >= quietUntil, target.directory.cluster?.featureLevel ?? 0 >= FeatureLevel.nonVoters,
            manager.wiped == nil, !nodes.contains(where: \.mustBeWiped)
        else { return }
        // Most changes are about the first placement, whose keys are destroyed and turned over.
        let place = random.draw(below: 4) > 0 ? 1 : 1 + random.draw(below: plan.placements.count)
        let work = manager.work[place]
        guard !work.desired.isEmpty else { return }
        guard let chosen = random.choose(1, of: work.nonVoters).first else { return addNonVoters(to: place) }
        switch random.draw(below: 8) {
        case 0, 1: addNonVoters(to: place)
        case 2:
            manager.work[place].chosenNonVoters.removeAll { $0 == chosen }
            record(.management, node(chosen), about: work.group, "should be no non-voter")
        case 3:
            let seat = random.draw(below: work.desired.count)
            guard !plan.hasTwoRegions || node(chosen).region == node(work.desired[seat]).region else { return }
            manager.work[place].chosenNonVoters = work.nonVoters.filter { $0 != chosen } + [work.desired[seat]]
            manager.work[place].desired[seat] = chosen
            record(.management, node(chosen), about: work.group, "should take the vote of n\(work.desired[seat])")
        default:
            record(.fault, node(chosen), "a non-voter stays away")
            crash(node(chosen), drawCrashMode(), isSeen: false, restartAfter: random.milliseconds(1000..<6000))
        }
    }

    private func addNonVoters(to place: Int) {
        let work = manager.work[place]
        let free = candidates(for: work.group, among: staying).filter { !work.chosenNonVoters.contains($0) }
        let added = random.choose(1 + random.draw(below: 3), of: free)
        guard !added.isEmpty else { return }
        manager.work[place].chosenNonVoters += added
        record(.management, nil, about: work.group, "should have the non-voters \(manager.work[place].nonVoters)")
    }

    /// Called before the operators' wishes become commands.
    func noteWantedRoles() {
        for (place, work) in manager.work.enumerated() {
            manager.work[place].everVoters.formUnion(work.desired)
            manager.work[place].everNonVoters.formUnion(work.nonVoters)
        }
    }

    func countNonVoters(from old: DirectoryGroup, to new: DirectoryGroup) {
        for node in new.nonVoterNodes where !old.holderNodes.contains(node) { events.note(.nonVoterAdded) }
        for node in old.nonVoterNodes where !new.holderNodes.contains(node) {
            events.note(target.dead.contains(Int(node)) ? .nonVoterAbandoned : .nonVoterRemoved)
        }
    }

    // MARK: Disasters

    /// Whether the node's directory has every non-voter that operators want.
    func knowsNonVoters(at node: SimulatedNode) -> Bool {
        let state = node.directory.state
        return manager.work.allSatisfy { work in
            work.nonVoters.allSatisfy { state.group(work.group.rawValue)?.nonVoterNodes.contains(UInt16($0)) == true }
        }
    }
}
