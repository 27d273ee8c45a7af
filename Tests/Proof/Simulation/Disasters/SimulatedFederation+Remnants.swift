import Bytes
import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage

/// A remnant on a node's disk. It is synced when written, so it survives crashes.
final class SimulatedRemnant {
    let group: GroupID
    let rule: Placement
    let contents: SimulatedBackup
    let epochKeys: SimulatedEpochStore
    /// As the product reads them back from the items.
    let versions: [HeldVersion]
    /// Whether the placement has said that it lacks some of them.
    var isSource = false
    /// Whether it comes from a disk that turned up late. Operators may have attested that disk's wipe.
    var isSalvaged = false
    /// The result of its last review, and whether it shared no mark with the placement then.
    var review: (standing: RemnantVerdict.Standing, isUnrelated: Bool)?

    init(_ name: SourceName, of group: GroupID, _ rows: FinalRows, epochKeys: SimulatedEpochStore, rule: Placement)
        throws
    {
        self.group = group
        self.rule = rule
        self.epochKeys = epochKeys
        let items = try rows.writes.map(BackupItem.write) + rows.runs.allItems()
        var contents = SimulatedBackup(name, of: group, rows.image, items: items, trail: rows.trailAsSource ?? Trail())
        contents.logStart = rows.logStart
        self.contents = contents
        var collector = HeldVersionCollector()
        for item in contents.items { collector.take(item, digest: epochKeys.digest) }
        versions = collector.versions
    }

    var keys: [Key] { contents.keys.filter { $0.origin == nil } }
}

/// The loops of `RemnantKeeper` around the production replay, comparison and verdict.
extension SimulatedFederation {
    private var random: RandomStream { streams[.remnants] }

    /// Returns false if the rows cannot be read. The replica must stay then.
    func keepRemnant(of group: GroupID, at node: SimulatedNode) -> Bool {
        do {
            if let remnant = try readRemnant(of: group, at: node) { keep(remnant, at: node) }
            return true
        } catch {
            checker.require(node.mustBeWiped, "I91", "\(node.name) cannot write a remnant of a sound disk: \(error)")
            return false
        }
    }

    /// Nil for a replica without rows.
    func readRemnant(of group: GroupID, at node: SimulatedNode) throws -> SimulatedRemnant? {
        let replica = KeyReplica(
            view: KeyView(resourceCatalog: ResourceHistory.catalog), verifier: SymbolicVerifier(),
            idempotencyLimit: plan.idempotencyLimit)
        let rows = try FinalRows(of: ReplicaState(of: group, in: node.disk.store), replayingOn: replica)
        guard let record = rows.image.placement else { return nil }
        disaster.remnantsWritten += 1
        let name = SourceName(remnant: "r\(disaster.remnantsWritten)", at: node.name)
        let remnant = try SimulatedRemnant(
            name, of: group, rows, epochKeys: node.epochKeys[group] ?? [:], rule: record.placement)
        if record.stage != .discarding { checkHasAllVersions(remnant, of: node) }
        disaster.ancestries[group, default: [:]][name.description] = ancestry(ofWholeLogOf: group, at: node)
        return remnant
    }

    func keep(_ remnant: SimulatedRemnant, at node: SimulatedNode) {
        let position = remnant.contents.origin.position
        guard !node.remnants.contains(where: { $0.group == remnant.group && $0.contents.origin.position == position })
        else { return }
        node.remnants.append(remnant)
        owe(remnant.keys, in: remnant.group)
        record(.management, node, about: remnant.group, "writes \(remnant.contents.source.phrase)")
        events.note(.remnantWritten)
    }

    func reviewRemnants(at node: SimulatedNode) {
        for remnant in node.remnants where random.draw(below: 4) == 0 {
            guard let judge = judge(of: remnant, for: node), isRecorded(remnant, of: node, by: judge),
                let verdict = review(remnant, by: judge)
            else { continue }
            if verdict.allowsErasure {
                checkIsDispensable(remnant, at: node)
                erase(remnant, at: node, .remnantErased)
            } else if verdict.standing == .settled {
                events.note(.remnantAwaitedVoters)
            } else if !exchange(&remnant.isSource, with: true) {
                if !verdict.unknown.isEmpty { events.note(.remnantHadLostVersion) }
            } else if !plan.followsPlans, random.draw(below: 20) == 0 {
                // An operator removes what is left by hand, so that the node's wipe can be attested.
                erase(remnant, at: node, .remnantGivenUp)
            }
        }
        // A merge that has just opened a remnant may put it on record again.
        for remnant in node.erasedRemnants {
            let name = remnant.contents.source
            guard let judge = judge(of: remnant, for: node), judge.view(of: remnant.group)?.ledger.source(name) != nil
            else { continue }
            propose(.forgetRemnant(name, node: UInt16(node.number)), of: remnant.group, at: judge)
        }
    }

    private func erase(_ remnant: SimulatedRemnant, at node: SimulatedNode, _ event: RareEvent) {
        record(.management, node, about: remnant.group, "\(event.name): \(remnant.contents.name)")
        events.note(event)
        node.remnants.removeAll { $0 === remnant }
        node.erasedRemnants.append(remnant)
        guard !node.hasRemnant(of: remnant.group), node.view(of: remnant.group) == nil,
            StrayEpochKeys.goWithLastRemnant(of: remnant.rule.name, at: node.replica, in: node.directory.state)
        else { return }
        node.epochKeys[remnant.group] = nil
    }

    /// A holder puts a remnant on record before it gives its verdict, at the feature level that has such records.
    private func isRecorded(_ remnant: SimulatedRemnant, of node: SimulatedNode, by judge: SimulatedNode) -> Bool {
        let (source, number) = (remnant.contents.record, UInt16(node.number))
        guard let view = judge.view(of: remnant.group), view.featureLevel >= FeatureLevel.markedHistories,
            !view.hasRecorded(source, ofNode: number)
        else { return true }
        propose(.noteRemnant(source, node: number, region: node.region), of: remnant.group, at: judge)
        return false
    }

    private func propose(_ command: HistoryCommand, of group: GroupID, at node: SimulatedNode) {
        record(.management, node, about: group, caseName(of: command))
        let header = CommandHeader(proposedAt: node.clock.date(now), principal: "node/\(node.name)")
        let payload = KeyCommandCodec.encode(KeyCommand(.backup(.history(command)), header: header))
        submit(payload, to: group, at: node, for: .maintenance { _ in })
    }

    /// The leader stands for any holder after a quorum read.
    func judge(of remnant: SimulatedRemnant, for node: SimulatedNode) -> SimulatedNode? {
        let judges = node.directory.state.judges(
            ofRemnantOf: remnant.rule.name, under: remnant.rule.allowedJurisdictions)
        checkMayLearn(of: remnant, judges)
        guard node.condition == .running, let leader = leader(of: remnant.group), judges.contains(leader.replica),
            answers(leader, node), let status = leader.core?.status(of: remnant.group),
            status.applied == checker.groups[remnant.group, on: leader.replica]?.lastApplied.index
        else { return nil }
        let quorum = status.membership.quorum(in: status.mode)
        return quorum.outcome { answers(self.node(SimulatedNode.number(of: $0)), leader) } == .won ? leader : nil
    }

    @discardableResult
    func review(_ remnant: SimulatedRemnant, by judge: SimulatedNode) -> RemnantVerdict? {
        guard let holder = judge.holder(of: remnant.group), let status = judge.core?.status(of: remnant.group),
            let verdict = RemnantVerdict(
                on: remnant.versions, of: remnant.contents.record, by: holder.view, members: status.membership,
                digest: holder.store.digest)
        else { return nil }
        remnant.review = (verdict.standing, !remnant.contents.trail.isRelated(to: holder.view.history.trail))
        return verdict
    }

    // MARK: Invariants

    /// I91: a remnant has every key version that the replica had applied, or had in its log and any replica applied.
    private func checkHasAllVersions(_ remnant: SimulatedRemnant, of node: SimulatedNode) {
        let group = remnant.group
        guard let view = node.view(of: group) else { return }
        if hasUnappliedVersion(of: group, at: node) { events.note(.remnantHadUnappliedKey) }
        for key in view.image().keys + unappliedKeys(of: group, at: node) where key.origin == nil {
            let kept = remnant.keys.first { $0.id == key.id }
            for version in key.versions where version.wrapped != nil {
                checker.require(
                    kept?.version(version.number)?.accounts(for: version) == true, "I91",
                    "the remnant of \(node.name) lacks version \(version.number) of \(key.name)")
            }
        }
    }

    /// Whether the node's log has a committed key version that its rows lack.
    func hasUnappliedVersion(of group: GroupID, at node: SimulatedNode) -> Bool {
        unappliedKeys(of: group, at: node).contains { key in
            key.origin == nil && key.versions.count > node.view(of: group)?.key(key.id)?.key.versions.count ?? 0
        }
    }

    /// The keys as those entries leave them which the node has stored, and which only other replicas have applied.
    private func unappliedKeys(of group: GroupID, at node: SimulatedNode) -> [Key] {
        guard let applied = node.view(of: group)?.position.index, let log = try? node.disk.store.log(of: group),
            applied < log.lastIndex, let history = checker.groups[group, on: node.replica]
        else { return [] }
        return (applied.rawValue + 1...log.lastIndex.rawValue).map { LogIndex($0) }.compactMap { index in
            guard history.applied[index]?.term == (try? log.term(at: index)),
                case .key(let outcome) = history.outcomes[index]
            else { return nil }
            return outcome.key
        }
    }

    /// I92: a node erases a remnant only if a history with all its voters has or has destroyed each key version
    /// that no operator has discarded.
    private func checkIsDispensable(_ remnant: SimulatedRemnant, at node: SimulatedNode) {
        guard let leader = leader(of: remnant.group), let view = leader.view(of: remnant.group),
            let voters = checker.groups[remnant.group, on: leader.replica]?.membership.value.voters
        else { return }
        checker.require(
            voters.count >= view.placement?.placement.replicas ?? .max && view.placement?.restoration == nil, "I92",
            "\(node.name) erases a remnant, and the placement is closed or has only \(voters.count) voters")
        let discarded = disaster.planned.materials[remnant.group]?.discarded ?? []
        for key in remnant.keys {
            for version in key.versions where version.wrapped != nil && !discarded.contains(.init(version, of: key)) {
                checker.require(
                    view.key(key.id)?.key.versions.contains { $0.accounts(for: version) } == true, "I92",
                    "\(node.name) erases the last copy of version \(version.number) of \(key.name)")
            }
        }
    }
}

extension KeyVersion {
    /// Whether this is the other version, with its material or destroyed.
    fileprivate func accounts(for other: KeyVersion) -> Bool {
        guard madeAs ?? number == other.madeAs ?? other.number else { return false }
        return state == .destroyed ? createdAt == other.createdAt : wrapped?.inner == other.wrapped?.inner
    }
}

extension SimulatedEpochStore {
    /// A symbolic key is its own digest.
    fileprivate func digest(of version: KeyVersion, of key: KeyModel.Key, under tenant: Tenant?) -> [UInt8]? {
        guard let wrapped = version.wrapped, let tenantKey = version.tenantKey.flatMap({ tenant?.key($0) }),
            tenantKey.wrapped.outer == tenantKey.epoch.flatMap({ self[$0] }), wrapped.outer == tenantKey.wrapped.inner
        else { return nil }
        return [UInt8](bigEndian: wrapped.inner)
    }
}

extension SimulatedNode {
    func hasRemnant(of group: GroupID) -> Bool { remnants.contains { $0.group == group } }
}
