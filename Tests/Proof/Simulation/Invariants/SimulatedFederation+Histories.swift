import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage

/// What must hold when a group's history is abandoned for another one.
extension SimulatedFederation {
    /// No election skips as many terms as the first entry of a new history does.
    private static let termGap: UInt64 = 1000

    // MARK: Histories

    /// Learns from a write to a log that the replica begins a history, or joins the kept one.
    func followHistory(_ append: GroupAppend, after previous: Term?, in log: any LogReader, at node: SimulatedNode) {
        guard let kept = checker.groups[append.group] else { return }
        if let entry = append.entries.first, let previous, entry.term.rawValue >= previous.rawValue + Self.termGap,
            append.hardState?.commit == entry.index, kept.appended[entry.position] == nil
        {
            return beginHistory(of: append.group, with: entry.position, in: log, at: node)
        }
        guard let start = kept.start, let last = append.entries.last?.position ?? append.snapshot?.position else {
            return
        }
        if last.term >= start.position.term { kept.strays[node.replica] = nil }
    }

    private func beginHistory(of group: GroupID, with first: LogPosition, in log: any LogReader, at node: SimulatedNode)
    {
        guard let kept = checker.groups[group], let applied = node.published(of: group)?.applied else { return }
        record(.local, node, about: group, "begins a history in term \(first.term.rawValue)")
        let others = nodes.filter { $0 !== node && ($0.isGivenUp || $0.lastPosition(of: group) != .zero) }
        if node.isFenced || kept.isLost { kept.goBack(toThatOf: node.replica, without: others.map(\.replica)) }
        if let rival = kept.start?.founder, rival != node.replica, !kept.isLost {
            checker.fail("I37", "group \(group.rawValue): \(node.name) begins a history beside that of \(rival.label)")
        }
        if kept.isLost { checkOutranksAbandonedHistories(first, of: group) }
        for survivor in nodes where !survivor.isGivenUp && !survivor.keepsReplica(of: group) {
            let index = survivor.published(of: group)?.applied ?? .zero
            checker.require(
                index < first.index, "I38",
                "group \(group.rawValue) goes on without entry \(index.rawValue), which \(survivor.name) has applied")
        }
        let isRestore = first.index == LogIndex(1)
        events.note(
            group == SimulationPlan.directory ? .directoryRecovered : isRestore ? .groupFounded : .placementRecovered)
        kept.begin(
            GroupHistory.Start(founder: node.replica, position: first),
            sharing: LogPosition(term: (try? log.term(at: applied)) ?? .zero, index: applied),
            without: others.map(\.replica))
        if group == SimulationPlan.directory { target.directoryIndex = 0 }
    }

    /// I37: a node that has heard of a recovery or a restore serves nobody from the abandoned history.
    func checkHistoryIsKept(_ group: GroupID, at node: SimulatedNode, _ deed: String) {
        guard checker.groups.isAbandoned(group, on: node.replica) else { return }
        let state = node.directory.state
        // The founder in a directory of an abandoned lineage is that of an abandoned history.
        let isOfPresentLineage =
            !plan.hasLineages || state.cluster?.recoveries == target.directory.cluster?.recoveries
        let hasHeard = node.hasStoredFence || isOfPresentLineage && state.group(group.rawValue)?.founder != nil
        checker.require(
            !hasHeard, "I37",
            "group \(group.rawValue): \(node.name) has heard of the new history, and \(deed) in the abandoned one")
    }

    /// I37: the leader of the kept history never confirms the rows of an abandoned one.
    func checkFreshnessIsOfItsHistory(_ published: PublishedGroupStatus, at node: SimulatedNode) {
        guard let start = checker.groups[published.group]?.start, published.term >= start.position.term else { return }
        checker.require(
            !checker.groups.isAbandoned(published.group, on: node.replica), "I37",
            "group \(published.group.rawValue): \(node.name) calls the rows of an abandoned history fresh")
    }

    /// I37: once a node has stored its fence, none of its replicas runs.
    func observeFence(at node: SimulatedNode) {
        guard (try? FenceFacts.reason(of: node.replica, in: node.disk.store)) != nil else { return }
        node.hasStoredFence = true
        for replica in node.replicas where !replica.published.isStopped {
            checker.fail("I37", "\(node.name) knows that it is fenced, and group \(replica.group.rawValue) runs on")
        }
    }

    // MARK: Rows that are replaced

    /// Takes in a step of a restore that was accepted.
    func follow(_ step: RestoreStep, at index: LogIndex, of known: GroupHistory) {
        switch step {
        case .finish:
            events.note(.backupRestored)
            known.loads.append((index, isComplete: true))
        case .abandon:
            events.note(.restoreAbandoned)
            // Rows that give way to a source become a remnant, and I96 follows their versions.
            checker.require(
                !(known.wraps.isFollowed && known.wraps.hasNewVersions) || plan.followsPlans, "I38",
                "entry \(index.rawValue) gives up rows with a version that no backup has")
            if let last = known.services.indices.last, known.services[last].end == nil {
                known.services[last].end = index
            }
            known.loads.append((index, isComplete: false))
            known.discardedThrough = index
            known.keys = [:]
            known.wraps.isFollowed = false
        case .begin(_, _, let attempt, _) where attempt != 0: events.note(.restoreTakenOver)
        case .finishRedo: events.note(.changesRedone)
        case .open: events.note(.heldPlacementOpened)
        case .add(let part, _, _): known.wraps.restoredParts.append(part)
        default: break
        }
    }

    /// Goes on from the rows that a recovery or a restore has left, as soon as anybody is served from them.
    func followRestores(of known: GroupHistory) {
        let wraps = known.wraps
        let view = wraps.view
        let parts = exchange(&wraps.restoredParts, with: [])
        if wraps.isFollowed {
            for part in parts { follow(restored: part, in: wraps) }
            return
        }
        // A region that has gone on alone can take other rows without a new history.
        let hasGoneOn = known.start.map { view.position >= $0.position } ?? (known.discardedThrough > .zero)
        guard hasGoneOn, !known.awaitsBackup, !known.isLost, view.placement?.restoreRefusal == nil else { return }
        let keys = view.keys(limit: max(1, view.keyCount)).map(\.key).filter { $0.origin == nil }
        wraps.versions = Dictionary(
            uniqueKeysWithValues: keys.map { ($0.id, $0.versions.map(WrapHistory.Version.init)) })
        wraps.isFollowed = true
        wraps.hasNewVersions = false
        wraps.checked.epoch = view.epochStatus.current ?? .first
        wraps.resources.restart(from: view, epoch: wraps.checked.epoch)
        let facts = Dictionary(uniqueKeysWithValues: keys.map { ($0.name, KeyFacts($0)) })
        known.services.append(GroupHistory.Service(keys: facts, after: view.position.index))
    }

    /// I33: a partial restore brings a version back with its own material, says so, and never after its receipt.
    private func follow(restored part: Key, in wraps: WrapHistory) {
        guard let key = wraps.view.key(part.id)?.key else { return }
        events.note(.keysRestoredInPart)
        var known = wraps.versions[key.id] ?? []
        known += key.versions.dropFirst(known.count).map(WrapHistory.Version.init)
        for (place, version) in key.versions.enumerated() {
            guard let wrapped = version.wrapped else { continue }
            wraps.wrap(wrapped.inner, under: wrapped.outer, wrapped.wrapping)
            guard known[place].isDestroyed, version.returned != nil else { continue }
            events.note(.versionReturned)
            let isGone = known[place].isReceiptComplete && !known[place].isReceiptReopened
            checker.require(
                !isGone && [0, wrapped.inner].contains(known[place].key), "I33",
                "version \(version.number) of \(key.name) is back after its receipt, or with other material")
            known[place] = WrapHistory.Version(version)
        }
        wraps.versions[key.id] = known
    }
}

extension InvariantChecker {
    /// Another lineage of the directory gives the replica's id to an empty disk.
    func forgetDisk(of replica: ReplicaID) {
        stores[replica] = nil
        for known in groups.all {
            known.strays[replica] = nil
            known.durableEnd[replica] = nil
            known.durableTerm[replica] = nil
        }
    }

    /// Whether this write makes a founder the only member, which is the one change that needs no overlapping quorums.
    func goesOnAlone(_ apply: GroupApply, on replica: ReplicaID) -> Bool {
        let alone = Membership(voters: [replica])
        // The founder may have died before it applied its entry, and return after that history was abandoned too.
        guard let known = groups[apply.group, on: replica], let start = known.start, start.founder == replica,
            start.position == apply.applied, apply.membership == alone
        else { return false }
        known.change(to: alone, at: start.position.index)
        return true
    }
}

extension SimulatedNode {
    /// Where its log of a group ends on disk; zero for none.
    func lastPosition(of group: GroupID) -> LogPosition {
        guard let log = try? disk.store.log(of: group), let term = try? log.term(at: log.lastIndex) else {
            return .zero
        }
        return LogPosition(term: term, index: log.lastIndex)
    }
}
