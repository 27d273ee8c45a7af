import KeyModel
import RecoveryPlanning

extension HistoryPosition {
    static func at(_ index: UInt64, term: UInt64 = 1) -> HistoryPosition {
        HistoryPosition(generation: 0, term: term, index: index)
    }
}

extension SourceName {
    static let backup = SourceName(backup: "b1")
    static let laterBackup = SourceName(backup: "b2")
    static let remnant = SourceName(remnant: "r1", at: "b")
}

extension DisasterFacts {
    /// The nodes `a` to `e`. All vote in the directory, and the first three hold the placement `eu`.
    static var healthy: DisasterFacts {
        func group(of voters: [String]) -> Group {
            var group = Group()
            (group.voters, group.working) = (voters, voters)
            group.replicas = voters.map { Replica(at: $0, .running, position: .at(10)) }
            return group
        }
        var facts = DisasterFacts()
        facts.nodes = ["a", "b", "c", "d", "e"].map { Node($0, .member) }
        facts.directory = group(of: facts.nodes.map(\.name))
        var placement = Placement("eu")
        placement.isAssigned = true
        placement.holders = ["a", "b", "c"]
        placement.group = group(of: placement.holders)
        placement.rows = Rows()
        facts.placements = [placement]
        return facts
    }

    /// The healthy federation after a change.
    static func with(_ change: (inout DisasterFacts) -> Void) -> DisasterFacts {
        var facts = healthy
        change(&facts)
        return facts
    }

    var eu: Placement {
        get { placements[0] }
        set { placements[0] = newValue }
    }

    var plan: DisasterPlan { DisasterPlan(self) }

    subscript(node name: String) -> Node {
        get { nodes.first { $0.name == name } ?? Node(name, .silent) }
        set { nodes = nodes.map { $0.name == name ? newValue : $0 } }
    }

    /// Takes the nodes out of their groups. Only a fenced node still shows its replicas.
    mutating func lose(_ names: String..., as state: Node.State = .silent) {
        for name in names {
            self[node: name].state = state
            directory.stop(name, as: state == .fenced ? .kept : nil)
            eu.group.stop(name, as: state == .fenced ? .kept : nil)
        }
        if !eu.group.hasMajority { eu.rows = nil }
    }

    mutating func add(
        _ name: SourceName, _ state: Source.State, at index: UInt64 = 20, _ change: (inout Source) -> Void = { _ in }
    ) {
        var source = Source(name, state, position: .at(index))
        change(&source)
        eu.sources.append(source)
    }

    /// All holders of the placement run on new disks.
    mutating func emptyHolders() {
        for name in eu.holders { eu.group.stop(name, as: nil) }
        eu.rows = nil
    }
}

extension DisasterFacts.Group {
    /// Stops the node's replica, or removes it for nil.
    mutating func stop(_ node: String, as condition: DisasterFacts.Replica.Condition?) {
        working.removeAll { $0 == node }
        if !hasMajority { working = [] }
        guard let place = replicas.firstIndex(where: { $0.node == node }) else { return }
        if let condition { replicas[place].condition = condition } else { replicas.remove(at: place) }
    }

    mutating func advance(_ node: String, to position: HistoryPosition) {
        if let place = replicas.firstIndex(where: { $0.node == node }) { replicas[place].position = position }
    }
}

extension DisasterPlan {
    /// The steps that wait for others.
    var laterSteps: [PlanStep] { entries.filter { !$0.isReady }.map(\.step) }
}
