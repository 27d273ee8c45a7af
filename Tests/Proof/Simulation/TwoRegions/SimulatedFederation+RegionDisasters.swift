import Cluster
import KeyModel
import Raft
import Sovereignty

/// Disasters that take a region of a placement for good, the majority of its witness, or both.
extension SimulatedFederation {
    /// Nil while the region that is to be lost does not work alone yet.
    func chooseLostRegion() -> [Int]? {
        let random = plan.choice("two-regions/disaster")
        let work = manager.work[1]
        if plan.faults.contains(.restores), !plan.faults.contains(.recoveries) || random.draw(below: 2) == 0 {
            return work.holders.sorted()
        }
        var regions = plan.regions(of: work.desired)
        let lost = regions.remove(at: random.draw(below: 2))
        let numbers = nodes(in: lost).map(\.number)
        let (takesWitness, waitsUntilAlone) = (random.draw(below: 2) == 0, random.draw(below: 3) > 0)
        if takesWitness, random.draw(below: 2) == 0 { return SimulationPlan.witnesses }
        if waitsUntilAlone, loneRegion(of: work.group) != lost {
            // The other region may have the only right to go on, and so must be back first.
            guard witness(of: work.group)?.mode.admits(lost) == true else { return nil }
            for node in nodes(in: regions[0]) { crash(node, isSeen: true, restartAfter: 3_000_000_000) }
            return nil
        }
        return (numbers + (takesWitness ? SimulationPlan.witnesses.dropFirst() : [])).sorted()
    }

    /// Whether these nodes are the majority of a region of the group.
    func takesRegion(_ lost: [Int], of work: SimulatedManager.GroupWork) -> Bool {
        guard plan.hasTwoRegions, work.group != SimulationPlan.directory else { return false }
        return plan.regions(of: work.desired).contains { region in
            4 * work.desired.count { lost.contains($0) && node($0).region == region } > work.desired.count
        }
    }

    /// The region in which a leader that operators trust has committed by itself, in its present term.
    func loneRegion(of group: GroupID) -> String? {
        guard let status = leader(of: group)?.core?.status(of: group), status.hasCommittedInTerm else { return nil }
        return status.mode.region
    }

    /// Whether a group in two regions does without a recovery for now. Its next election may end that.
    func goesOnWithoutRecovery(_ group: GroupID) -> Bool {
        plan.hasTwoRegions && disaster.toRecover.contains(group) && group != SimulationPlan.directory
            && (loneRegion(of: group) != nil || !hasLostVoters(group))
    }

    /// Whether a region that the disaster has spared must have everything of the group.
    func hasWholeRegion(_ group: GroupID) -> Bool {
        guard let mode = witness(of: group)?.mode, let members = checker.groups[group]?.membership.value else {
            return false
        }
        return goesOnWithoutRecovery(group)
            || members.regions.contains { mode.admits($0.name) && !$0.voters.contains(where: isLost) }
    }

    func hasLostVoters(_ group: GroupID) -> Bool {
        checker.groups[group]?.membership.value.allVoters.contains(where: isLost) ?? false
    }

    /// Whether the replica's disk is gone, or given up.
    func isLost(_ replica: ReplicaID) -> Bool {
        let machine = node(SimulatedNode.number(of: replica))
        return machine.isGivenUp || machine.replica != replica || manager.wiped?.number == machine.number
    }

    /// Whether a group with one voter in each region does not need this one.
    func isBesideLoneRegion(_ node: SimulatedNode, of group: GroupID) -> Bool {
        guard let region = loneRegion(of: group) else { return false }
        return region != node.region && witness(of: group)?.mode == .alone(region)
    }
}
