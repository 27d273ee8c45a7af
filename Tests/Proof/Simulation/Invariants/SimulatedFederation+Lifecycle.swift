import Bytes
import KeyModel
import KeyReplication
import Raft

/// What must hold of key material, judged by the newest rows and the epoch keys on all disks.
extension SimulatedFederation {
    /// Checks a node's rows if no other node has shown as new ones.
    func observeKeys(of group: GroupID, at node: SimulatedNode) {
        guard let history = checker.groups[group]?.wraps, let view = node.view(of: group),
            view.position.index > history.checked.index, !checker.groups.isAbandoned(group, on: node.replica)
        else { return }
        history.view = view
        checkKeys(of: group)
        if exchange(&history.resources.areBodiesUnchecked, with: false) { checkStoredBodies(of: group, at: node) }
    }

    /// I32 to I35. Called whenever rows or epoch stores have changed.
    func checkKeys(of group: GroupID) {
        guard let known = checker.groups[group] else { return }
        let (history, view) = (known.wraps, known.wraps.view)
        let first = history.checked.index.rawValue + 1
        while history.checked.index < view.position.index {
            history.checked.index = LogIndex(history.checked.index.rawValue + 1)
            if plan.hasTwoRegions {
                checkMaterial(inEntryAt: history.checked.index, of: known)
                checkWritesUnderWay(before: history.checked.index, of: group, in: known)
            }
            follow(entryAt: history.checked.index, of: known)
            followTransit(entryAt: history.checked.index, of: known)
            partnership?.follow(entryAt: history.checked.index, of: known)
            if plan.faults.contains(.objects) { followObjects(entryAt: history.checked.index, of: known) }
            if plan.faults.contains(.clusterRecords) { followClusterRecords(entryAt: history.checked.index, of: known) }
            if plan.faults.contains(.caches) { followCachedVersions(entryAt: history.checked.index, of: known) }
            if plan.faults.contains(.resources) { followResources(entryAt: history.checked.index, of: known) }
        }
        if plan.faults.contains(.approvals) { checkApprovals(of: known) }
        if plan.hasDisaster { followRestores(of: known) }
        if plan.followsPlans { followMerges(in: first..<history.checked.index.rawValue + 1, of: group, known) }
        guard history.isFollowed else { return }
        // A key in one cloud is mostly on too few disks as well, and only the first violation is reported.
        if plan.hasClouds { checkEpochClouds(in: group, history) }
        if plan.hasNonVoters { checkEpochVotes(in: group, history) }
        checkActivation(in: group, history)
        let holders = view.holders.map { ReplicaID($0.replica) }
        if view.featureLevel >= FeatureLevel.keyLifecycle { history.holders.formUnion(holders) }
        let surviving = nodes.filter { holders.contains($0.replica) || $0.replica == known.start?.founder }
            .filter { !($0.isGivenUp && known.start != nil) }
        let store = epochKeys(for: view, of: group, at: surviving)
        let wrapper = SymbolicWrapper(history: history, view: view, store: store, maker: .none)
        if plan.faults.contains(.resources) { checkResources(of: group, by: wrapper) }
        let all = view.keys(limit: max(1, view.keyCount))
        let keys = all.filter { $0.key.origin == nil }
        if let partnership, group == plan.placements.first?.group {
            partnership.checkCopies(all.map(\.key).filter { $0.origin != nil }, by: wrapper)
            partnership.checkBothSides()
        }
        checker.require(keys.count == history.versions.count, "I32", "group \(group.rawValue) has lost a key")
        checkTransitKeys(among: keys.map(\.key), in: history)
        if plan.faults.contains(.objects) { checkObjects(among: keys.map(\.key), in: history) }
        for entry in keys {
            if entry.key.isExportable { checkExports(of: entry.key, in: history) }
            for place in (history.versions[entry.key.id] ?? []).indices { check(place, of: entry.key, group, wrapper) }
        }
    }

    /// The keys of the rows' epochs on these disks. An abandoned history gives the same numbers to other keys.
    func epochKeys(for view: KeyView, of group: GroupID, at nodes: [SimulatedNode]) -> SimulatedEpochStore {
        nodes.compactMap { $0.epochKeys[group] }.reduce(into: SimulatedEpochStore()) { all, store in
            all.merge(store.filter { view.epoch($0.key)?.keyCheckValue == [UInt8](bigEndian: $0.value) }) { own, _ in
                own
            }
        }
    }

    /// Learns new versions from an entry's outcome, and from when each may be destroyed.
    private func follow(entryAt index: LogIndex, of known: GroupHistory) {
        guard case .key(let outcome) = known.outcomes[index] else { return }
        if plan.faults.contains(.approvals) { followApprovals(entryAt: index, with: outcome, of: known) }
        guard outcome.refusal == nil else { return }
        let request = known.applied[index].flatMap { known.wraps.requests[$0.payload] }
        if exportingPlacement != nil { followExport(entryAt: index, of: known) }
        if case .attestWipe = request?.command { events.note(.wipeAttested) }
        if plan.hasDisaster, let step = known.applied[index].flatMap({ known.wraps.restoreSteps[$0.payload] }) {
            follow(step, at: index, of: known)
        }
        guard let key = outcome.key, key.origin == nil, known.wraps.isFollowed else { return }
        var versions = known.wraps.versions[key.id] ?? []
        defer { known.wraps.versions[key.id] = versions }
        if key.versions.count > versions.count { known.wraps.hasNewVersions = true }
        if key.isImported, !key.isFromVault, key.versions.count > max(1, versions.count) {
            events.note(.versionImported)
        }
        if case .cancelAndDisable = request?.command { followDisablingCancellation(of: key, &versions) }
        versions += key.versions.dropFirst(versions.count).map(WrapHistory.Version.init)
        guard let request, case .changeState(_, let number, let change) = request.command else { return }
        for (place, version) in zip(versions.indices, key.versions) where version.number == number ?? version.number {
            switch change {
            case .scheduleDestruction(let wait, _) where versions[place].destructibleFrom == nil:
                let fastest = machines.map(\.clock.rate).max() ?? 1000
                versions[place].destructibleFrom =
                    request.at + UInt64(wait) * SimulatedClock.millisecond * 1000 / fastest
            case .cancelDestruction where version.state != .destroyed:
                versions[place].destructibleFrom = nil
                events.note(.destructionCancelled)
            case .destroy where versions[place].destructibleFrom != nil: versions[place].destructibleFrom = 0
            default: break
            }
        }
    }

    /// I49: the command cancels every destruction, leaves no use of the key, and never disables a key in use.
    private func followDisablingCancellation(of key: Key, _ versions: inout [WrapHistory.Version]) {
        events.note(.cancelledAndDisabled)
        for (place, version) in zip(versions.indices, key.versions) where version.state != .destroyed {
            let isUsable =
                key.permits(.protect, version: version.number) || key.permits(.process, version: version.number)
            checker.require(!key.isEnabled && !isUsable, "I49", "a cancellation has left \(key.name) usable")
            checker.require(!version.state.isEnding, "I49", "\(key.name) still waits for its destruction")
            checker.require(versions[place].destructibleFrom != nil, "I49", "\(key.name) was in use, and is disabled")
            versions[place].destructibleFrom = nil
        }
    }

    /// I32: an epoch wraps only after a majority has stored its key.
    private func checkActivation(in group: GroupID, _ history: WrapHistory) {
        guard let replicas = history.view.placement?.placement.replicas,
            let epoch = history.view.epochStatus.current.flatMap(history.view.epoch)
        else { return }
        defer { (history.checked.epoch, history.checked.replicas) = (epoch.number, replicas) }
        guard epoch.number > history.checked.epoch else { return }
        events.note(.epochTurnedOver)
        let copies = history.copies[epoch.keyCheckValue.bigEndian(at: 0)]?.count ?? 0
        checker.require(
            copies > min(replicas, history.checked.replicas) / 2, "I32",
            "group \(group.rawValue): epoch \(epoch.number) wraps, and \(copies) of \(replicas) disks have its key")
    }

    private func check(_ place: Int, of key: Key, _ group: GroupID, _ wrapper: SymbolicWrapper) {
        let history = wrapper.history
        var name: String { "version \(place + 1) of \(key.name)" }
        guard var known = history.versions[key.id]?[place], place < key.versions.count else {
            return checker.fail("I32", "\(name) is missing")
        }
        let version = key.versions[place]
        checker.require(version.cause == known.cause, "I50", "\(name) has changed its mark of rotation")
        checker.require(version.createdInVaultAt == known.createdInVaultAt, "I52", "\(name) has changed its date")
        guard known.isDestroyed || version.state == .destroyed else {
            return checker.require((try? wrapper.open(version, of: key)) == known.key, "I32", "no holder opens \(name)")
        }
        defer { history.versions[key.id]?[place] = known }
        checker.require(version.state == .destroyed && version.wrapped == nil, "I33", "\(name) is back")
        if !known.isDestroyed {
            known.isDestroyed = true
            events.note(known.destructibleFrom == 0 ? .destroyedOnRequest : .destroyedAtDeadline)
            checker.require(now >= known.destructibleFrom ?? .max, "I34", "\(name) was destroyed before its deadline")
        }
        known.isReceiptReopened =
            !history.view.ledger.sources.isEmpty && history.view.receipt(for: version)?.goneFromBackups == nil
        if !known.isReceiptComplete {
            if plan.hasNonVoters { checkReceipt(of: version, named: name, key: known.key, in: group, history) }
            guard history.view.receipt(for: version)?.goneFromStores != nil else {
                return noteLaterHolders(thatOpen: known.key, in: group, history)
            }
            known.isReceiptComplete = true
            events.note(.receiptCompleted)
        }
        for replica in history.holders.sorted() {
            let store = epochKeys(of: replica, in: group, history)
            checker.require(
                store?.values.contains { history.leads(from: $0, to: known.key) } != true, "I35",
                "the receipt of \(name) is complete, and an epoch key of \(replica.label) leads to it")
        }
        for node in nodes {
            let spared = node.formerReplicas.contains(where: history.holders.contains) ? node.epochKeys[group] : nil
            checker.require(
                spared?.values.contains { history.leads(from: $0, to: known.key) } != true, "I35",
                "the receipt of \(name) is complete, and an epoch key that \(node.name) has kept leads to it")
            // A disk that turns up late reopens a receipt, which I98 checks.
            let kept = node.remnants.filter { $0.group == group && !$0.isSalvaged }.flatMap(\.epochKeys.values)
            checker.require(
                !kept.contains { history.leads(from: $0, to: known.key) }, "I35",
                "the receipt of \(name) is complete, and a remnant of \(node.name) leads to it")
        }
    }

    /// What the replica's disk has, wherever that disk is now; nil if it is destroyed.
    func epochKeys(of replica: ReplicaID, in group: GroupID, _ history: WrapHistory) -> SimulatedEpochStore? {
        let present = node(SimulatedNode.number(of: replica))
        return history.lostDisks[replica] ?? (present.replica == replica ? present.epochKeys[group] : nil)
    }

    /// I36: what is left of turnovers and destructions, or nil.
    func pendingTurnover(of group: GroupID) -> String? {
        guard let history = checker.groups[group]?.wraps else { return nil }
        let (view, epochs) = (history.view, history.view.openEpochs)
        guard epochs.count == 1, epochs[0].number > view.lifecycle.outgoingEpoch else {
            return "the turnover is not complete: epochs \(epochs.map { "\($0.number) \($0.state)" })"
        }
        for holder in view.holders {
            let store = node(SimulatedNode.number(of: ReplicaID(holder.replica))).epochKeys[group] ?? [:]
            if Array(store.keys) != [epochs[0].number] { return "\(holder.node) has epoch keys \(store.keys.sorted())" }
        }
        if let key = view.keysWithDeadline.first(where: { $0.origin == nil && !isHeldByClusters($0, in: history) }) {
            return "\(key.name) waits for its destruction"
        }
        if let former = view.lifecycle.formerHolders.first(where: { $0.wipe.confirmedAt == nil }) {
            return "the wipe of \(former.wipe.node), which has left, is not confirmed"
        }
        let isOpen = history.versions.values.joined().contains { $0.isDestroyed && !$0.isReceiptComplete }
        return isOpen ? "a receipt is not complete" : pendingResourceWork(in: history)
    }
}
