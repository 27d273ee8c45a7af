import Cluster
import KeyModel
import KeyReplication
import Raft
import RecoveryPlanning

/// Collects what `claviger recover` would be told. It cannot reach a node that was given up until that is fenced.
extension SimulatedFederation {
    /// Nil while no node that answers has a directory.
    func collectFacts() -> DisasterFacts? {
        let directory = SimulationPlan.directory
        let informed = trusted.filter { $0.directory.state.cluster != nil }
        guard let state = informed.max(by: { $0.directory.position < $1.directory.position })?.directory.state else {
            return nil
        }
        var facts = DisasterFacts()
        facts.featureLevel = state.cluster?.featureLevel ?? 0
        facts.nodes = nodes.map { DisasterFacts.Node($0.name, standing(of: $0, in: state)) }
        facts.directory = replicas(of: directory)
        facts.placements = state.groups.map { self.facts(about: $0, in: state) }
        facts.orders = disaster.planned.orders
        return facts
    }

    private var answering: [SimulatedNode] {
        nodes.filter { $0.condition == .running && (!$0.isGivenUp || $0.hasStoredFence || isAhead($0)) }
    }

    private func standing(of node: SimulatedNode, in state: DirectoryState) -> DisasterFacts.Node.State {
        if disaster.planned.emptied.contains(node.number) { return .empty }
        guard answering.contains(where: { $0 === node }) else { return .silent }
        if node.isFenced { return .fenced }
        let entry = state.node(replica: node.replica.rawValue)
        return entry?.hasJoined == true && node.directory.state.cluster != nil ? .member : .joining
    }

    private func replicas(of group: GroupID) -> DisasterFacts.Group {
        var facts = DisasterFacts.Group()
        let hosts = answering.filter { $0.published(of: group)?.applied ?? .zero > .zero }
        for node in hosts {
            let last = node.lastPosition(of: group)
            let position = HistoryPosition(
                generation: node.view(of: group)?.placement?.generation ?? 0, term: last.term.rawValue,
                index: last.index.rawValue)
            var condition = DisasterFacts.Replica.Condition.running
            if let status = node.published(of: group), status.isStopped {
                condition = status.isFenced ? .kept : status.hasDiverged ? .diverged : .halted
            }
            facts.replicas.append(DisasterFacts.Replica(at: node.name, condition, position: position))
        }
        let running = hosts.filter { $0.published(of: group)?.isStopped == false }
        let latest = (running.isEmpty ? hosts : running).max { $0.lastPosition(of: group) < $1.lastPosition(of: group) }
        for voter in latest?.core?.status(of: group)?.membership.voters ?? [] {
            let machine = node(SimulatedNode.number(of: voter))
            let name = machine.replica == voter ? machine.name : voter.label
            facts.voters.append(name)
            facts.regions[name] = machine.region
            if running.contains(where: { $0.replica == voter }), isFresh(group, at: machine) {
                facts.working.append(machine.name)
            }
        }
        return facts
    }

    private func facts(about row: DirectoryGroup, in state: DirectoryState) -> DisasterFacts.Placement {
        let group = GroupID(row.id)
        var facts = DisasterFacts.Placement(row.placement.rawValue)
        facts.group = replicas(of: group)
        facts.group.mode = row.regionMode
        if loneRegion(of: group) != nil { facts.group.loneLeader = leader(of: group)?.name }
        facts.holders = row.nodes.compactMap { state.node($0)?.name }
        facts.isAssigned = true
        facts.fullVoterCount = row.nodes.count
        facts.nonVoters = row.nonVoterNodes.compactMap { state.node($0)?.name }
        let view = facts.group.hasMajority ? confirmedRows(of: group) : nil
        let record = view?.placement
        let history = record == nil ? nil : view?.history
        var survivor: (position: HistoryPosition, end: TrailPlace?)?
        if let view, let record, let history {
            facts.rows = DisasterFacts.Rows(view, record, history)
            facts.unrepeatedWrites = unrepeatedWrites(of: group, beside: history).count
            if let restoration = record.restoration, record.hasReplaceableSurvivor, !restoration.hasNewKeys {
                survivor = (restoration.origin.position, restoration.survivorEnd)
            }
        }
        let orders = disaster.planned.orders
        var named = orders.merged + orders.discarded + (facts.rows?.openSources ?? [])
        named += [facts.rows?.successor].compactMap(\.self)
        if case .source(let base) = orders.base { named.append(base) }
        let backups = disaster.planned.backupsAtHand(of: group, at: now).map(\.place)
        facts.sources = BackupPlace.sources(among: backups, beside: history, survivor: survivor, named: named)
        for node in trusted {
            facts.sources += node.remnants.filter { $0.group == group }.map { fact(about: $0, at: node) }
        }
        return facts
    }

    /// A node reviews its remnants when it is asked for them. Without a verdict it tells the last one.
    private func fact(about remnant: SimulatedRemnant, at node: SimulatedNode) -> DisasterFacts.Source {
        if let judge = judge(of: remnant, for: node) { review(remnant, by: judge) }
        let state: DisasterFacts.Source.State =
            switch remnant.review?.standing {
            case nil: .notCompared
            case .settled: .settled
            case .source: .open
            case .undecided: .unknownAndNeeded
            case .partlyMerged: .partlyMerged
            }
        var source = DisasterFacts.Source(remnant.contents.source, state, position: remnant.contents.origin.position)
        source.isUnrelated = remnant.review?.isUnrelated == true
        return source
    }

    /// The rows of the leader, if no replica of its history has applied more.
    func confirmedRows(of group: GroupID) -> KeyView? {
        guard let leader = leader(of: group), isFresh(group, at: leader),
            leader.published(of: group)?.applied == checker.groups[group, on: leader.replica]?.lastApplied.index
        else { return nil }
        return leader.view(of: group)
    }

    func unrepeatedWrites(of group: GroupID, beside history: KnownHistory) -> [LostWrite] {
        disaster.planned.exportsAtHand(of: group, at: now).filter { write in
            write.place.map { history.hasLost($0) && !history.hasRepeated($0) } == true
        }
    }
}

extension DisasterFacts.Rows {
    fileprivate init(_ view: KeyView, _ record: PlacementRecord, _ history: KnownHistory) {
        self.init()
        featureLevel = view.featureLevel
        isEmpty = view.isVacant
        stage = record.stage
        awaitsSources = record.restoration?.awaitsSources == true
        successor = SourceName(record.restoring) ?? record.restoration.flatMap { SourceName($0.successor) }
        openWarnings = history.ledger.openWarnings
        hasLateWarnings = history.ledger.hasLateWarnings
        openSources = history.openSources.map(\.name)
    }
}

extension SimulatedBackup {
    fileprivate var place: BackupPlace {
        var place = BackupPlace(id: name, position: origin.position, trail: trail.marks.isEmpty ? nil : trail)
        place.hasKeys = !keys.isEmpty
        return place
    }
}
