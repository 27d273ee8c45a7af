import Cluster
import KeyModel
import KeyReplication
import Raft

/// The loop of a node around the production merge of keys. Each decision is made from rows that may be out of date by
/// the time that its entry is applied.
extension SimulatedFederation {
    private var random: RandomStream { streams[.merges] }

    /// How often a merge looks again at a key whose rotation is pending, before it leaves that key in the source.
    private static let patienceWithRotation = 2

    /// One merge at one node.
    private struct Run {
        let source: SimulatedBackup
        let job: Disaster.Job
        let node: SimulatedNode
        var rows: ArraySlice<SourceRows.Row>
        var comparison: SourceComparison
        var isComplete = true
        var waits = 0
    }

    /// Nil unless it is at hand.
    func source(_ name: SourceName, of group: GroupID) -> SimulatedBackup? {
        let remnants = trusted.flatMap(\.remnants).filter { $0.group == group }.map(\.contents)
        return (remnants + disaster.planned.backupsAtHand(of: group, at: now)).first { $0.source == name }
    }

    /// Makes sure that the placement has the source on record. A holder cannot read a remnant across a cut link.
    func note(
        _ source: SimulatedBackup, for job: Disaster.Job, at node: SimulatedNode, then next: (() -> Void)? = nil
    ) {
        var command = HistoryCommand.noteBackup(
            source.record, custodians: ["spiffe://simulation/custodian/carl"], time: source.date)
        if let keeper = source.source.node.flatMap(self.node(named:)) {
            guard answers(keeper, node), let remnant = keeper.remnants.first(where: { $0.contents.name == source.name })
            else { return }
            checkMayLearn(of: remnant, [node.replica])
            command = .noteRemnant(source.record, node: UInt16(keeper.number), region: keeper.region)
        }
        guard node.view(of: job.group)?.ledger.source(source.source) == nil else { return next?() ?? () }
        take(command, for: job, at: node, then: next)
    }

    func discard(_ source: SimulatedBackup, for job: Disaster.Job, at node: SimulatedNode) {
        for key in source.keys {
            disaster.planned.materials[job.group, default: MaterialHistory()].discarded
                .formUnion(key.versions.map { MaterialHistory.Version($0, of: key) })
        }
        note(source, for: job, at: node) { [unowned self] in
            take(.discard(source.source, digest: source.record.digest), for: job, at: node) {
                self.events.note(.sourceDiscarded)
            }
        }
    }

    func merge(_ source: SimulatedBackup, for job: Disaster.Job, at node: SimulatedNode) {
        var reader = SourceRows()
        guard let rows = try? reader.take(source.items, isLast: true) else {
            return checker.fail("I96", "\(source.source.phrase) cannot be read")
        }
        // Lost writes come first, so that no key is ever seen without them.
        let writes = source.items.compactMap { if case .write(let write) = $0 { write } else { nil } }
        let run = Run(source: source, job: job, node: node, rows: rows[...], comparison: .init(of: source.source))
        note(source, for: job, at: node) { [unowned self] in
            take(.beginMerge(source.source, digest: source.record.digest), for: job, at: node) { [unowned self] in
                redo(writes[...], in: run) { self.goOn(run) }
            }
        }
    }

    private func redo(_ writes: ArraySlice<LostWrite>, in run: Run, then next: @escaping () -> Void) {
        guard !writes.isEmpty else { return next() }
        take(.redo(Array(writes.prefix(16))), for: run.job, at: run.node) { [unowned self] in
            redo(writes.dropFirst(16), in: run, then: next)
        }
    }

    // MARK: Rows

    private func goOn(_ earlier: Run) {
        var run = earlier
        guard let wrapper = wrapper(at: run.node, run.job.group) else { return }
        while let row = run.rows.first {
            switch row {
            case .key(let saved, let grants):
                let merge = KeyMerge(saved, into: wrapper.view) { key, own, theirs in
                    (try? wrapper.open(own, of: key)) == theirs.wrapped?.inner
                }
                // A node that cannot open the placement's versions fails the merge.
                guard wrapper.opensAllTenantKeys else { return }
                if let body = preparation(for: merge, by: wrapper, in: &run) {
                    return propose(body, in: run) { [run] in self.goOn(run) }
                }
                _ = run.comparison.take(merge, grants: grants, beside: wrapper.view, now: run.node.clock.date(now))
                (run.rows, run.waits) = (run.rows.dropFirst(), 0)
                if merge.obstacle != nil { run.isComplete = false }
                count(merge, beside: wrapper.view)
                if !merge.parts.isEmpty { return write(merge.parts[...], of: merge, in: run) }
            case .resource(let resource, _):
                run.rows.removeFirst()
                guard let kind = wrapper.view.resourceCatalog.kind(resource.id.kind) else { continue }
                run.comparison.take(resource, of: kind, beside: wrapper.view)
                let decision = ResourceMerge(
                    resource, of: kind, now: run.node.clock.date(now), number: { _, _ in nil },
                    isMountNew: { _ in false }, find: wrapper.view.resource)
                if decision == .list { events.note(.rightNotMerged) }
                if case .add(let added) = decision {
                    if kind.number == .revokedName { events.note(.revokedNameMerged) }
                    return take(.resources([.put(added, expectedGeneration: 0)]), in: run) { [run] in self.goOn(run) }
                }
            case .other(let item):
                run.rows.removeFirst()
                if !run.comparison.take(item, beside: wrapper.view).isEmpty { events.note(.rightNotMerged) }
            }
        }
        finish(run, beside: wrapper.view)
    }

    /// What must be written before the key. The activation stands for the holders, which finish every rotation.
    private func preparation(for merge: KeyMerge, by wrapper: SymbolicWrapper, in run: inout Run) -> KeyCommand.Body? {
        let tenant = merge.saved.tenant
        if wrapper.view.tenant(tenant) == nil, let epoch = wrapper.view.epochStatus.current {
            return (try? wrapper.makeTenantKey(.first, of: tenant, under: epoch))
                .map { .putTenantKey(.init(tenant: tenant, number: .first, wrapped: $0)) }
        }
        guard merge.obstacle == .rotationPending, run.waits < Self.patienceWithRotation, random.draw(below: 8) > 0,
            let pending = wrapper.view.key(merge.saved.id)?.key.pendingVersion
        else { return nil }
        run.waits += 1
        return .activateVersion(merge.name, pending.number)
    }

    private func write(_ parts: ArraySlice<Key>, of merge: KeyMerge, in run: Run) {
        guard let part = parts.first else { return goOn(run) }
        guard let wrapper = wrapper(at: run.node, run.job.group),
            let step = try? merge.step(
                of: part,
                wrap: { number, _ throws(KMSError) in
                    guard let material = merge.saved.version(number)?.wrapped?.inner,
                        let current = wrapper.view.tenant(part.tenant)?.current,
                        let wrapped = wrapper.wrap(material, under: current.number, of: part.tenant)
                    else { throw KMSError(.sealed, "the tenant's key does not open") }
                    return wrapped
                })
        else { return }
        take(step, in: run) { self.write(parts.dropFirst(), of: merge, in: run) }
    }

    private func finish(_ run: Run, beside view: KeyView) {
        let source = run.source
        let isCompared = SourceComparison.isNeeded(logStart: source.logStart, trail: view.history.trail)
        let warnings = isCompared ? run.comparison.warnings(beside: view, now: run.node.clock.date(now)) : []
        let facts = source.items.filter { item in
            switch item {
            case .formerHolder, .escrow, .usage, .lifecycle: true
            default: false
            }
        }
        let branches = run.isComplete ? source.image.history.ledger.branches : []
        let end = HistoryCommand.finishMerge(source.source, trail: source.trail, isComplete: run.isComplete)
        take(.facts(facts), in: run) { [unowned self] in
            redo(warnings[...], in: run) { [unowned self] in
                take(.branches(branches), in: run) { [unowned self] in
                    take(end, for: run.job, at: run.node) { [unowned self] in
                        checkMergedRevocations(of: source, in: view)
                        let whole: RareEvent = source.source.isRemnant ? .remnantMerged : .backupMerged
                        events.note(run.isComplete ? whole : .mergeLeftKey)
                    }
                }
            }
        }
    }

    private func take(_ step: MergeStep, in run: Run, then next: @escaping () -> Void) {
        propose(.backup(.merge(step, of: run.source.source)), in: run, then: next)
    }

    private func propose(_ body: KeyCommand.Body, in run: Run, then next: @escaping () -> Void) {
        take(body, for: run.job, at: run.node, then: next)
    }

    private func count(_ merge: KeyMerge, beside view: KeyView) {
        for finding in merge.findings {
            if finding.result == .renumbered { events.note(.versionRenumbered) }
            if finding.result == .renamed { events.note(.keyRenamed) }
        }
        for saved in merge.saved.versions {
            guard let own = merge.numbers[saved.number].flatMap({ view.key(merge.saved.id)?.key.version($0) }) else {
                continue
            }
            if own.state == .destroyed, saved.state != .destroyed { events.note(.destroyedOnlyInPlacement) }
            if own.state != .destroyed, saved.state == .destroyed { events.note(.destroyedOnlyInSource) }
        }
    }

    // MARK: Another base

    /// Takes the next step towards the source's rows. The next plan asks for the step after that.
    func restore(_ source: SimulatedBackup, replaces: Bool, for job: Disaster.Job, at node: SimulatedNode) {
        guard node.condition == .running, let view = node.view(of: job.group), let record = view.placement,
            !disaster.jobs.contains(where: { $0.group == job.group && $0.busyUntil > now })
        else { return }
        let opening = Restoration.Opening(redoes: true)
        let start = try? RestoreStartStep.next(
            from: record, in: view, to: source.origin, opening: opening, replaces: replaces)
        switch start {
        case .load:
            if mayBeginRestore(of: job.group, record, at: node) { begin(job, record, from: source, opening, at: node) }
        case .replace where record.stage == .discarding: take(RestoreStep.discard, for: job, at: node)
        case .replace:
            owe(view.image().keys, in: job.group)
            if record.hasReplaceableSurvivor, !keepRemnant(of: job.group, at: node) { return }
            let replacement = Restoration.Replacement(backup: source.name, position: source.origin.position)
            let isNamed = record.restoration?.successor.isEmpty == false
            take(.abandon(attempt: record.restoration?.attempt ?? 0, replacement: replacement), for: job, at: node) {
                _ in
                self.events.note(isNamed ? .namedBaseReplacedRows : .sourceReplacedSurvivor)
            }
        case .redo: break
        case nil:
            guard replaces else { return }
            note(source, for: job, at: node) { [unowned self] in
                take(.giveWay(to: source.source, digest: source.record.digest), for: job, at: node)
            }
        }
    }
}
