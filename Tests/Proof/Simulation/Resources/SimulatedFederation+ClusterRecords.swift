import KeyModel
import KeyReplication
import Raft

/// Operators who record and forget Kubernetes clusters, while others raise floors and destroy versions.
///
/// I56: no floor and no destruction reaches a version that a record needs at that point of the log, unless the command
/// names that cluster. I57: a record holds back nothing but what it needs, and no leader asks for a held destruction.
extension SimulatedFederation {
    private var random: RandomStream { streams[.clusterRecords] }

    private static let clusters = ["blue", "green"]

    // MARK: Asking

    func operateClusterRecords() {
        guard phase == .trouble, let group = plan.placements.first?.group else { return }
        schedule(at: now + random.milliseconds(30..<300)) { self.operateClusterRecords() }
        guard checker.groups[group]?.mayLoseItsRows == false, !target.isUpgrading,
            let node = anyNode(in: group, by: random),
            let view = node.view(of: group), usesKeyDetails(in: view)
        else { return }
        let keys = view.image().keys.filter {
            !$0.isDestroyed && ($0.name.key.hasPrefix("d") || $0.name.original.key == Self.transitName)
        }
        guard !keys.isEmpty else { return }
        let key = keys[random.draw(below: keys.count)]
        var records = view.clusterRecords(of: key)
        let cluster = Self.clusters[random.draw(below: Self.clusters.count)]
        switch random.draw(below: 8) {
        case 0...1: records.put(drawRecord(of: cluster, for: key))
        case 2...4 where !records.all.isEmpty: records.remove(records.all[0].cluster)
        default:
            // The override may name a cluster that has no record, or leave out one that has.
            let overrides = Self.clusters.filter {
                records[$0] == nil ? random.draw(below: 8) == 0 : random.draw(below: 4) > 0
            }
            return request(.lifecycle(drawEnding(of: key)), overriding: overrides, of: group, at: node)
        }
        let id = KubernetesRecords.id(of: key)
        let put = ResourceChange.put(
            Resource(id, body: records.body), expectedGeneration: view.resource(id)?.generation ?? 0)
        request(.resources([put]), of: group, at: node)
    }

    private func drawRecord(of cluster: String, for key: Key) -> KubernetesRecord {
        let version = key.versions[random.draw(below: key.versions.count)].number
        return KubernetesRecord(
            cluster: cluster, revision: random.next() | 1, inspectedAt: 1,
            neededFrom: random.draw(below: 2) == 0 ? key.primary : nil,
            counts: [KubernetesRecord.Count(resource: "secrets", version: version, objects: 1)])
    }

    private func drawEnding(of key: Key) -> LifecycleCommand {
        let version = key.versions[random.draw(below: key.versions.count)]
        if key.floor < key.primary, key.name.key.hasPrefix("d") { return .setFloor(key.name, key.primary) }
        if version.state.isEnding { return .changeState(key.name, version: version.number, .destroy(evenIfUsed: true)) }
        let wait = Int64(1 + random.draw(below: 20)) * Milliseconds.minute
        return .changeState(
            key.name, version: version.state == .active ? nil : version.number,
            .scheduleDestruction(wait: wait, evenIfUsed: true))
    }

    // MARK: Checking

    /// Compares the key that an entry leaves with the one before, by the records that earlier entries have made.
    func followClusterRecords(entryAt index: LogIndex, of known: GroupHistory) {
        let wraps = known.wraps
        guard case .key(let outcome) = known.outcomes[index], wraps.isFollowed,
            let command = known.applied[index].flatMap({ try? KeyCommandCodec.decode($0.payload) })
        else { return }
        if case .rejected(.coded(let refusal)) = outcome, refusal.reason == .versionNeededByCluster {
            follow(refusalOfNeededVersion: refusal, of: command, in: wraps)
        }
        guard let key = outcome.key, key.generation > wraps.resources.keys[key.id]?.generation ?? 0,
            let before = wraps.resources.keys.updateValue(key, forKey: key.id)
        else { return }
        let overrides = command.header.overriddenClusters
        for (old, new) in zip(before.versions, key.versions) where old.state != .destroyed {
            let isArchived = new.number >= before.floor && new.number < key.floor
            let isScheduled = !old.state.isEnding && new.state.isEnding
            guard isArchived || isScheduled || new.state == .destroyed else { continue }
            var allowed = overrides
            if case .maintenance = command.body { allowed = old.destruction?.overriddenClusters ?? [] }
            let needing = wraps.clusters(needing: new.number, of: key)
            if !needing.isEmpty { events.note(.clusterOverridden) }
            checker.require(
                needing.allSatisfy(allowed.contains), "I56",
                "entry \(index.rawValue) has ended version \(new.number) of \(key.name), which \(needing) needs")
            let kept = isScheduled ? new.destruction?.overriddenClusters ?? [] : []
            checker.require(kept.allSatisfy(overrides.contains), "I56", "\(key.name) has an override that nobody gave")
        }
    }

    private func follow(refusalOfNeededVersion refusal: Refusal, of command: KeyCommand, in wraps: WrapHistory) {
        events.note(.neededVersionRefused)
        guard refusal.arguments.count == 3, case .version(let number) = refusal.arguments[0],
            case .key(let name) = refusal.arguments[1], case .names(let clusters) = refusal.arguments[2]
        else { return checker.fail("I57", "a refusal does not name its version and its clusters") }
        // A name passes from key to key, and a restore can bring it back without an outcome.
        let needing = wraps.resources.keys.values.filter { $0.name.original == name.original }
            .flatMap { wraps.clusters(needing: number, of: $0) }
        let isFounded = clusters.allSatisfy { needing.contains($0) && !command.header.overriddenClusters.contains($0) }
        checker.require(isFounded, "I57", "version \(number) of \(name) is refused for \(clusters) without a reason")
    }

    /// Whether a record holds back each scheduled destruction of the key, so that it may stay for ever.
    func isHeldByClusters(_ key: Key, in wraps: WrapHistory) -> Bool {
        let isHeld = key.versions.filter { !$0.deadlines.isEmpty }.allSatisfy { version in
            let overridden = version.destruction?.overriddenClusters ?? []
            return !wraps.clusters(needing: version.number, of: key).allSatisfy(overridden.contains)
        }
        guard isHeld else { return false }
        events.note(.destructionHeld)
        let due = wraps.view.dueKeys(now: .max, elapsed: .max, limit: .max)
        checker.require(!due.contains { $0.id == key.id }, "I57", "the leader keeps asking to destroy \(key.name)")
        return true
    }
}

extension WrapHistory {
    /// By the entries that were followed so far. Of the state machine it uses only the decoder.
    fileprivate func clusters(needing number: KeyVersionNumber, of key: Key) -> [String] {
        let body = resources.known[KubernetesRecords.id(of: key)]?.resource.body ?? []
        return (KubernetesRecords(body: body)?.all ?? []).filter { record in
            record.counts.map(\.version).contains(number) || record.neededFrom.map { $0 <= number } == true
        }.map(\.cluster)
    }
}
