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
    let keys: [Key]
    let epochKeys: SimulatedEpochStore
    /// As the product reads them back from the items.
    let versions: [HeldVersion]
    /// Whether the placement has said that it lacks some of them.
    var isSource = false

    init(of group: GroupID, _ rows: FinalRows, under rule: Placement, epochKeys: SimulatedEpochStore) throws {
        self.group = group
        self.rule = rule
        self.epochKeys = epochKeys
        keys = rows.image.keys.filter { $0.origin == nil }
        var collector = HeldVersionCollector()
        for item in try rows.runs.allItems() { collector.take(item, digest: epochKeys.digest) }
        versions = collector.versions
    }
}

/// The loops of `RemnantKeeper` around the production replay, comparison and verdict.
extension SimulatedFederation {
    private var random: RandomStream { streams[.remnants] }

    /// Returns false if the rows cannot be read. The replica must stay then.
    func keepRemnant(of group: GroupID, at node: SimulatedNode) -> Bool {
        let replica = KeyReplica(
            view: KeyView(resourceCatalog: ResourceHistory.catalog), verifier: SymbolicVerifier(),
            idempotencyLimit: plan.idempotencyLimit)
        do {
            let rows = try FinalRows(of: ReplicaState(of: group, in: node.disk.store), replayingOn: replica)
            guard let rule = rows.image.placement?.placement else { return true }
            let remnant = try SimulatedRemnant(of: group, rows, under: rule, epochKeys: node.epochKeys[group] ?? [:])
            if rows.image.placement?.stage != .discarding { checkHasAllVersions(remnant, of: node) }
            node.remnants.append(remnant)
            record(.management, node, about: group, "writes a remnant")
            events.note(.remnantWritten)
            return true
        } catch {
            checker.require(node.mustBeWiped, "I91", "\(node.name) cannot write a remnant of a sound disk: \(error)")
            return false
        }
    }

    func reviewRemnants(at node: SimulatedNode) {
        for remnant in node.remnants where random.draw(below: 4) == 0 {
            guard let verdict = verdict(on: remnant, for: node) else { continue }
            if verdict.allowsErasure {
                checkIsDispensable(remnant, at: node)
                erase(remnant, at: node, .remnantErased)
            } else if verdict.unknown.isEmpty {
                events.note(.remnantAwaitedVoters)
            } else if !exchange(&remnant.isSource, with: true) {
                events.note(.remnantHadLostVersion)
            } else if random.draw(below: 20) == 0 {
                // An operator removes the folder, so that the node's wipe can be attested.
                erase(remnant, at: node, .remnantGivenUp)
            }
        }
    }

    private func erase(_ remnant: SimulatedRemnant, at node: SimulatedNode, _ event: RareEvent) {
        record(.management, node, about: remnant.group, event.name)
        events.note(event)
        node.remnants.removeAll { $0 === remnant }
    }

    /// The leader stands for any holder after a quorum read.
    private func verdict(on remnant: SimulatedRemnant, for node: SimulatedNode) -> RemnantVerdict? {
        let judges = node.directory.state.judges(
            ofRemnantOf: remnant.rule.name, under: remnant.rule.allowedJurisdictions)
        guard let leader = leader(of: remnant.group), judges.contains(leader.replica), answers(leader, node),
            let status = leader.core?.status(of: remnant.group), let holder = leader.holder(of: remnant.group),
            status.applied == checker.groups[remnant.group, on: leader.replica]?.lastApplied.index
        else { return nil }
        let voters = status.membership.voters
        let answering = voters.count { answers(self.node(SimulatedNode.number(of: $0)), leader) }
        guard 2 * answering > voters.count else { return nil }
        return RemnantVerdict(
            on: remnant.versions, by: holder.view, members: status.membership, digest: holder.store.digest)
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

    /// I92: a node erases a remnant only if a history with all its voters has or has destroyed each key version.
    private func checkIsDispensable(_ remnant: SimulatedRemnant, at node: SimulatedNode) {
        guard let leader = leader(of: remnant.group), let view = leader.view(of: remnant.group),
            let voters = checker.groups[remnant.group, on: leader.replica]?.membership.value.voters
        else { return }
        checker.require(
            voters.count >= view.placement?.placement.replicas ?? .max && view.placement?.restoration == nil, "I92",
            "\(node.name) erases a remnant, and the placement is closed or has only \(voters.count) voters")
        for key in remnant.keys {
            for version in key.versions where version.wrapped != nil {
                checker.require(
                    view.key(key.id)?.key.version(version.number)?.accounts(for: version) == true, "I92",
                    "\(node.name) erases the last copy of version \(version.number) of \(key.name)")
            }
        }
    }
}

extension KeyVersion {
    /// Whether this is the other version, with its material or destroyed.
    fileprivate func accounts(for other: KeyVersion) -> Bool {
        state == .destroyed ? createdAt == other.createdAt : wrapped?.inner == other.wrapped?.inner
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
