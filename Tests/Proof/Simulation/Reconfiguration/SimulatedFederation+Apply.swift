import Cluster
import KeyModel
import Raft

/// The part of `topology apply`: tells the directory what is wanted, one command at a time. Nodes do the rest.
extension SimulatedFederation {
    private var random: RandomStream { streams[.operators] }

    /// The operators' next request to one group.
    func applyTarget(_ place: Int) {
        let work = manager.work[place]
        if work.group == SimulationPlan.directory, case let commands = commands, !commands.isEmpty {
            // In any order: the directory has to refuse what comes too early.
            let command = commands[random.draw(below: commands.count)]
            record(.management, nil, caseName(of: command))
            propose(SimulatedManager.payload(command), to: place)
        } else if work.desired.isEmpty {
            guard target.directory.group(work.group.rawValue)?.replicas.isEmpty == false else { return }
            propose(SimulatedManager.payload(.close), to: place)
        } else if phase == .healing, !work.isProbed, pendingChange == nil {
            propose(probe(work.group), to: place, isProbe: true)
        }
    }

    private var commands: [DirectoryCommand.Body] {
        if target.directory.canReconfigure { return nodeCommands + groupCommands }
        return groupCommands + (target.isUpgrading ? [] : [.raiseFeatureLevel(FeatureLevel.highest)])
    }

    private var nodeCommands: [DirectoryCommand.Body] {
        let state = target.directory
        var commands: [DirectoryCommand.Body] = []
        for node in nodes {
            let wanted = target.endpoints[node.number - 1]
            if let entry = state.node(UInt16(node.number)) {
                guard !entry.isRemoved, entry.endpoints != wanted, entry.override?.assigned != wanted else { continue }
                commands.append(.assignEndpoints(number: entry.number, wanted))
            } else {
                var entry = SimulatedManager.directoryNode(node)
                (entry.storeID, entry.sealingKey) = ([], [])
                commands.append(.announceNode(entry))
            }
        }
        let voters = target.voters.map { UInt16($0) }
        let named = state.cluster?.voters ?? []
        if named.isEmpty ? !areVotersInPlace : named != voters { commands.append(.setVoters(voters)) }
        for number in target.leaving.map({ UInt16($0) }) where state.node(number)?.isRemoved == false {
            if target.dead.contains(Int(number)) { commands.append(.abandonNode(number: number)) }
            if areVotersInPlace { commands.append(.removeNode(number: number)) }
        }
        return commands
    }

    private var groupCommands: [DirectoryCommand.Body] {
        let state = target.directory
        return manager.work.compactMap { work in
            guard !work.desired.isEmpty, let group = state.group(work.group.rawValue),
                var placement = state.placement(group.placement)
            else { return nil }
            // Until a lost placement is recovered, only rejoins change its assignment.
            let voters = checker.groups[work.group]?.isLost == true ? group.nodes : work.desired.map { UInt16($0) }
            let replicas = voters.compactMap { state.node($0)?.replica }.sorted()
            let nonVoters = work.nonVoters.compactMap { state.node(UInt16($0))?.replica }.sorted()
            guard replicas.count + nonVoters.count == work.holders.count else { return nil }
            let present = placement
            plan.fit(&placement, to: voters.map(Int.init))
            if placement != present { return .putPlacement(placement) }
            let isAssigned = replicas == group.replicas && nonVoters == group.nonVoters
            return isAssigned ? nil : group.assigning(voters: replicas, nonVoters: nonVoters)
        }
    }

    private var areVotersInPlace: Bool {
        guard let members = checker.groups[SimulationPlan.directory]?.membership.value else { return false }
        return !members.isJoint && members.voters.map(SimulatedNode.number) == target.voters
    }

    /// What is not yet as the operators want it, or nil.
    var pendingChange: String? {
        if let pending = pendingDisaster { return pending }
        if target.isUpgrading { return "the upgrade is not complete" }
        if let node = nodes.first(where: { target.leaving.contains($0.number) || !isRegistered($0.number) }) {
            return "\(node.name) has not left, joined or moved"
        }
        for work in manager.work {
            let (name, group) = ("group \(work.group.rawValue)", target.directory.group(work.group.rawValue))
            if let group, work.desired.isEmpty || !group.isSettled || !group.departures.allSatisfy(\.isComplete) {
                return "\(name) is not settled, wiped or removed"
            }
            guard !work.desired.isEmpty, let members = checker.groups[work.group]?.membership.value else { continue }
            let voters = work.group == SimulationPlan.directory ? target.voters : work.desired.sorted()
            guard !members.isJoint, members.voters.map(SimulatedNode.number) == voters,
                members.replicas.map(SimulatedNode.number).sorted() == work.holders.sorted()
            else { return "\(name) has \(InvariantChecker.text(members)), and should be on \(work.holders)" }
        }
        return commands.isEmpty ? nil : "the directory has not taken every command"
    }
}
