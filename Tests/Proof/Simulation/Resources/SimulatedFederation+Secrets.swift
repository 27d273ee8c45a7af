import Bytes
import KeyModel
import KeyReplication
import Raft

/// Callers who write, delete and destroy a few secrets at any node, and I53.
extension SimulatedFederation {
    private var random: RandomStream { streams[.resources] }

    func operateSecrets() {
        guard phase == .trouble, let group = plan.placements.first?.group else { return }
        schedule(at: now + random.milliseconds(30..<200)) { self.operateSecrets() }
        guard checker.groups[group]?.mayLoseItsRows == false, !target.isUpgrading,
            let node = anyNode(in: group, by: random),
            let wrapper = wrapper(at: node, group), usesKeyDetails(in: wrapper.view), !wrapper.view.tenants.isEmpty
        else { return }
        let tenants = wrapper.view.tenants.map(\.name)
        let tenant = tenants[random.draw(below: tenants.count)]
        let path = "secret/s\(random.draw(below: 2))"
        let present = wrapper.view.resource(ResourceID(secret: path, of: tenant)).flatMap { Secret(body: $0.body) }
        if let row = wrapper.view.resource(ResourceID(secretSchedule: path, of: tenant)), random.draw(below: 12) == 0 {
            return stopSchedule(row, in: group, at: node)
        }
        let numbers = VersionSet((0..<2).map { _ in UInt64(random.draw(below: Int(present?.currentVersion ?? 0) + 2)) })
        var parts: [ResourcePart] = []
        let change: SecretCommand.Change?
        switch (present, random.draw(below: 16)) {
        case (let secret?, 0): change = .destroy(secret.id, nil)
        case (let secret?, 1...2): change = .destroy(secret.id, numbers)
        case (_, 3): change = .delete(random.draw(below: 2) == 0 ? nil : numbers)
        case (_, 4): change = .undelete(numbers)
        default: change = nextUpdate(after: present, of: tenant, by: wrapper, parts: &parts).map { .update($0) }
        }
        guard let change else { return }
        let command = SecretCommand(change, at: path, in: "secret", of: tenant, if: [])
        proposeSecret(
            (parts.map { .resources([.putPart($0)]) } + [.secret(command)])[...], to: group, at: node, by: random)
    }

    /// An update that only adds a version. An uploaded value comes with its parts.
    func newVersion(of tenant: TenantName, by wrapper: SymbolicWrapper, mayUpload: Bool, drawing random: RandomStream)
        -> (update: SecretCommand.Update, parts: [ResourcePart])?
    {
        guard let dataKey = wrapper.makeVersion(of: tenant), let tenantKey = wrapper.view.tenant(tenant)?.current else {
            return nil
        }
        let id = SecretID(high: random.next(), low: random.next())
        let bytes = [UInt8](bigEndian: random.next())
        let body = StoredBody(describing: bytes)
        let isUploaded = mayUpload && random.draw(below: 4) == 0
        let parts = isUploaded ? body.parts(of: bytes, for: ResourceID(secretValue: id, of: tenant)) : []
        let value = SecretCommand.Value(
            dataKey: dataKey, tenantKeyTag: tenantKey.wrapTag, body: body, bytes: parts.isEmpty ? bytes : [])
        var update = SecretCommand.Update(secretID: id)
        update.version = SecretCommand.NewVersion(id: id, value: value)
        update.rights = .all
        return (update, parts)
    }

    private func nextUpdate(
        after present: Secret?, of tenant: TenantName, by wrapper: SymbolicWrapper, parts: inout [ResourcePart]
    ) -> SecretCommand.Update? {
        guard let made = newVersion(of: tenant, by: wrapper, mayUpload: true, drawing: random) else { return nil }
        var update = made.update
        parts = made.parts
        switch random.draw(below: 8) {
        case 0...1: update.cas = present?.currentVersion ?? 0
        case 2: update.settings.maximumVersions = UInt32(random.draw(below: 4))
        case 3: update.version?.basis = present?.versions.last?.id
        case 4:
            update.cas = present?.currentVersion ?? 0
            update.imported = SecretCommand.Import()
            update.imported?.number = (present?.currentVersion ?? 0) + 1 + UInt64(random.draw(below: 3))
        case 5...6: if plan.faults.contains(.schedules) { startSchedule(with: &update, by: wrapper) }
        default: break
        }
        return update
    }

    /// A write goes on after its upload even if a recovery has come in between: the state machine must notice that.
    func proposeSecret(
        _ bodies: ArraySlice<KeyCommand.Body>, to group: GroupID, at node: SimulatedNode, by random: RandomStream
    ) {
        guard let body = bodies.first, node.condition == .running, node.place(of: group) != nil,
            checker.groups[group]?.mayLoseItsRows == false
        else { return }
        record(.management, node, about: group, body.words)
        var header = CommandHeader(proposedAt: node.clock.date(now), principal: servicePrincipal)
        if bodies.count == 1 {
            header.idempotency = Idempotency(key: [UInt8](bigEndian: random.next()), requestDigest: [1])
        }
        let payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
        if bodies.count == 1, random.draw(below: 6) == 0 { retryLater(payload, in: group, wrappedAt: node, by: random) }
        let purpose = Purpose.maintenance { [unowned self] isAccepted in
            guard isAccepted, bodies.count > 1 else { return }
            schedule(at: now + random.milliseconds(1..<400)) {
                guard self.phase == .trouble else { return }
                self.proposeSecret(bodies.dropFirst(), to: group, at: node, by: random)
            }
        }
        submit(payload, to: group, at: node, for: purpose)
    }

    // MARK: Checking

    /// Takes in the entry of a secret's command, whether it was accepted or refused.
    func follow(_ command: SecretCommand, _ outcome: CommandOutcome, payload: [UInt8], in wraps: WrapHistory) {
        let hasLostCAS = outcome == .rejected(.coded(Refusal(.secretCASMismatch)))
        guard outcome.refusal == nil || hasLostCAS else { return }
        guard wraps.resources.secrets.answered.insert(payload).inserted else {
            return events.note(.secretWriteRepeated)
        }
        guard wraps.isFollowed else { return }
        let present = wraps.resources.secrets.known[command.resourceID]
        if hasLostCAS, case .update(let update) = command.change {
            events.note(.secretConflict)
            return checker.require(update.cas != present?.current ?? 0, "I53", "the right cas of a write is refused")
        }
        wraps.resources.areBodiesUnchecked = true
        var next = present
        var erased: [SymbolicKey] = []
        switch command.change {
        case .update(let update):
            checkConditions(of: update, on: present)
            followSchedule(in: update, of: command.resourceID, in: wraps)
            next = present ?? SecretHistory.Known(id: update.secretID)
            erased = next?.apply(update) ?? []
            if !erased.isEmpty { events.note(.secretVersionDropped) }
            checker.require(outcome.secretVersion?.number == next?.current, "I53", "a write is told another version")
        case .delete(let numbers): next?.setDeleted(true, numbers ?? VersionSet([present?.current ?? 0]))
        case .undelete(let numbers): next?.setDeleted(false, numbers)
        case .destroy(let id, let numbers):
            checker.require(present?.id ?? id == id, "I53", "a destruction has hit a later secret of the same path")
            erased = next?.destroy(numbers) ?? []
            if numbers == nil { next = nil }
            if numbers == nil { wraps.resources.secrets.schedules[command.resourceID] = nil }
            if next != present {
                events.note(.secretDestroyed)
                wraps.resources.secrets.receiptEpochs.append(wraps.resources.currentEpoch)
            }
        case .discardUpload: break
        }
        wraps.resources.secrets.known[command.resourceID] = next
        let epoch = wraps.resources.currentEpoch
        wraps.resources.erasures += erased.map { .init(key: $0, epoch: epoch, isUrgent: false) }
    }

    private func checkConditions(of update: SecretCommand.Update, on present: SecretHistory.Known?) {
        let current = present?.versions.last
        checker.require(update.cas ?? current?.number ?? 0 == current?.number ?? 0, "I53", "a wrong cas is accepted")
        guard let basis = update.version?.basis else { return }
        let isReadable = current?.key != nil && current?.isDeleted == false
        checker.require(current?.id == basis && isReadable, "I53", "a patch has overwritten another write")
    }

    /// I53: the rows have exactly the versions, values and receipts that accepted entries have left.
    func checkSecrets(by wrapper: SymbolicWrapper) {
        let expected = wrapper.history.resources.secrets
        let view = wrapper.history.view
        let shown = view.secrets { try? wrapper.openDataKey(of: $0) }
        checker.require(shown == expected.known, "I53", "a secret is not as its entries have left it, or does not open")
        let values = expected.known.values.reduce(0) { $0 + $1.versions.count { $0.key != nil } }
        checker.require(view.resourceCount(of: .secretValue) == values, "I53", "a value is there that no secret lists")
        checker.require(view.secretReceiptEpochs == expected.receiptEpochs, "I53", "a receipt is missing or wrong")
        if plan.faults.contains(.schedules) { checkSchedules(in: wrapper.history) }
    }

    /// Destroys the current version of one secret again, and removes another one. The removal of a third one is dated
    /// before its versions, like one from an earlier history.
    func secretDestructions(toRedoIn view: KeyView) -> [RepeatedChange] {
        let secrets = view.secrets { $0.dataKey?.inner }.sorted { $0.key < $1.key }.prefix(3)
        return secrets.enumerated().compactMap { place, known -> RepeatedChange? in
            guard let secret = view.resource(known.key).flatMap({ Secret(body: $0.body) }) else { return nil }
            let numbers = place == 0 ? VersionSet([secret.currentVersion]) : nil
            let period = place == 2 ? Self.periodBeforeAllWrites : secret.writingPeriod(of: numbers, now: 0)
            if place == 1 { disaster.secretsToRemove.insert(secret.id) }
            return .destroySecret(known.key, secret.id, numbers, writtenIn: period)
        }
    }

    private static let periodBeforeAllWrites: ClosedRange<Int64> = (-1)...(-1)

    /// I38: a redo leaves no value of what it has destroyed, and removes no secret that was written afterwards.
    func checkRedoneSecrets(_ changes: [RepeatedChange], in view: KeyView) {
        let secrets = view.secrets { $0.dataKey?.inner }
        for case .destroySecret(let id, let secretID, let numbers, let period) in changes {
            guard period != Self.periodBeforeAllWrites else {
                let isSpared = secrets[id] != nil || disaster.secretsToRemove.contains(secretID)
                if isSpared, secrets[id] == nil { events.note(.sparedSecretRemovedByRival) }
                checker.require(isSpared, "I38", "a redo has removed a secret that was written afterwards")
                continue
            }
            events.note(.secretDestructionRedone)
            let left = secrets[id]?.versions.contains { $0.key != nil && numbers?.contains($0.number) != false }
            checker.require(left != true, "I38", "a redo has left a destroyed version of a secret")
        }
    }
}
