import Bytes
import Cluster
import KeyModel
import KeyReplication
import Raft
import Sovereignty
import Storage

/// What must hold of a placement in two regions. The checks count for themselves, and use no rule of production.
extension SimulatedFederation {
    /// The record of the newest directory.
    func witness(of group: GroupID) -> WitnessRecord? { target.directory.group(group.rawValue)?.witness }

    /// Called when a replica is first seen to lead a term.
    func observeMode(of group: GroupID, in term: Term, at node: SimulatedNode) {
        guard let known = checker.groups[group], let status = node.core?.status(of: group) else { return }
        let wasAlone = known.termsAlone.contains(known.lastApplied.term)
        guard status.mode != .both else {
            if wasAlone, status.membership.hasRegions { events.note(.wentBackToBoth) }
            return
        }
        known.termsAlone.insert(term)
        events.note(wasAlone ? .electedAgainAlone : .wentAlone)
    }

    /// Called before the checker learns of the members.
    func countRegions(from old: Membership, to new: Membership, in group: GroupID) {
        guard old.regions != new.regions, new.voters.count > 1, old.voters.count > 1 else { return }
        if old.regions.isEmpty { return events.note(.convertedToTwoRegions) }
        if new.regions.isEmpty { return events.note(.convertedFromTwoRegions) }
        if old.regions.map(\.name) != new.regions.map(\.name) { events.note(.regionReplaced) }
        if loneRegion(of: group) != nil { events.note(.movedWhileAlone) }
    }

    /// I111 and I113, whenever the directory or a placement has applied more.
    func checkWitnesses() {
        // Until the directory is recovered, its lost voters may grant what the survivors never hear of.
        let directory = SimulationPlan.directory
        guard !disaster.toRecover.contains(directory) || worksAgain(directory) else { return }
        for row in target.directory.groups where row.witness.mode != .noFailover && !row.replicas.isEmpty {
            let group = GroupID(row.id)
            guard let known = checker.groups[group], !known.isLost,
                !disaster.toRestore.contains(group) || worksAgain(group)
            else { continue }
            checkLineage(of: row, in: known)
            guard !known.membership.value.isJoint else { continue }
            for region in known.membership.value.regions where [.both, .alone(region.name)].contains(row.witness.mode) {
                checkHasEverything(region, of: group, in: known)
            }
        }
    }

    /// I111: a region that the record would let go on has every write and every epoch key, on most of its disks.
    private func checkHasEverything(_ region: RegionVoters, of group: GroupID, in known: GroupHistory) {
        let isMajority = { [self] (has: (ReplicaID) -> Bool) in
            2 * region.voters.count { isLost($0) || has($0) } > region.voters.count
        }
        let last = known.lastApplied
        checker.require(
            isMajority { hasEntry(last, of: group, on: $0) }, "I111",
            "group \(group.rawValue): \(region.name) may go on alone, and lacks entry \(last.index.rawValue)")
        guard known.wraps.isFollowed else { return }
        for epoch in known.wraps.view.openEpochs where epoch.state == .active && epoch.isNeeded {
            let key: SymbolicKey = epoch.keyCheckValue.bigEndian(at: 0)
            let hasKey = { [self] (voter: ReplicaID) in
                node(SimulatedNode.number(of: voter)).epochKeys[group]?[epoch.number] == key
            }
            checker.require(
                isMajority(hasKey), "I111",
                "group \(group.rawValue): \(region.name) may go on alone, and lacks the key of epoch \(epoch.number)")
        }
    }

    private func hasEntry(_ position: LogPosition, of group: GroupID, on replica: ReplicaID) -> Bool {
        let machine = node(SimulatedNode.number(of: replica))
        guard machine.condition != .down, let log = try? machine.disk.store.log(of: group) else {
            return checker.groups[group]?.durableEnd[replica] ?? .zero >= position.index
        }
        return position.index < log.firstIndex || (try? log.term(at: position.index)) == position.term
    }

    /// I113: a record lets a region go on only after the group has committed under this very directory.
    private func checkLineage(of row: DirectoryGroup, in known: GroupHistory) {
        guard let present = target.directory.cluster?.witnessLineage(of: row), known.wraps.isFollowed else { return }
        if target.directory.cluster?.recoveries.isEmpty == false, disaster.toRecover.count == 1 {
            events.note(.failoverAfterRecovery)
        }
        checker.require(
            known.wraps.view.placement?.mode.lineage == present, "I113",
            "group \(row.id) has \(row.witness.mode) on record, and its rows do not name this directory")
    }

    /// I112: with `newKeysWhileAlone: false`, no entry of a term alone brings a key version or a secret's value.
    func checkMaterial(inEntryAt index: LogIndex, of known: GroupHistory) {
        guard let entry = known.applied[index], known.termsAlone.contains(entry.term),
            case .key(let outcome) = known.outcomes[index]
        else { return }
        if outcome.isRefusedWhileAlone { events.note(.refusedWhileAlone) }
        guard outcome.refusal == nil, known.wraps.isFollowed else { return }
        var isNew = outcome.key.map { $0.versions.count > known.wraps.versions[$0.id]?.count ?? 0 } ?? false
        if case .secret(let command)? = (try? KeyCommandCodec.decode(entry.payload))?.body,
            case .update(let update) = command.change
        {
            isNew = update.version != nil
        }
        // A repeated request gets its first answer, and brings nothing.
        guard isNew, plan.newKeysWhileAlone || known.firstIndexes[entry.payload] == index else { return }
        events.note(.createdWhileAlone)
        checker.require(
            plan.newKeysWhileAlone, "I112", "entry \(index.rawValue) brings material while a region is alone")
    }

    /// I116: a region that goes alone counts the earlier writes of material that the other region lacks.
    func checkWritesUnderWay(before index: LogIndex, of group: GroupID, in known: GroupHistory) {
        guard let opening = known.applied[index], known.termsAlone.contains(opening.term), known.start == nil,
            let mode = known.wraps.view.placement?.mode, mode.term == opening.term.rawValue,
            case .beginMode? = (try? KeyCommandCodec.decode(opening.payload))?.body,
            let other = known.membership.value.regions.first(where: { $0.name != mode.aloneIn })
        else { return }
        // The writes before an earlier term alone were counted then, and a backup may have them by now.
        let counted = known.applied.filter { $0.key < index && known.termsAlone.contains($0.value.term) }.keys.max()
        let unshared = known.firstIndexes.count { payload, earlier in
            guard earlier < index, earlier > counted ?? .zero, let term = known.applied[earlier]?.term,
                case .key(let outcome) = known.outcomes[earlier], outcome.refusal == nil,
                (try? KeyCommandCodec.decode(payload))?.body.addsMaterial == true
            else { return false }
            let position = LogPosition(term: term, index: earlier)
            return !other.voters.contains { isLost($0) || hasEntry(position, of: group, on: $0) }
        }
        checker.require(
            mode.unshared.count >= unshared, "I116",
            "group \(group.rawValue): entry \(index.rawValue) counts \(mode.unshared.count) of \(unshared) writes")
    }

    /// I115: why the placement has no failover, or nil.
    func pendingFailover(of work: SimulatedManager.GroupWork) -> String? {
        guard plan.hasTwoRegions, work.group != SimulationPlan.directory, let known = checker.groups[work.group] else {
            return nil
        }
        let regions = work.desired.count.isMultiple(of: 2) ? plan.regions(of: work.desired) : []
        guard known.membership.value.regions.map(\.name) == regions else { return "its members have other regions" }
        if known.wraps.view.placement?.isAlone == true { return "its rows say that a region is alone" }
        let mode = witness(of: work.group)?.mode
        return mode == (regions.isEmpty ? .noFailover : .both) ? nil : "the record says \(mode ?? .noFailover)"
    }
}
