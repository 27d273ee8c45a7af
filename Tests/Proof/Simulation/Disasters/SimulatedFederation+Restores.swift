import Bytes
import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage

/// Backups, and operators who take a placement through the production `RestoreStep`s by the rows of any holder.
extension SimulatedFederation {
    private var random: RandomStream { streams[.restores] }

    private static let keptBackups = 4
    /// Few items in an entry, so that faults and rivals come between them.
    private static let itemsInEntry = 6

    // MARK: Backups

    func makeBackups() {
        guard pendingDisaster != nil || phase == .trouble else { return }
        schedule(at: now + random.milliseconds(300..<1500)) { self.makeBackups() }
        sampleTrails()
        if plan.followsPlans { makeBackupsOnLostSide() }
        for placement in plan.placements {
            let group = placement.group
            guard let leader = leader(of: group), checker.groups[group]?.mayLoseItsRows == false,
                !disaster.areBackupsStopped || disaster.backups[group] == nil,
                let backup = makeBackup(of: group, at: leader)
            else { continue }
            disaster.backups[group] = (disaster.backups[group] ?? []).suffix(Self.keptBackups - 1) + [backup]
            if plan.followsPlans { store(backup, of: group, from: leader) }
        }
    }

    /// Nil where a node would refuse.
    func makeBackup(of group: GroupID, at node: SimulatedNode) -> SimulatedBackup? {
        // A plan merges a backup without marks only if an operator names it.
        let level = plan.followsPlans ? FeatureLevel.markedHistories : FeatureLevel.safeRestores
        guard let wrapper = wrapper(at: node, group), wrapper.opensAllTenantKeys, wrapper.view.featureLevel >= level,
            !wrapper.view.tenants.isEmpty, wrapper.view.placement?.restoration == nil
        else { return nil }
        do {
            var backup = try SimulatedBackup(of: wrapper.view, group: group, in: node.disk.store)
            let clock = try node.disk.store.table(of: group).value(for: [RowKey.Kind.clock.rawValue])
            backup.date = max(node.clock.date(now), try clock.map(Counter.init(bytes:))?.value ?? 0)
            disaster.ancestries[group, default: [:]][backup.name] = ancestry(of: group, at: node)
            return backup
        } catch {
            checker.fail("I44", "\(node.name) cannot make a backup: \(error)")
            return nil
        }
    }

    private func anyBackup(of group: GroupID) -> SimulatedBackup? {
        disaster.backups[group].map { $0[random.draw(below: $0.count)] }
    }

    // MARK: Stages

    func advanceRestore(_ job: Disaster.Job, at node: SimulatedNode) {
        guard let known = checker.groups[job.group], known.mayLoseItsRows,
            !checker.groups.isAbandoned(job.group, on: node.replica), let record = node.view(of: job.group)?.placement
        else { return }
        guard let restoration = record.restoration else {
            if known.awaitsBackup { begin(job, record, at: node) }
            return
        }
        let attempt = restoration.attempt
        let mayInterfere = disaster.interferences[job.group] ?? 0 > 0 && random.draw(below: 3) == 0
        if mayInterfere, restoration.stage != .discarding {
            disaster.interferences[job.group]? -= 1
            let takesOver = restoration.stage == .loading && random.draw(below: 2) == 0
            return takesOver ? begin(job, record, at: node) : abandon(job, restoration, of: record, at: node)
        }
        switch restoration.stage {
        case .loading:
            let isRunning = disaster.jobs.contains { $0.group == job.group && $0.busyUntil > now }
            if !isRunning { begin(job, record, at: node) }
        case .redoing: redo(job, attempt: attempt, at: node)
        case .held: if random.draw(below: 3) == 0 { take(.open(attempt: attempt), for: job, at: node) }
        case .discarding: take(.discard, for: job, at: node)
        }
    }

    func drawOpening() -> Restoration.Opening {
        Restoration.Opening(redoes: random.draw(below: 3) == 0, holds: random.draw(below: 2) == 0)
    }

    private func payload(_ step: RestoreStep, for job: Disaster.Job, at node: SimulatedNode) -> [UInt8] {
        var header = header(for: job, at: node)
        header.auditRecord = auditRecord(at: node, job.group)
        let payload = KeyCommandCodec.encode(KeyCommand(.backup(.restoration(step)), header: header))
        checker.groups[job.group]?.wraps.restoreSteps[payload] = step
        return payload
    }

    /// Proposes a step. `next` is called a while after it was accepted, with the index of its entry.
    func take(
        _ step: RestoreStep, for job: Disaster.Job, at node: SimulatedNode, then next: ((LogIndex) -> Void)? = nil
    ) {
        record(.management, node, about: job.group, "restore: \(caseName(of: step))")
        propose(payload(step, for: job, at: node), to: job.group, for: job, at: node) { [unowned self] applied in
            guard (applied.outcome as? CommandOutcome)?.refusal == nil else {
                if case .abandon = step { events.note(.abandonRefused) }
                return
            }
            if let next { proceed(job, at: node) { next(applied.position.index) } }
        }
    }

    // MARK: Loading

    private func begin(_ job: Disaster.Job, _ record: PlacementRecord, at node: SimulatedNode) {
        let named = disaster.backups[job.group]?.first { $0.name == record.restoring }
        guard let view = node.view(of: job.group), mayBeginRestore(of: job.group, record, at: node),
            let backup = named ?? anyBackup(of: job.group)
        else { return }
        let opening = drawOpening()
        let start = try? RestoreStartStep.next(
            from: record, in: view, to: backup.origin, opening: opening, replaces: false)
        if start == .load { begin(job, record, from: backup, opening, at: node) }
    }

    func mayBeginRestore(of group: GroupID, _ record: PlacementRecord, at node: SimulatedNode) -> Bool {
        guard let view = node.view(of: group), view.featureLevel >= FeatureLevel.safeRestores,
            let row = node.directory.state.group(group.rawValue)
        else { return false }
        // The founder closes the placement at once, and loads when the group is ready.
        let isFounding = record.restoration == nil && row.founder?.replica == node.replica.rawValue
        return isFounding || view.epochStatus.current != nil && row.isSettled
    }

    func begin(
        _ job: Disaster.Job, _ record: PlacementRecord, from backup: SimulatedBackup, _ opening: Restoration.Opening,
        at node: SimulatedNode
    ) {
        let step = RestoreStep.begin(backup.origin, generation: 0, after: record.restoration?.attempt ?? 0, opening)
        take(step, for: job, at: node) { [unowned self] index in
            load(backup.items[...], of: backup, attempt: index.rawValue, opening, for: job, at: node)
        }
    }

    private func load(
        _ items: ArraySlice<BackupItem>, of backup: SimulatedBackup, attempt: UInt64,
        _ opening: Restoration.Opening, for job: Disaster.Job, at node: SimulatedNode
    ) {
        guard let wrapper = wrapper(at: node, job.group) else { return }
        guard !items.isEmpty else {
            checkLoaded(backup, attempt: attempt, in: wrapper.view)
            return finish(attempt: attempt, opening, of: wrapper.view, for: job, at: node)
        }
        guard let epoch = wrapper.view.epochStatus.current, let epochKey = wrapper.store[epoch] else { return }
        wrapper.history.restoredUnder[epochKey] = checker.groups[job.group]?.number
        // Two full parts do not fit into one entry.
        let firstPart = items.prefix(Self.itemsInEntry).firstIndex {
            if case .resourcePart = $0 { true } else { false }
        }
        let count = firstPart.map { $0 - items.startIndex + 1 } ?? Self.itemsInEntry
        let entry = items.prefix(count).map { item in
            guard case .tenant(var tenant) = item else { return item }
            for place in tenant.keys.indices {
                let inner = tenant.keys[place].wrapped.inner
                tenant.keys[place].wrapped = wrapper.history.wrap(inner, under: epochKey, .epoch(epoch))
            }
            return .tenant(tenant)
        }
        perhapsOvertake(epoch, for: job, at: node) { [unowned self] in
            take(.load(entry, attempt: attempt), for: job, at: node) { [unowned self] _ in
                load(items.dropFirst(count), of: backup, attempt: attempt, opening, for: job, at: node)
            }
        }
    }

    /// Names the disks that became holders after the backup, and ends the loading.
    private func finish(
        attempt: UInt64, _ opening: Restoration.Opening, of view: KeyView, for job: Disaster.Job, at node: SimulatedNode
    ) {
        let state = node.directory.state
        guard let group = state.group(job.group.rawValue) else { return }
        let disks = state.disksAfterBackup(of: group, holders: view.holders, lifecycle: view.lifecycle)
        guard !disks.isEmpty else { return take(.finish(opening, attempt: attempt), for: job, at: node) }
        events.note(.laterHolderNamed)
        disaster.laterHolders[job.group] = disks.map { ReplicaID($0.replica) }
        let items = disks.map { BackupItem.formerHolder(FormerHolder($0, oldestEpoch: EpochNumber(0))) }
        take(.load(items, attempt: attempt), for: job, at: node) { [unowned self] _ in
            take(.finish(opening, attempt: attempt), for: job, at: node)
        }
    }

    /// I38: an attempt that nobody took over has loaded exactly the keys of its backup.
    private func checkLoaded(_ backup: SimulatedBackup, attempt: UInt64, in view: KeyView) {
        guard let restoration = view.placement?.restoration, restoration.attempt == attempt,
            restoration.stage == .loading
        else { return }
        let savedKeys = backup.image.keys.filter { $0.origin == nil }
        let isEqual = view.image().keys.elementsEqual(savedKeys) { loaded, saved in
            KeyFacts(loaded) == KeyFacts(saved) && loaded.versions.map(\.wrapped) == saved.versions.map(\.wrapped)
                && loaded.versions.map(\.cause) == saved.versions.map(\.cause)
                && loaded.versions.map(\.createdInVaultAt) == saved.versions.map(\.createdInVaultAt)
                && loaded.name == saved.name && loaded.transit == saved.transit && loaded.object == saved.object
                && loaded.specification == saved.specification && loaded.caching == saved.caching
        }
        checker.require(isEqual, "I38", "the restore of \(backup.name) has loaded other keys than the backup has")
        let saved = backup.image.resources.filter { $0.id.has(.backedUp) }
        checker.require(
            view.image().resources.map(\.asSaved) == saved.map(\.asSaved), "I38",
            "the restore of \(backup.name) has loaded other resources")
        if !saved.isEmpty { events.note(.resourcesRestored) }
        if backup.image.keys.contains(where: \.isPresentObject) { events.note(.objectRestored) }
        if !view.credentialPairs.isEmpty { events.note(.credentialRestored) }
        checker.require(
            view.grantsByKey == backup.image.grants, "I38", "the restore of \(backup.name) has loaded other grants")
        checkProtection(restoredFrom: backup.image, in: view)
    }

    // MARK: Redoing and abandoning

    /// Disables some keys, takes versions of the operators' keys for destroyed, deletes a resource, revokes a
    /// credential, unbinds a KMIP caller, and removes a partner.
    private func redo(_ job: Disaster.Job, attempt: UInt64, at node: SimulatedNode) {
        guard let view = node.view(of: job.group) else { return }
        let keys = view.image().keys.filter { _ in random.draw(below: 2) == 0 }
        let others = view.image().resources.filter {
            $0.id.accessKeyName == nil && !$0.id.isOfSecret && !$0.id.isOfBinding && !$0.id.isOfPartner
                && partnership == nil
        }
        let doomed = others.isEmpty ? [] : [others[random.draw(below: others.count)]]
        let groups = [doomed, view.credentialPairs.first ?? [], view.rowsOfFirstBinding, view.rowsOfFirstRival]
        let deletions = groups.joined().map {
            RepeatedChange.deleteResource($0.id, generation: $0.generation)
        }
        let changesOfKeys = keys.map { key in
            key.name.key.hasPrefix("d") || key.object != nil
                ? RepeatedChange.changeVersion(key.id, .first, .destroyed, at: 1) : .disableKey(key.id)
        }
        var changes = changesOfKeys + deletions + secretDestructions(toRedoIn: view) + scheduleStops(toRedoIn: view)
        changes += cacheChanges(toRedoIn: view)
        take(.redo(changes, attempt: attempt), for: job, at: node) { [unowned self, changes] _ in
            let restoration = view.placement?.restoration
            if restoration?.attempt == attempt, restoration?.stage == .redoing {
                for case .disableKey(let id) in changes {
                    checker.require(view.key(id)?.key.isEnabled == false, "I38", "a redo has left a key enabled")
                }
                checkRedoneSecrets(changes, in: view)
                checkRedoneCaching(changes, in: view)
                for case .deleteResource(let id, _) in changes {
                    events.note(id.accessKeyName == nil ? .resourceDeletionRedone : .revocationRedone)
                    checker.require(view.resource(id) == nil, "I38", "a redo has left a deleted resource")
                }
            }
            take(.finishRedo(attempt: attempt), for: job, at: node)
        }
    }

    /// I38: the rows of a recovery go only for a backup that is not behind them.
    private func abandon(
        _ job: Disaster.Job, _ restoration: Restoration, of record: PlacementRecord, at node: SimulatedNode
    ) {
        let backup = random.draw(below: 3) == 0 ? nil : disaster.backups[job.group]?.last
        if let backup, let view = node.view(of: job.group) {
            let start = try? RestoreStartStep.next(
                from: record, in: view, to: backup.origin, opening: drawOpening(), replaces: true)
            guard start == .replace else { return }
        }
        let replacement = backup.map { Restoration.Replacement(backup: $0.name, position: $0.origin.position) }
        let isBehind = replacement.map { $0.position < restoration.origin.position } ?? true
        let replacesSurvivor = backup != nil && node.view(of: job.group)?.placement?.hasReplaceableSurvivor == true
        if replacesSurvivor, !keepRemnant(of: job.group, at: node) { return }
        take(.abandon(attempt: restoration.attempt, replacement: replacement), for: job, at: node) { [checker] _ in
            checker.require(
                !(restoration.origin.isRecovery && isBehind), "I38", "a recovery was given up for an older state")
        }
    }

    // MARK: Single keys

    /// Restores one of the keys whose versions operators destroy, into the running placement.
    func restoreKeysNowAndThen() {
        guard phase == .trouble, let group = plan.placements.first?.group else { return }
        schedule(at: now + random.milliseconds(100..<900)) { self.restoreKeysNowAndThen() }
        var prefix = random.draw(below: 3) == 0 ? Self.transitName : "d"
        if plan.faults.contains(.objects), random.draw(below: 2) == 0 { prefix = Self.objectPrefix }
        guard checker.groups[group]?.mayLoseItsRows == false, let node = leader(of: group),
            let backup = anyBackup(of: group),
            let key = backup.image.keys.last(where: { $0.tenant.rawValue == "beta" && $0.name.key.hasPrefix(prefix) })
        else { return }
        let job = Disaster.Job(group: group, principal: "spiffe://simulation/operator/cleo")
        let partial = PartialRestore(backup: backup.name, tenant: key.tenant, key: key.name)
        take(.beginPartial(partial), for: job, at: node) { [unowned self] _ in
            guard let wrapper = wrapper(at: node, group) else { return }
            var part = key
            for place in part.versions.indices {
                guard let inner = part.versions[place].wrapped?.inner else { continue }
                guard let wrapped = wrapper.restoredWrap(of: inner, for: key.tenant) else { return }
                part.versions[place].wrapped = wrapped
            }
            take(.add(part, grants: [], backup: backup.name), for: job, at: node) { _ in
                self.take(.finishPartial(backup: backup.name), for: job, at: node)
            }
        }
    }
}

extension Resource {
    /// The resource without what a restore changes in it.
    fileprivate var asSaved: Resource {
        guard let subscription = Subscription(stored: self) else { return withoutReceiptEpoch }
        var kept = Subscription(
            name: subscription.name, partner: subscription.partner, cluster: subscription.cluster,
            source: subscription.source, createdAt: subscription.createdAt, serial: 0)
        kept.key = subscription.key
        kept.isDisabledHere = subscription.isDisabledHere
        return Resource(id, body: kept.body)
    }
}
