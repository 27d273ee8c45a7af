import Bytes
import KeyModel
import KeyReplication
import Raft

/// Services that write resources in the first placement. They read at any node, so many of their writes conflict.
extension SimulatedFederation {
    private var random: RandomStream { streams[.resources] }

    /// The second tenant has no keys, so only its resources hold its tenant keys.
    private static let resourceTenants = ["acme", "delta"]

    /// Who makes the next proposal. The number tells equal requests apart in the log.
    var servicePrincipal: String { "service/\(lastOperation)" }

    /// Whether callers use attachments, credentials, grants and partial changes of keys in this placement.
    func usesKeyDetails(in view: KeyView?) -> Bool {
        plan.faults.contains(.resources) && view?.featureLevel ?? 0 >= FeatureLevel.partialKeyChanges
    }

    func operateResources() {
        guard phase == .trouble, let group = plan.placements.first?.group else { return }
        schedule(at: now + random.milliseconds(10..<120)) { self.operateResources() }
        guard checker.groups[group]?.mayLoseItsRows == false, !target.isUpgrading,
            let node = anyNode(in: group, by: random),
            let wrapper = wrapper(at: node, group),
            let tenant = try? TenantName(Self.resourceTenants[random.draw(below: Self.resourceTenants.count)])
        else { return }
        let view = wrapper.view
        var bodies: [KeyCommand.Body] = []
        if view.featureLevel < FeatureLevel.resources {
            bodies = [.raiseFeatureLevel(FeatureLevel.resources)]
        } else if view.tenant(tenant) == nil {
            let wrapped = view.epochStatus.current.flatMap { try? wrapper.makeTenantKey(.first, of: tenant, under: $0) }
            bodies = wrapped.map { [.putTenantKey(.init(tenant: tenant, number: .first, wrapped: $0))] } ?? []
        } else {
            bodies = nextEntries(of: tenant, by: wrapper, date: node.clock.date(now)).map { .resources($0) }
        }
        propose(bodies[...], to: group, at: node, by: random)
    }

    /// Changes credentials, and the attachments and grants of the keys that operators make and destroy.
    func operateKeyDetails() {
        guard phase == .trouble, let group = plan.placements.first?.group else { return }
        schedule(at: now + random.milliseconds(20..<160)) { self.operateKeyDetails() }
        guard checker.groups[group]?.mayLoseItsRows == false, !target.isUpgrading,
            let node = anyNode(in: group, by: random),
            let wrapper = wrapper(at: node, group), usesKeyDetails(in: wrapper.view), !wrapper.view.tenants.isEmpty
        else { return }
        let view = wrapper.view
        let keys = view.image().keys.filter { $0.name.key.hasPrefix("d") }
        let key = keys.isEmpty ? nil : keys[random.draw(below: keys.count)]
        let body: KeyCommand.Body?
        switch (key, random.draw(below: 8)) {
        case (let key?, 0): body = repeatedCreation(of: key, by: wrapper)
        case (let key?, 1...2) where !key.isDestroyed: body = nextAnnotation(of: key, in: view)
        case (let key?, 3...5): body = nextGrantChange(on: key, in: view)
        default:
            let tenant = view.tenants.map(\.name).sorted()[random.draw(below: view.tenants.count)]
            body = nextCredentialChange(of: tenant, by: wrapper, date: node.clock.date(now))
        }
        if let body { propose([body], to: group, at: node, by: random) }
        if random.draw(below: 4) == 0, let body = nextBindingChange(in: view) {
            propose([body], to: group, at: node, by: random)
        }
        if random.draw(below: 4) == 0, let body = nextPartnerChange(in: view) {
            propose([body], to: group, at: node, by: random)
        }
    }

    /// The entries of one write: perhaps parts, and then one or two changes.
    private func nextEntries(of tenant: TenantName, by wrapper: SymbolicWrapper, date: Int64) -> [[ResourceChange]] {
        // The further kinds have one name each, so that their writes meet as often as the others.
        let isFurtherKind = random.draw(below: 3) == 0
        let kinds = isFurtherKind ? ResourceHistory.kindsOfShippedTraits : ResourceHistory.kinds
        let kind = kinds[random.draw(below: kinds.count)]
        guard !kind.has(.needsApproval) || wrapper.view.approvers.isEmpty else { return [] }
        let number = isFurtherKind ? 0 : random.draw(below: 3)
        let id = ResourceID(kind: kind.number, tenant: tenant, name: "r\(number)")
        let present = wrapper.view.resource(id)
        let expected = present?.generation ?? 0
        if present != nil, random.draw(below: 8) == 0 { return [[.delete(id, expectedGeneration: expected)]] }
        var resource = present ?? Resource(id)
        resource.body = [UInt8](bigEndian: random.next())
        // Passwords get end dates too, and must outlive them.
        resource.expiresAt = date + Int64(2 + random.draw(below: 20)) * Milliseconds.minute
        var parts: [ResourceChange] = []
        if present == nil || random.draw(below: 4) == 0 {
            resource.dataKey = wrapper.makeVersion(of: tenant)
            if !kind.has(.inMemory) { parts = newStoredBody(for: &resource) }
        }
        var changes = [ResourceChange.put(resource, expectedGeneration: expected)]
        if random.draw(below: 4) == 0 { changes.append(changeWithoutTenant(in: wrapper.view)) }
        guard parts.count > 1 || random.draw(below: 3) == 0 else { return [parts + changes] }
        return parts.map { [$0] } + [changes]
    }

    /// Few bodies have two parts, because a full part is slow to simulate.
    private func newStoredBody(for resource: inout Resource) -> [ResourceChange] {
        let padding = random.draw(below: 12) == 0 ? ResourceLimits.partBytes : 0
        let bytes = [UInt8](bigEndian: random.next()) + [UInt8](repeating: 0, count: padding)
        let body = StoredBody(describing: bytes)
        resource.storedBody = body
        return body.parts(of: bytes, for: resource.id).map { .putPart($0) }
    }

    /// A second change, which shows whether an entry applies all or nothing.
    private func changeWithoutTenant(in view: KeyView) -> ResourceChange {
        let id = ResourceID(kind: ResourceHistory.password.number, tenant: nil, name: "shared")
        let expected = view.resource(id)?.generation ?? 0
        switch random.draw(below: 3) {
        case 0: return .delete(id, expectedGeneration: expected)
        case 1: return .require(id, expectedGeneration: expected)
        default: return .put(Resource(id, body: [UInt8](bigEndian: random.next())), expectedGeneration: expected)
        }
    }

    /// Proposes one entry as a service does.
    func proposeWrite(_ changes: [ResourceChange], to group: GroupID, at node: SimulatedNode, by random: RandomStream) {
        propose([.resources(changes)], to: group, at: node, by: random)
    }

    /// Proposes each command after the one before was accepted. A writer who fails in between abandons its upload.
    private func propose(
        _ bodies: ArraySlice<KeyCommand.Body>, to group: GroupID, at node: SimulatedNode, by random: RandomStream
    ) {
        guard let body = bodies.first, node.condition == .running, node.place(of: group) != nil,
            checker.groups[group]?.mayLoseItsRows == false
        else { return }
        record(.management, node, about: group, body.words)
        var header = CommandHeader(proposedAt: node.clock.date(now), principal: servicePrincipal)
        // Without its idempotency key, a late copy of a creation would bring a deleted resource back.
        if case .resources = body, bodies.count == 1 {
            header.idempotency = Idempotency(key: [UInt8](bigEndian: random.next()), requestDigest: [1])
        }
        let payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
        // The wraps in the command belong to the history of this node, which a recovery may have abandoned.
        let history = checker.groups[group, on: node.replica]?.number
        if header.idempotency != nil {
            checker.groups[group]?.wraps.resources.wasAccepted[payload] = false
            if random.draw(below: 6) == 0 { retryLater(payload, in: group, wrappedAt: node, by: random) }
        }
        checker.groups[group]?.wraps.resources.askedAt[payload] = now
        let purpose = Purpose.maintenance { [unowned self] isAccepted in
            guard isAccepted, bodies.count > 1, random.draw(below: 6) > 0 else { return }
            schedule(at: now + random.milliseconds(1..<20)) {
                // Another history may have given the tenant key's number to other material.
                guard self.checker.groups[group, on: node.replica]?.number == history else { return }
                self.propose(bodies.dropFirst(), to: group, at: node, by: random)
            }
        }
        submit(payload, to: group, at: node, for: purpose)
    }

    /// Proposes a write again, as a service does that has not learned the outcome. Other writes come in between.
    ///
    /// A real node proposes only what it has wrapped itself, so the node must have the tenant keys of the first one.
    /// Otherwise a recovery could keep its shorter log, in which their numbers stand for other material.
    func retryLater(_ payload: [UInt8], in group: GroupID, wrappedAt first: SimulatedNode, by random: RandomStream) {
        let history = checker.groups[group, on: first.replica]?.number
        let isOfAbandonedHistory = checker.groups.isAbandoned(group, on: first.replica)
        let tenants = first.view(of: group)?.tenants ?? []
        schedule(at: now + random.milliseconds(100..<2000)) {
            guard self.phase == .trouble, let known = self.checker.groups[group], !known.mayLoseItsRows,
                let node = self.anyNode(in: group, by: random), let view = node.view(of: group)
            else { return }
            guard known.number == history else {
                if isOfAbandonedHistory { self.events.note(.abandonedWrapNotRepeated) }
                return
            }
            guard view.hasReachedKeys(of: tenants) else { return self.events.note(.retryAwaitedTenantKey) }
            self.record(.management, node, about: group, "resources again")
            self.submit(payload, to: group, at: node, for: .maintenance { _ in })
        }
    }
}

extension KeyView {
    /// Whether the rows have the newest key of each tenant, or a later one.
    fileprivate func hasReachedKeys(of tenants: [Tenant]) -> Bool {
        tenants.allSatisfy { wanted in
            guard let number = wanted.current?.number else { return true }
            return tenant(wanted.name)?.keys.contains { $0.number >= number } == true
        }
    }
}
