import KeyModel
import KeyReplication
import Raft
import Storage

/// I43 to I45: the rows have exactly the resources that accepted entries have made, none expires early, and a deleted
/// data key is erased.
extension SimulatedFederation {
    // MARK: Following entries

    /// Takes in an entry, whether it was accepted or refused.
    func followResources(entryAt index: LogIndex, of known: GroupHistory) {
        guard case .key(let outcome) = known.outcomes[index] else { return }
        let wraps = known.wraps
        if case .rejected(.coded(let refusal)) = outcome, refusal.reason == .labelTaken { events.note(.labelRefused) }
        if case .resources = outcome, let payload = known.applied[index]?.payload,
            wraps.resources.isRepeated(accepting: payload)
        {
            // The rows are compared as if this entry had not come, so a second effect fails I43.
            return events.note(.resourceWriteRepeated)
        }
        let payload = known.applied[index]?.payload ?? []
        guard let command = try? KeyCommandCodec.decode(payload) else { return }
        if case .secret(let secret) = command.body { return follow(secret, outcome, payload: payload, in: wraps) }
        if followStop(command, outcome, payload: payload, in: wraps) { return }
        guard wraps.isFollowed else { return }
        if case .epoch(let epoch) = outcome, epoch.state == .active {
            wraps.resources.currentEpoch = max(wraps.resources.currentEpoch, epoch.number)
        }
        switch (command.body, outcome) {
        case (.resources(let changes), .resources(let generation)):
            let askedAt = wraps.resources.askedAt[payload] ?? 0
            for change in changes { follow(change, generation, header: command.header, askedAt: askedAt, in: wraps) }
            wraps.resources.highestGeneration = max(wraps.resources.highestGeneration, generation)
            wraps.resources.areBodiesUnchecked = true
        case (.resources(let changes), .rejected(.coded(let refusal))) where refusal.reason == .resourceChanged:
            events.note(.resourceConflict)
            let mayConflict = changes.contains { change in
                let present = wraps.resources.known[change.id]
                guard let expected = change.expectedGeneration else { return false }
                if wraps.view.mayHaveDetached(change.id) { return true }
                return present?.mayHaveExpired == true || present?.resource.generation ?? 0 != expected
            }
            checker.require(mayConflict, "I43", "entry \(index.rawValue) is refused for a conflict that there is not")
        case (.maintenance(.expireResources(let ids)), .accepted):
            if ids.isEmpty { events.note(.uploadAbandoned) }
            for id in ids where now >= wraps.resources.known[id]?.expirableFrom ?? .max {
                wraps.resources.known[id]?.mayHaveExpired = true
            }
            wraps.resources.areBodiesUnchecked = true
        case (.maintenance(.rewrap), .accepted) where !command.body.resourceIDs.isEmpty:
            events.note(.dataKeyRewrapped)
            if command.body.resourceIDs.contains(where: { $0.accessKeyName != nil }) {
                events.note(.credentialRewrapped)
            }
        default: followKeyDetails(command, outcome, in: wraps)
        }
    }

    private func followKeyDetails(_ command: KeyCommand, _ outcome: CommandOutcome, in wraps: WrapHistory) {
        switch (command.body, outcome) {
        // I17 covers the creations that have an idempotency key.
        case (.createKey(let creation), _) where command.header.idempotency == nil: follow(creation, outcome, in: wraps)
        case (.access(let access), .accepted): followGrants(access, proposedAt: command.header.proposedAt, in: wraps)
        case (.changeTags, .updated(let key)) where key.tags.count > 1: events.note(.tagsMerged)
        case (.rotateKey(_, let expected, _, let cause), .updated(let key)) where key.generation > expected:
            if cause == .policy { events.note(.rotatedAutomatically) }
            checker.require(key.versions.last?.cause == cause, "I50", "a rotation of \(key.name) has the wrong mark")
        default: break
        }
    }

    private func follow(
        _ change: ResourceChange, _ generation: UInt64, header: CommandHeader, askedAt: UInt64, in wraps: WrapHistory
    ) {
        guard let expected = change.expectedGeneration else { return events.note(.resourcePartStored) }
        let id = change.id
        if expected == 0, wraps.resources.known[id]?.mayHaveExpired == true { noteExpiry(of: id, in: wraps) }
        if expected == 0, wraps.view.mayHaveDetached(id) { wraps.resources.known[id] = nil }
        let present = wraps.resources.known[id]?.resource
        checker.require(present?.generation ?? 0 == expected, "I43", "a write to \(id.path) has overwritten another")
        switch change {
        case .put(var resource, _):
            checker.require(
                generation > wraps.resources.highestGeneration, "I43", "\(id.path) has a generation of before")
            resource.generation = generation
            wraps.resources.dropDataKey(of: id, for: resource.dataKey)
            var next = ResourceHistory.Known(resource: resource)
            if id.has(.deletedAtExpiry), let end = resource.expiresAt {
                // Apply may count the wait from the group's clock, which can be a minute ahead of the proposer's.
                let wait = UInt64(clamping: end - header.proposedAt - Milliseconds.minute)
                let fastest = machines.map(\.clock.rate).max() ?? 1000
                let isSameEnd = present?.expiresAt == end
                next.expirableFrom = isSameEnd ? 0 : askedAt + wait * SimulatedClock.millisecond * 1000 / fastest
            }
            wraps.resources.known[id] = next
        case .delete:
            if id.kind == .kmipBinding { events.note(.callerUnbound) }
            if id.kind == .partner { events.note(.partnerRemoved) }
            if let name = id.accessKeyName, wraps.resources.revoked.insert(name).inserted {
                events.note(.credentialRevoked)
            }
            wraps.resources.dropDataKey(of: id)
            wraps.resources.known[id] = nil
        case .require, .putPart: break
        }
    }

    /// The epoch of the expiry itself is not known, so its erasure is checked when it comes, and is not waited for.
    private func noteExpiry(of id: ResourceID, in wraps: WrapHistory) {
        events.note(.resourceExpired)
        guard let key = wraps.resources.known.removeValue(forKey: id)?.resource.dataKey?.inner else { return }
        wraps.resources.erasures.append(.init(key: key, epoch: wraps.resources.currentEpoch, isUrgent: false))
    }

    // MARK: Comparing rows

    /// Compares the newest rows with the entries. `wrapper` has the epoch keys of all surviving holders.
    func checkResources(of group: GroupID, by wrapper: SymbolicWrapper) {
        let wraps = wrapper.history
        let shown = wraps.view.image().resources.filter { !$0.id.isOfSecret }
        checkSecrets(by: wrapper)
        checkAttachments(in: wraps)
        checkCredentials(among: shown, in: wraps)
        checkBindings(in: wraps.view)
        if plan.faults.contains(.objects) { checkLabels(in: wraps.view) }
        checkPartnerRows(in: wraps.view)
        if plan.faults.contains(.leases) { checkLeases(in: wraps.view, of: group) }
        checkGrants(in: wraps)
        for id in wraps.resources.known.keys.sorted() where !shown.contains(where: { $0.id == id }) {
            guard wraps.resources.known[id]?.mayHaveExpired == true else {
                return checker.fail("I44", "the resource \(id.path) is lost, or has expired early")
            }
            noteExpiry(of: id, in: wraps)
        }
        for resource in shown {
            let path = resource.id.path
            guard let known = wraps.resources.known[resource.id]?.resource else {
                return checker.fail("I43", "no entry has made the resource \(path)")
            }
            wraps.resources.known[resource.id]?.mayHaveExpired = false
            let isSame =
                resource.generation == known.generation && resource.body == known.body
                && resource.storedBody == known.storedBody && resource.expiresAt == known.expiresAt
            checker.require(isSame, "I43", "the resource \(path) is not as its latest put left it")
            let opened = try? wrapper.openDataKey(of: resource)
            checker.require(opened == known.dataKey?.inner, "I44", "no holder opens the data key of \(path)")
        }
        wraps.resources.erasures.removeAll { isErased($0, in: group, wraps) }
    }

    /// Checks an erasure once the receipt of a version that was destroyed with it would be complete.
    private func isErased(_ erasure: ResourceHistory.Erasure, in group: GroupID, _ wraps: WrapHistory) -> Bool {
        var destruction = Destruction(unusableSince: 0)
        destruction.destroyedAt = 0
        destruction.lastEpoch = erasure.epoch
        let view = wraps.view
        let receipt = DestructionReceipt(
            destruction, epoch: view.epoch(erasure.epoch), holders: view.holders,
            formerHolders: view.lifecycle.formerHolders)
        guard receipt.goneFromStores != nil else { return false }
        events.note(.dataKeyErased)
        for replica in wraps.holders.sorted() {
            checker.require(
                epochKeys(of: replica, in: group, wraps)?.values.contains { wraps.leads(from: $0, to: erasure.key) }
                    != true, "I45", "an epoch key of \(replica.label) still leads to a deleted data key")
        }
        return true
    }

    /// I44: every stored body of the node's rows is whole in its store.
    func checkStoredBodies(of group: GroupID, at node: SimulatedNode) {
        guard !plan.faults.contains(.bitRot), let view = node.view(of: group),
            let table = try? node.disk.store.table(of: group), view.rules.stage != .discarding
        else { return }
        for resource in view.image().resources {
            guard let body = resource.storedBody else { continue }
            let bytes = try? body.read(for: resource.id, from: TableBodySource(table))
            checker.require(bytes != nil, "I44", "\(node.name) has lost the stored body of \(resource.id.path)")
        }
    }

    /// I36: what is left to do for resources, or nil.
    func pendingResourceWork(in wraps: WrapHistory) -> String? {
        let isExpiryAhead = wraps.resources.known.values.contains {
            $0.resource.expiresAt != nil && $0.resource.id.has(.deletedAtExpiry)
        }
        if isExpiryAhead { return "a resource waits for its expiry" }
        if !wraps.view.uploads.isEmpty { return "an abandoned upload is still there" }
        return wraps.resources.erasures.contains(where: \.isUrgent) ? "a deleted data key is not erased" : nil
    }
}

extension ResourceChange {
    /// Nil for a part.
    fileprivate var expectedGeneration: UInt64? {
        switch self {
        case .put(_, let expected), .delete(_, let expected), .require(_, let expected): expected
        case .putPart: nil
        }
    }
}
