import Cluster
import KeyModel
import KeyReplication
import Raft

/// What must hold of plans and merges.
extension SimulatedFederation {
    func owe(_ keys: [Key], in group: GroupID) {
        guard plan.followsPlans else { return }
        disaster.planned.materials[group, default: MaterialHistory()].owe(keys)
    }

    /// What a replica has applied may have been acknowledged.
    func oweKeys(at node: SimulatedNode) {
        for holder in node.holders { owe(holder.view.image().keys, in: holder.group) }
    }

    /// I96: once a plan is empty, every version of a disk or a backup that it has seen decrypts, unless that version
    /// was destroyed or discarded. Every key whose disabling is in an export is disabled.
    func checkNothingIsOwed(in group: GroupID) {
        guard let view = confirmedRows(of: group), let wraps = checker.groups[group]?.wraps else { return }
        for backup in disaster.planned.backupsAtHand(of: group, at: now) { owe(backup.keys, in: group) }
        guard let materials = disaster.planned.materials[group] else { return }
        let wrapper = SymbolicWrapper(
            history: wraps, view: view, store: epochKeys(for: view, of: group, at: trusted), maker: .none)
        // Only the holders that are down may have an epoch key.
        guard wrapper.opensAllTenantKeys else { return }
        for (material, owed) in materials.owed.sorted(by: { $0.key < $1.key }) where !materials.discarded.contains(owed)
        {
            let key = view.key(owed.key)?.key
            let tried = [key?.version(owed.madeAs)].compactMap(\.self) + (key?.versions(madeAs: owed.madeAs) ?? [])
            let isAnswered = tried.contains { version in
                guard let key, version.state != .destroyed else { return version.createdAt == owed.createdAt }
                return (try? wrapper.open(version, of: key)) == material
            }
            checker.require(
                isAnswered, "I96",
                "group \(group.rawValue): the plan is empty, and nothing decrypts what version \(owed.madeAs) of "
                    + "\(key?.name.description ?? "key \(owed.key)") from \(owed.createdAt) has encrypted")
        }
        guard now >= disaster.planned.exportsFoundAt else { return }
        checkExportedRevocations(materials.revokedNames, in: view)
        for key in materials.disabled.sorted().compactMap({ view.key($0)?.key }) {
            checker.require(!key.isEnabled, "I96", "the plan is empty, and the disabling of \(key.name) is lost")
        }
    }

    /// Takes in the entries that the placement has just applied.
    func followMerges(in entries: Range<UInt64>, of group: GroupID, _ known: GroupHistory) {
        guard !entries.isEmpty else { return }
        let view = known.wraps.view
        let accepted = entries.map { LogIndex($0) }.compactMap { index -> (index: LogIndex, command: KeyCommand)? in
            guard case .key(let outcome) = known.outcomes[index], outcome.refusal == nil else { return nil }
            return known.applied[index].flatMap { try? KeyCommandCodec.decode($0.payload) }.map { (index, $0) }
        }
        for (index, command) in accepted where known.awaitsBackup {
            // An interrupted restore can leave its group founded and open. Operators may keep that as the base.
            guard case .backup(.history(.beginMerge)) = command.body else { continue }
            events.note(.foundedRowsKept)
            known.loads.append((index, isComplete: true))
        }
        let writes = accepted.filter(\.command.body.isWrite)
        let ofOperators = writes.filter { write in
            disaster.jobs.contains { $0.principal == write.command.header.principal }
        }
        if known.start != nil, known.wraps.isFollowed, !writes.isEmpty { owe(view.image().keys, in: group) }
        let before = disaster.planned.materials[group]?.standing
        let after = known.wraps.isFollowed ? MaterialHistory.Standing(view) : nil
        disaster.planned.materials[group, default: MaterialHistory()].standing = after
        guard let after else { return }
        if let first = ofOperators.first { goOnFromMergedRows(since: first.index, of: known) }
        if let before, ofOperators.count == writes.count, !writes.isEmpty { checkMerge(from: before, to: after) }
        checkReceiptsAwaitSources(in: view, of: group)
        checkLifts(in: view)
    }

    /// I97: no merge destroys a key version, or adds a policy, a grant or a binding.
    private func checkMerge(from before: MaterialHistory.Standing, to after: MaterialHistory.Standing) {
        let added = after.rights.subtracting(before.rights).sorted()
        checker.require(added.isEmpty, "I97", "a merge has added \(added.joined(separator: ", "))")
        checker.require(after.living.isSuperset(of: before.living), "I97", "a merge has destroyed a key version")
    }

    /// The keys have changed without a call of a client. All that was known of their earlier versions still holds.
    private func goOnFromMergedRows(since index: LogIndex, of known: GroupHistory) {
        let view = known.wraps.view
        let keys = view.image().keys
        for key in keys {
            let count = known.wraps.versions[key.id]?.count ?? 0
            known.wraps.versions[key.id, default: []] += key.versions.dropFirst(count).map(WrapHistory.Version.init)
        }
        if let last = known.services.indices.last, known.services[last].end == nil { known.services[last].end = index }
        guard view.placement?.restoreRefusal == nil else { return }
        let facts = Dictionary(uniqueKeysWithValues: keys.map { ($0.name, KeyFacts($0)) })
        known.services.append(GroupHistory.Service(keys: facts, after: view.position.index))
    }

    /// I98: no receipt is complete while a remnant or a backup that the placement has heard of can open its version.
    private func checkReceiptsAwaitSources(in view: KeyView, of group: GroupID) {
        let remnants = nodes.flatMap(\.remnants).filter { $0.group == group }.map(\.contents)
        let backups = disaster.planned.backups.filter { $0.group == group }.map(\.thing)
        for source in remnants + backups where view.ledger.source(source.source) != nil {
            for saved in source.keys {
                guard let key = view.key(saved.id)?.key else { continue }
                let living = saved.versions.filter { $0.wrapped != nil }.map { MaterialHistory.Version($0, of: saved) }
                for version in key.versions where version.state == .destroyed {
                    guard living.contains(.init(version, of: key)), let receipt = view.receipt(for: version) else {
                        continue
                    }
                    events.note(.receiptAwaitedSource)
                    checker.require(
                        (source.source.isRemnant ? receipt.goneFromStores : receipt.goneFromBackups) == nil, "I98",
                        "the receipt of version \(version.number) of \(key.name) is complete, and "
                            + "\(source.source.phrase) opens that version")
                }
            }
        }
    }

    /// I99: neither a remnant nor a question about it goes to a node outside its placement.
    func checkMayLearn(of remnant: SimulatedRemnant, _ receivers: [ReplicaID]) {
        for receiver in receivers.map({ node(SimulatedNode.number(of: $0)) }) {
            checker.require(
                plan.permits(remnant.group, region: receiver.region), "I99",
                "\(remnant.contents.source.phrase) may go to \(receiver.name), which is outside its placement")
        }
    }
}
