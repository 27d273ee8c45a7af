import KeyModel
import KeyReplication
import Raft

/// Operators who make and destroy keys in the first placement, and in the one that exports, and ask for turnovers, at
/// any node and without waiting for answers.
extension SimulatedFederation {
    private var random: RandomStream { streams[.turnover] }

    /// The clients' keys are of the first tenant. The last one destroys nothing, so its key is wrapped again.
    private static let tenants = ["acme", "acme", "beta", "gamma"]

    func operateKeys() {
        guard phase == .trouble, var placement = plan.placements.first else { return }
        if let exporting = exportingPlacement, random.draw(below: 2) == 0 { placement = exporting }
        schedule(at: now + UInt64(20 + random.draw(below: 200)) * 1_000_000) { self.operateKeys() }
        // A tenant key in the empty placement would keep every backup out.
        guard checker.groups[placement.group]?.mayLoseItsRows == false else { return }
        operateTransit(in: placement.group)
        guard !target.isUpgrading, let node = anyNode(in: placement.group, by: random),
            let wrapper = wrapper(at: node, placement.group),
            let body = nextRequest(in: placement.name, by: wrapper)
        else { return }
        request(body, of: placement.group, at: node)
    }

    private func nextRequest(in placement: String, by wrapper: SymbolicWrapper) -> KeyCommand.Body? {
        let view = wrapper.view
        if view.featureLevel < FeatureLevel.keyLifecycle { return .raiseFeatureLevel(FeatureLevel.keyLifecycle) }
        switch random.draw(below: 60) {
        case 0: return .lifecycle(.configure(epochPeriod: 2 * Milliseconds.hour, backupRetention: nil))
        case 1, 2: return .lifecycle(.requestTurnover(tenantKeys: random.draw(below: 2) == 0))
        default: break
        }
        guard let tenant = try? TenantName(Self.tenants[random.draw(below: Self.tenants.count)]) else { return nil }
        if view.tenant(tenant) == nil {
            return view.epochStatus.current.flatMap { try? wrapper.makeTenantKey(.first, of: tenant, under: $0) }
                .map { .putTenantKey(.init(tenant: tenant, number: .first, wrapped: $0)) }
        }
        let prefix = "\(placement)/\(tenant)/d"
        let keys = view.keys(withPrefix: prefix, limit: 1000).map(\.key)
        if let key = keys.first(where: { $0.versions.contains { $0.state != .destroyed } }) {
            return tenant.rawValue == Self.tenants.last ? nil : nextChange(of: key, by: wrapper)
        }
        guard let name = try? KeyName(parsing: "\(prefix)\(keys.count)"), let wrapped = wrapper.makeVersion(of: tenant)
        else { return nil }
        let id = KeyID(high: random.next(), low: random.next())
        var creation = KeyCommand.CreateKey(id: id, name: name, algorithm: .aes256, wrapped: wrapped)
        creation.specification.isImported =
            view.featureLevel >= FeatureLevel.importedVersions && random.draw(below: 2) == 0
        creation.specification.isExportable = placement == exportingPlacement?.name
        if usesKeyDetails(in: view) { creation.attachments = drawAttachments() }
        return .createKey(creation)
    }

    private func nextChange(of key: Key, by wrapper: SymbolicWrapper) -> KeyCommand.Body? {
        let usesDetails = usesKeyDetails(in: wrapper.view)
        if usesDetails, !key.isEnabled { return .enableKey(key.name) }
        if let pending = key.pendingVersion { return .activateVersion(key.name, pending.number) }
        let living = key.versions.filter { $0.state != .destroyed }
        let version = living[random.draw(below: living.count)]
        let change: LifecycleCommand.StateChange
        switch (version.state, random.draw(below: 8)) {
        case (.pendingDestruction, 0): change = .cancelDestruction
        case (.pendingDestruction, 1): change = .destroy(evenIfUsed: false)
        case (.pendingDestruction, 2) where usesDetails: return .lifecycle(.cancelAndDisable(key.name))
        case (.pendingDestruction, _): return nil
        case (.active, 0..<5) where key.isImported:
            let fingerprint = [UInt8](repeating: 1, count: KeyCommand.ImportVersion.fingerprintSize)
            return wrapper.makeVersion(of: key.tenant).map {
                .importVersion(.init(name: key.name, expected: key.generation, wrapped: $0, fingerprint: fingerprint))
            }
        case (.active, 0..<5):
            let isAutomatic = usesDetails && random.draw(below: 2) == 0
            let hasSchedules = usesDetails && wrapper.view.featureLevel >= FeatureLevel.awsSchedulesAndGrants
            let asked: RotationCause = hasSchedules && key.generation % 3 > 0 ? .requestBesideSchedule : .request
            return wrapper.makeVersion(of: key.tenant).map {
                .rotateKey(key.name, expected: key.generation, wrapped: $0, cause: isAutomatic ? .policy : asked)
            }
        default:
            let wait = Int64(1 + random.draw(below: 20)) * Milliseconds.minute
            change = .scheduleDestruction(wait: wait, evenIfUsed: false)
        }
        return .lifecycle(.changeState(key.name, version: version.state == .active ? nil : version.number, change))
    }

    /// Destroys the disks of former holders that cannot confirm their wipe, and vouches for that. Without the
    /// directory's controllers none can.
    func attestWipes() {
        for placement in plan.placements {
            let group = placement.group
            guard let history = checker.groups[group]?.wraps else { continue }
            for former in history.view.lifecycle.formerHolders where former.wipe.confirmedAt == nil {
                let replica = ReplicaID(former.wipe.replica)
                let node = node(SimulatedNode.number(of: replica))
                let isGone = node.replica != replica || target.dead.contains(node.number)
                guard isGone || !plan.isReconfigured && node.epochKeys[group] == nil,
                    streams[.operators].draw(below: 15) == 0
                        || node.formerReplicas.contains(replica) && hasOverlookedEpochKey(node, in: group, history),
                    let leader = leader(of: group), !node.hasRemnant(of: group), !node.keepsReplica(of: group)
                else { continue }
                // A disk with which the node has rejoined is not destroyed, so the node must not object.
                if node.formerReplicas.contains(replica), node.hasStrayEpochKeys(of: group) {
                    events.note(.attestationAwaitedEpochKey)
                    continue
                }
                history.lostDisks[replica] = nil
                if node.replica == replica { node.epochKeys[group] = nil }
                request(.lifecycle(.attestWipe(replica: replica.rawValue, by: "operator")), of: group, at: leader)
            }
        }
    }

    /// Operators aim at this moment: the node has the key of a retired epoch whose wipes do not name it.
    private func hasOverlookedEpochKey(_ node: SimulatedNode, in group: GroupID, _ history: WrapHistory) -> Bool {
        guard let store = node.epochKeys[group] else { return false }
        return store.keys.compactMap(history.view.epoch).contains { epoch in
            epoch.state == .retired && !epoch.wipes.isEmpty
                && !epoch.wipes.contains { $0.replica == node.replica.rawValue }
        }
    }

    func request(
        _ body: KeyCommand.Body, expecting key: KeyID? = nil, overriding clusters: [String] = [],
        generation: UInt64 = 0, of group: GroupID,
        at node: SimulatedNode
    ) {
        let command = noteRequest(
            body, expecting: key, overriding: clusters, generation: generation, of: group, at: node)
        submit(KeyCommandCodec.encode(command), to: group, at: node, for: .maintenance { _ in })
    }

    /// Makes an operator's command, and tells the checker when it was asked for.
    func noteRequest(
        _ body: KeyCommand.Body, expecting key: KeyID? = nil, overriding clusters: [String] = [],
        generation: UInt64 = 0, of group: GroupID, at node: SimulatedNode
    ) -> KeyCommand {
        record(.management, node, about: group, body.words)
        // The number tells equal requests apart in the log.
        var header = CommandHeader(proposedAt: node.clock.date(now), principal: "operator/\(lastOperation)")
        header.expectedKey = key
        header.expectedGeneration = generation
        header.overriddenClusters = clusters
        header.evenIfCached = disregardsCaches(in: body, of: group, at: node)
        let whole = KeyCommand(body, header: header)
        let payload = KeyCommandCodec.encode(whole)
        checker.groups[group]?.wraps.transit.requests[payload] = (whole, now)
        if case .lifecycle(let command) = body { checker.groups[group]?.wraps.requests[payload] = (command, now) }
        return whole
    }
}
