import KeyModel

/// A placement first gets a working group, then its base, then the lost writes, and then the keys of its sources.
extension DisasterPlan {
    private typealias Placement = DisasterFacts.Placement
    private typealias Source = DisasterFacts.Source

    mutating func plan(_ placement: DisasterFacts.Placement, _ facts: DisasterFacts, isReady: Bool) {
        let name = placement.name
        if let node = placement.forgottenAt {
            let isPossible = facts.node(node)?.takesPart == true
            let isPlanned = add(.adopt(name, at: node), isReady: isReady && isPossible, facts)
            guard !isPlanned, placement.isAssigned else { return }
        }
        guard placement.isAssigned else { return add(.topology(name)) }
        if placement.group.hasRivalLeaders { return add(.network(name)) }
        guard placement.group.hasMajority else { return planGroup(of: placement, facts, isReady: isReady) }
        guard let rows = placement.rows else { return }
        guard keepsRows(of: placement, rows, facts, isReady: isReady) else { return }
        guard facts.exportsOfStrangers.isEmpty else { return add(.exportsOfStrangers(facts.exportsOfStrangers)) }
        let keepsWarnings = rows.featureLevel >= FeatureLevel.markedHistories
        if rows.stage == .redoing {
            add(.redo(name), isReady: isReady, facts)
        } else if placement.unrepeatedWrites > 0 || keepsWarnings && !facts.directoryWrites(lackedBy: name).isEmpty {
            add(.repeatWrites(name), isReady: isReady, facts)
        }
        for remnant in facts.directoryRemnants where keepsWarnings && remnant.unanswered.contains(name) {
            add(.directoryComparison(at: remnant.node, with: name), facts)
        }
        let isRedone = rows.stage != .redoing && !entries.contains { $0.step.placement == name }
        planSources(of: placement, rows, facts, isReady: isReady && isRedone)
        if rows.awaitsSources {
            let isBusy = entries.contains { $0.step.placement == name } || waits.contains { $0.placement == name }
            add(.conclude(name), isReady: isReady && !isBusy, facts)
        } else if rows.stage == .held || rows.stage == nil && rows.openWarnings > 0 {
            add(.open(name, warnings: rows.openWarnings))
        }
    }

    // MARK: The group

    private mutating func planGroup(of placement: Placement, _ facts: DisasterFacts, isReady: Bool) {
        let name = placement.name
        let group = placement.group
        if facts.canElect(group) { return add(.election(name), facts) }
        let survivors = facts.survivors(of: group).map(\.node)
        let founders = placement.holders + placement.nonVoters
        let canFound = !placement.holders.isEmpty && founders.allSatisfy { facts.node($0)?.takesPart == true }
        let returning = entries.map(\.step).filter { $0.kind == PlanStep.rejoinWithStores(node: "").kind }
        if let best = facts.replicas(of: group, at: survivors + returning.compactMap(\.node)).first {
            let lost = Set(facts.lostVoters(of: group) + placement.holders + placement.nonVoters)
                .filter { facts.node($0)?.state == .silent }
            add(.recover(name, at: best.node, givingUp: lost.sorted()), isReady: isReady, facts)
        } else if let base = base(among: placement.sources.filter { $0.state != .broken }, facts) {
            restore(placement, from: base, replaces: false, facts, isReady: isReady && canFound)
        } else if facts.orders.base == .serving {
            add(.startEmpty(name), isReady: isReady && canFound, facts)
        } else if facts.directory.hasMajority || !entries.isEmpty {
            add(.backups(name))
        }
    }

    // MARK: The base

    /// The source that the operator has named, or else the one that is furthest. A rank may choose here, because
    /// whatever the base does not contain is merged afterwards.
    private func base(among sources: [Source], _ facts: DisasterFacts) -> SourceName? {
        if case .source(let named) = facts.orders.base { return named }
        let kept = sources.filter { !facts.orders.discarded.contains($0.name) }
        return kept.max { ($0.position, $0.name) < ($1.position, $1.name) }?.name
    }

    /// Plans a restore if a source is to take the place of the rows, and returns whether they stay.
    private mutating func keepsRows(
        of placement: Placement, _ rows: DisasterFacts.Rows, _ facts: DisasterFacts, isReady: Bool
    ) -> Bool {
        let name = placement.name
        let unsettled = placement.sources.filter { source in
            ![.settled, .broken].contains(source.state) && !facts.orders.discarded.contains(source.name)
        }
        let isLoading = rows.stage == .loading || rows.stage == .discarding
        var next: SourceName?
        switch facts.orders.base {
        case .source(let named):
            if isLoading || placement.sources.first(where: { $0.name == named })?.state != .settled { next = named }
        case .serving where !isLoading:
            if placement.awaitsRestore { add(.forgoRestore(name), isReady: isReady, facts) }
        case .serving, nil:
            let isVacant = isLoading || rows.isEmpty && rows.stage == nil
            let candidates = unsettled.filter { isVacant ? $0.hasKeys || $0.state == .open : $0.isAheadOfSurvivor }
            next = rows.successor ?? base(among: candidates, facts)
        }
        if let next {
            let replaces = isLoading ? next != rows.successor : !rows.isEmpty || rows.stage != nil
            restore(placement, from: next, replaces: replaces, facts, isReady: isReady)
            return false
        }
        let strangers = unsettled.filter { facts.awaitsChoice(of: $0) }.map(\.name)
        if !strangers.isEmpty {
            add(.base(name, among: strangers))
        } else if isLoading {
            add(.backups(name))
        } else if placement.awaitsRestore, facts.orders.base == nil {
            // The directory learns what it awaits from the first restore, which may come after this one's merge.
            if unsettled.isEmpty, placement.sources.contains(where: { $0.isUnrelated && $0.state == .settled }) {
                add(.forgoRestore(name), isReady: isReady, facts)
            } else {
                add(.backups(name))
            }
        }
        return !isLoading
    }

    private mutating func restore(
        _ placement: Placement, from name: SourceName, replaces: Bool, _ facts: DisasterFacts, isReady: Bool
    ) {
        guard let source = placement.sources.first(where: { $0.name == name }) else {
            let isAwaited = placement.rows?.successor == name || placement.rows?.openSources.contains(name) == true
            return add(isAwaited ? .source(placement.name, name) : .namedSource(placement.name, name))
        }
        // A recovery never raises the feature level, because that ends every way back to the older release.
        guard max(source.featureLevel, FeatureLevel.safeRestores) <= facts.featureLevel else {
            return add(.upgrade(placement.name, absent: facts.nodes(.silent)))
        }
        // A working group takes a restore only with all its voters, who get their votes together.
        let isShort = placement.group.hasMajority && placement.group.voters.count < placement.fullVoterCount
        let step = PlanStep.restore(placement.name, from: name, replaces: replaces)
        guard add(step, isReady: isReady && !isShort, facts), isReady, isShort else { return }
        if facts.nodes(.silent).isEmpty { add(.voters(of: placement.name), facts) }
    }

    // MARK: Sources

    private mutating func planSources(
        of placement: Placement, _ rows: DisasterFacts.Rows, _ facts: DisasterFacts, isReady: Bool
    ) {
        let name = placement.name
        let hasMarks = rows.featureLevel >= FeatureLevel.markedHistories
        let term = placement.group.replicas.filter { $0.condition == .running }.map(\.position.term).max() ?? 0
        for replica in facts.survivors(of: placement.group) where replica.condition == .kept {
            guard !placement.sources.contains(where: { $0.name.node == replica.node && $0.state == .broken }) else {
                continue
            }
            if hasMarks || replica.position.term <= term {
                add(.remnant(of: name, at: replica.node), facts)
            } else {
                add(.laterHistory(name, node: replica.node))
            }
        }
        // A remnant needs no shares, and may contain a backup or another remnant. So one source is merged at a time.
        let sources = placement.sources.sorted {
            ($0.name.isRemnant ? 1 : 0, $0.position, $0.name) > ($1.name.isRemnant ? 1 : 0, $1.position, $1.name)
        }
        for source in sources where source.state == .notCompared { add(.comparison(of: name, source.name), facts) }
        var isNext = isReady && !waits.contains { $0.placement == name }
        for source in sources {
            guard let step = step(about: source, of: name, facts) else { continue }
            guard hasMarks else {
                add(.upgrade(name, absent: facts.nodes(.silent)))
                continue
            }
            if !source.name.isRemnant, source.state == .open, !rows.openSources.contains(source.name) {
                add(.noteBackup(name, source.name), isReady: isReady, facts)
            }
            if add(step, isReady: isNext, facts) { isNext = false }
        }
        let named = facts.orders.merged + rows.openSources
        for absent in named where !sources.contains(where: { $0.name == absent }) {
            if facts.orders.discarded.contains(absent) {
                add(.discard(name, absent), isReady: isReady, facts)
            } else {
                add(rows.openSources.contains(absent) ? .source(name, absent) : .namedSource(name, absent))
            }
        }
    }

    /// Nil if the source needs nothing, or a person.
    private mutating func step(about source: Source, of name: String, _ facts: DisasterFacts) -> PlanStep? {
        guard source.state != .settled, source.state != .notCompared else { return nil }
        if facts.orders.discarded.contains(source.name) { return .discard(name, source.name) }
        if source.state != .broken, facts.orders.merged.contains(source.name) { return .merge(name, source.name) }
        switch source.state {
        case .open: return facts.awaitsChoice(of: source) ? nil : .merge(name, source.name)
        case .unknownAndNeeded: add(.naming(name, source.name))
        case .partlyMerged: add(.leftover(name, source.name))
        case .broken: add(.brokenRemnant(name, node: source.name.node ?? ""))
        case .unknown, .settled, .notCompared: break
        }
        return nil
    }
}

extension DisasterFacts {
    /// Whether only the operator can tell if the source or the placement is the real one.
    fileprivate func awaitsChoice(of source: Source) -> Bool {
        source.isUnrelated && source.state == .open && orders.base == nil && !orders.merged.contains(source.name)
    }
}
