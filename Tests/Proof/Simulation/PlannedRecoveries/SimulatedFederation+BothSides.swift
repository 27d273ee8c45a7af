import Cluster
import KeyModel
import KeyReplication
import Raft

/// Operators who work at every leader of the first placement, also at one that was given up. They choose names and
/// version numbers by what that leader shows, so two histories collide in both.
extension SimulatedFederation {
    private var random: RandomStream { streams[.bothSides] }

    private static let prefix = "m"

    func writeOnBothSides() {
        guard disaster.stage != .over, phase == .trouble || disaster.stage == .ahead,
            let placement = plan.placements.first
        else { return }
        schedule(at: now + random.milliseconds(20..<200)) { self.writeOnBothSides() }
        for node in nodes where node.condition == .running && isFresh(placement.group, at: node) {
            guard node.published(of: placement.group)?.isLeader == true,
                let wrapper = wrapper(at: node, placement.group),
                wrapper.view.featureLevel >= FeatureLevel.markedHistories,
                let body = nextWrite(in: placement.name, by: wrapper)
            else { continue }
            let command = noteRequest(body, of: placement.group, at: node)
            let before = wrapper.view
            let purpose = Purpose.recovery { [unowned self] applied in
                if let applied { export(command, applied, from: before, of: placement.group, at: node) }
            }
            submit(KeyCommandCodec.encode(command), to: placement.group, at: node, for: purpose)
        }
    }

    private func nextWrite(in placement: String, by wrapper: SymbolicWrapper) -> KeyCommand.Body? {
        let view = wrapper.view
        guard let tenant = try? TenantName("acme"), view.tenant(tenant) != nil else { return nil }
        let prefix = "\(placement)/\(tenant)/\(Self.prefix)"
        let keys = view.keys(withPrefix: prefix, limit: 100).map(\.key)
        // Room is left for what the two sides add.
        let most = disaster.stage == .ahead ? 3 : 7
        if keys.count < most, keys.isEmpty || random.draw(below: 6) == 0 {
            guard let name = try? KeyName(parsing: "\(prefix)\(keys.count)"),
                let wrapped = wrapper.makeVersion(of: tenant)
            else { return nil }
            let id = KeyID(high: random.next(), low: random.next())
            return .createKey(KeyCommand.CreateKey(id: id, name: name, algorithm: .aes256, wrapped: wrapped))
        }
        let key = keys[random.draw(below: keys.count)]
        if let pending = key.pendingVersion { return .activateVersion(key.name, pending.number) }
        switch random.draw(below: 16) {
        case 0..<7 where key.versions.count < most:
            return wrapper.makeVersion(of: tenant).map { .rotateKey(key.name, expected: key.generation, wrapped: $0) }
        case 7..<12 where disaster.stage != .ahead: return nextDestruction(of: key)
        case 12 where disaster.stage != .ahead && random.draw(below: 3) == 0: return .disableKey(key.name)
        case 13: return nextGrantChange(on: key, in: view)
        case 14: return nextPolicy()
        case 15: return nextBindingChange(in: view)
        default: return nil
        }
    }

    /// The primary version stays, so that the key can still be rotated.
    private func nextDestruction(of key: Key) -> KeyCommand.Body? {
        let former = key.versions.filter { $0.number != key.primary && $0.state != .destroyed }
        guard !former.isEmpty else { return nil }
        let version = former[random.draw(below: former.count)]
        let wait = Int64(1 + random.draw(below: 10)) * Milliseconds.minute
        let change: LifecycleCommand.StateChange =
            version.state.isEnding
            ? (random.draw(below: 3) == 0 ? .cancelDestruction : .destroy(evenIfUsed: false))
            : .scheduleDestruction(wait: wait, evenIfUsed: false)
        return .lifecycle(.changeState(key.name, version: version.number, change))
    }

    private func nextPolicy() -> KeyCommand.Body? {
        guard
            let principal = try? PrincipalPattern(parsing: "spiffe://simulation/workload/w\(random.draw(below: 1000))"),
            let action = try? ActionSelector(parsing: "decrypt")
        else { return nil }
        let statement = PolicyStatement(id: "s", effect: .allow, principals: [principal], actions: [action])
        return .putPolicy(Policy(name: "policy\(random.draw(below: 8))", statements: [statement]))
    }

    // MARK: What outlives a side

    /// The audit record of a write reaches an export, unless the disaster takes it first. Returns what the
    /// export has of it.
    @discardableResult
    func export(
        _ command: KeyCommand, _ applied: AppliedProposal, from view: KeyView, of group: GroupID, at node: SimulatedNode
    ) -> LostWrite? {
        guard let outcome = applied.outcome as? CommandOutcome, outcome.refusal == nil, random.draw(below: 4) > 0,
            let place = view.history.trail.place(
                ofTerm: applied.position.term.rawValue, index: applied.position.index.rawValue)
        else { return nil }
        let redo = Redo(of: command, key: outcome.key)
        guard !redo.isHarmless else { return nil }
        let write = LostWrite(at: place, steps: redo.steps, warning: redo.narrows ? command.warning : "")
        disaster.planned.exports.append(.init(group: group, thing: write, isOfLostSide: node.isGivenUp))
        if case .disableKey = command.body, let key = outcome.key {
            disaster.planned.materials[group, default: MaterialHistory()].disabled.insert(key.id)
        }
        return write
    }

    /// Schedules go on at the nodes that were given up, and write to a location that operators may not think of.
    func makeBackupsOnLostSide() {
        for node in nodes where node.isGivenUp && node.condition == .running {
            for group in plan.placements.map(\.group) where node.published(of: group)?.isLeader == true {
                guard isFresh(group, at: node), let backup = makeBackup(of: group, at: node) else { continue }
                store(backup, of: group, from: node)
            }
        }
    }

    /// No backup is pruned.
    func store(_ backup: SimulatedBackup, of group: GroupID, from node: SimulatedNode) {
        guard !disaster.planned.backups.contains(where: { $0.group == group && $0.thing.name == backup.name }) else {
            return
        }
        disaster.planned.backups.append(.init(group: group, thing: backup, isOfLostSide: node.isGivenUp))
    }
}
