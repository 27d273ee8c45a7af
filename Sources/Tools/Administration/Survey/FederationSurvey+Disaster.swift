import ClientAPI
import HistoryMessages
import KeyModel
package import RecoveryPlanning
import Sovereignty
import Verification

/// The answers of a survey as the facts from which a recovery is planned. They lack backups and audit exports.
extension FederationSurvey {
    package var disasterFacts: DisasterFacts { disasterFacts(bareHealth) }

    func disasterFacts(_ health: FederationHealth) -> DisasterFacts {
        var facts = DisasterFacts()
        facts.featureLevel = featureLevel
        facts.nodes = health.nodes.map(node(from:))
        for group in health.groups {
            let judged = GroupHealth(group, among: health.nodes)
            if let (restored, former) = judged.displaced,
                let place = facts.nodes.firstIndex(where: { $0.name == restored })
            {
                facts.nodes[place].displacedBy = former
            }
            let replicas = self.group(judged, id: group.id)
            guard let described = federation.placements.first(where: { $0.group == group.id }) else {
                facts.directory = replicas
                continue
            }
            facts.placements.append(placement(described, in: replicas))
        }
        noteForgottenReplicas(in: &facts)
        for node in facts.nodes where node.state == .member {
            let kept = answer(of: node.name)?.status.directoryRemnants ?? []
            facts.directoryRemnants += kept.map { DisasterFacts.DirectoryRemnant($0, at: node.name) }
        }
        let remnants = federation.nodes.filter(takesPart).flatMap { answer(of: $0.name)?.status.remnants ?? [] }
        let unknown = Set(remnants.map(\.placement)).subtracting(facts.placements.map(\.name) + [""])
        facts.placements += unknown.sorted().map(DisasterFacts.Placement.init)
        return facts
    }

    private func node(from health: FederationHealth.Node) -> DisasterFacts.Node {
        guard let status = answer(of: health.name)?.status else { return DisasterFacts.Node(health.name, .silent) }
        let hasData = status.groups.contains { $0.applied > 0 }
        let state: DisasterFacts.Node.State =
            switch health.facts.standing {
            case .member: .member
            case .unregistered, .notJoined, .unknown: .joining
            case .turnedAway: hasData ? .foreign : .empty
            case .fenced: !hasData ? .empty : health.facts.standing.mayReturnWithStores ? .fenced : .foreign
            }
        var node = DisasterFacts.Node(health.name, state)
        node.highestLevel = health.highestLevel
        if status.hasHost { node.clockOffset = status.host.clock &- takenAt }
        return node
    }

    private func group(_ health: GroupHealth, id: UInt64) -> DisasterFacts.Group {
        var group = DisasterFacts.Group()
        group.voters = health.voters
        group.working = health.voters.filter { !health.absent.contains($0) }
        group.hasRivalLeaders = health.hasRivals
        group.mode = federation.placements.first { $0.group == id }?.regionMode
        group.regions = health.regions
        group.loneLeader = health.electorate().loneLeader
        group.replicas = federation.nodes.compactMap { node in
            status(ofGroup: id, at: node.name).map { DisasterFacts.Replica(at: node.name, $0) }
        }
        return group
    }

    /// Nil unless the node has answered, and has rows of the group.
    private func status(ofGroup id: UInt64, at node: String) -> Claviger_V1_Group? {
        answer(of: node)?.status.groups.first { $0.id == id && $0.applied > 0 }
    }

    private func placement(_ described: Claviger_V1_Placement, in group: DisasterFacts.Group) -> DisasterFacts.Placement
    {
        var placement = DisasterFacts.Placement(described.name)
        placement.group = group
        placement.isAssigned = described.group != 0
        placement.holders = described.voters
        placement.nonVoters = described.nonVoters
        placement.fullVoterCount = Int(described.replicas)
        placement.unwiped = described.wiping
        placement.awaitsRestore = described.awaitsRestore
        let working = group.working.compactMap { status(ofGroup: described.group, at: $0) }.filter(\.hasRows)
        if group.hasMajority { placement.rows = working.max { $0.applied < $1.applied }.map(DisasterFacts.Rows.init) }
        for node in federation.nodes where takesPart(node) {
            let remnants = answer(of: node.name)?.status.remnants.filter { $0.placement == described.name } ?? []
            placement.sources += remnants.map { DisasterFacts.Source($0, at: node.name) }
        }
        return placement
    }

    /// Of the replicas in groups that the directory does not know, the most advanced one stands for its placement.
    private func noteForgottenReplicas(in facts: inout DisasterFacts) {
        let known = Set(federation.placements.map(\.group) + [Self.directoryGroup])
        var forgotten: [(node: String, status: Claviger_V1_Group)] = []
        for node in facts.nodes where node.state == .member || node.state == .fenced {
            let groups = answer(of: node.name)?.status.groups ?? []
            forgotten += groups.filter { !known.contains($0.id) && $0.applied > 0 }.map { (node.name, $0) }
        }
        let rank = { (status: Claviger_V1_Group) in (status.id, status.lastTerm, status.lastIndex) }
        for (node, status) in forgotten.sorted(by: { rank($0.status) < rank($1.status) }) {
            let name = status.storedPlacement
            guard !name.isEmpty else { continue }
            if !facts.placements.contains(where: { $0.name == name }) {
                facts.placements.append(DisasterFacts.Placement(name))
            }
            for place in facts.placements.indices where facts.placements[place].name == name {
                facts.placements[place].forgottenAt = node
            }
        }
    }
}

extension DisasterFacts.Replica {
    fileprivate init(at node: String, _ status: Claviger_V1_Group) {
        let condition: Condition =
            status.isFenced ? .kept : status.hasDiverged_p ? .diverged : status.stopped.isEmpty ? .running : .halted
        let position = HistoryPosition(generation: status.generation, term: status.lastTerm, index: status.lastIndex)
        self.init(at: node, condition, position: position)
    }
}

extension DisasterFacts.Rows {
    fileprivate init(_ status: Claviger_V1_Group) {
        self.init()
        featureLevel = status.featureLevel
        isEmpty = status.rows.isEmpty
        stage = Restoration.Stage(name: status.rows.stage)
        awaitsSources = status.rows.awaitsSources
        successor = SourceName(status.rows.successor)
        openWarnings = status.rows.openWarnings
        hasLateWarnings = status.rows.hasLateWarnings_p
        openSources = status.rows.openSources.compactMap(SourceName.init(_:))
    }
}

extension DisasterFacts.Source {
    fileprivate init(_ remnant: Claviger_V1_RemnantStatus, at node: String) {
        let state: State =
            switch remnant.standing {
            case .notCompared: .notCompared
            case .settled: .settled
            case .source: .open
            case .unknown: .unknownAndNeeded
            case .partlyMerged: .partlyMerged
            case .unreadable, .unwritten, .UNRECOGNIZED: .broken
            }
        let position = HistoryPosition(generation: remnant.generation, term: remnant.term, index: remnant.index)
        self.init(SourceName(remnant: remnant.id, at: node), state, position: position)
        isUnrelated = remnant.isUnrelated
        featureLevel = FeatureLevel.markedHistories
    }
}

extension DisasterFacts.DirectoryRemnant {
    fileprivate init(_ status: Claviger_V1_DirectoryRemnantStatus, at node: String) {
        let state: State =
            switch status.standing {
            case .notCompared: .notCompared
            case .compared: .compared
            case .unreadable, .UNRECOGNIZED: .unreadable
            }
        self.init(at: node, file: status.file, state)
        root = MarkID(hexadecimal: status.root)
        revoked = status.revoked
        unanswered = status.unanswered
        for lacked in status.warnings { writes[lacked.placement] = lacked.writes.compactMap(LostWrite.init(_:)) }
    }
}
