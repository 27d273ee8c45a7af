import KeyModel
import KeyReplication
import Raft

/// The operators of both sides. They act at any node, by its rows, and wait for no answer.
extension SimulatedPartnership {
    private var random: RandomStream { streams[.partners] }

    static let requester = "spiffe://simulation/partnership/"
    /// What the names of the published keys begin with.
    static let keyPrefix = "shared"
    /// A jurisdiction that no placement allows.
    static let forbiddenLaw = "XX"

    private static let approver = Approver(principal: "spiffe://simulation/approver/a1", publicKey: [1])
    private static let leaseMinutes: [Int64] = [3, 10, 30]

    /// The keys that the owner publishes, by name.
    func sharedKeys(in view: KeyView) -> [Key] {
        view.keys(withPrefix: "\(owner.placement.name)/acme/\(Self.keyPrefix)", limit: 1000).map(\.key)
    }

    // MARK: The owner

    func operateOwner() {
        guard !owner.federation.target.isUpgrading, let holder = owner.anyHolder(by: random) else { return }
        if let body = preparation(in: holder.view) {
            perhapsPileUpBacklog(before: body, at: holder)
            propose(body, as: "admin", at: holder, of: owner)
        } else if let body = isTroubled ? nextChange(at: holder) : nextRepair(in: holder.view), !isOverloaded(owner) {
            perhapsDelaying(body) { owner.federation.request(body, of: owner.group, at: holder.node) }
        }
    }

    /// Approvers stay only until the keys are published, because they would hold up the other operators.
    private func preparation(in view: KeyView) -> KeyCommand.Body? {
        guard view.featureLevel >= FeatureLevel.publications else {
            return .raiseFeatureLevel(FeatureLevel.publications)
        }
        let waiting = view.approvalRequests.last {
            $0.requester.hasPrefix(Self.requester) && $0.state(under: view.approvers) == .pending
        }
        // A date that has jumped can make a request look open that is not.
        if let waiting, random.draw(below: 4) > 0 {
            owner.known?.wraps.approvals.requesters[waiting.id] = waiting.requester
            let vote = SymbolicVerifier().vote(on: waiting.id, approves: true, by: Self.approver.publicKey)
            return .access(.vote(request: waiting.id, vote))
        }
        if waiting == nil, let rejection = rejectionForRoom(in: view) { return rejection }
        if let revocation = revocationAfterApproval(in: view) { return revocation }
        if let removal = removalAfterRequest(in: view) { return removal }
        let isAllowed = view.partner(named: subscriber.name)?.operatedUnder.contains(Self.forbiddenLaw) == false
        let living = sharedKeys(in: view).filter { !$0.versions.allSatisfy(\.state.isEnding) }
        let unpublished = living.first { $0.publication(to: subscriber.name)?.state != .active }
        var approvers = ApproverSet(cluster: SimulationPlan.cluster, group: owner.group.rawValue)
        guard view.approvers.isEmpty else {
            let next = unpublished ?? living.first { $0.publication(to: subscriber.name)?.terms != terms(of: $0) }
            guard isTroubled, isAllowed, let next else { return .access(.setApprovers(approvers)) }
            return .publication(.publish(next.name, partner: subscriber.name, terms(of: next)))
        }
        if !isAllowed, !isTroubled || view.partner(named: subscriber.name) == nil || strikes(oneIn: 5, by: random) {
            return adding(subscriber, operatedUnder: "EU", to: view)
        }
        guard isTroubled, isAllowed, let key = unpublished, key.publications.isEmpty || strikes(oneIn: 6, by: random)
        else {
            return nil
        }
        approvers.members = [Self.approver]
        approvers.required = 1
        return .access(.setApprovers(approvers))
    }

    /// Other operators never come back for their approval. Their requests can leave no room for the one that removes
    /// the approvers.
    private func rejectionForRoom(in view: KeyView) -> KeyCommand.Body? {
        let open = view.approvalRequests.filter { $0.state(under: view.approvers) != .rejected }
        guard isLongAfterFaults(at: owner), open.count >= ApprovalRequest.most,
            let request = open.last(where: { !$0.requester.hasPrefix(Self.requester) })
        else { return nil }
        let vote = SymbolicVerifier().vote(on: request.id, approves: false, by: Self.approver.publicKey)
        return .access(.vote(request: request.id, vote))
    }

    func isLongAfterFaults(at side: Side) -> Bool {
        !isTroubled && now > side.federation.healingSince + 10_000_000_000
    }

    /// An approval is for one command, so the terms change only every few seconds.
    private func terms(of key: Key) -> PublicationTerms {
        let minutes = Self.leaseMinutes[Int((key.id.low &+ now / 5_000_000_000) % UInt64(Self.leaseMinutes.count))]
        return PublicationTerms(actions: [.encrypt, .decrypt], leaseLength: minutes * Milliseconds.minute)
    }

    private func nextChange(at holder: SimulatedHolder) -> KeyCommand.Body? {
        guard let wrapper = owner.federation.wrapper(at: holder.node, owner.group) else { return nil }
        let all = sharedKeys(in: holder.view)
        let living = all.filter { !$0.isDestroyed }
        guard living.count >= 2 else {
            let text = "\(owner.placement.name)/acme/\(Self.keyPrefix)\(all.count)"
            guard let name = try? KeyName(parsing: text), let wrapped = wrapper.makeVersion(of: name.tenant) else {
                return nil
            }
            let id = KeyID(high: random.next(), low: random.next())
            var creation = KeyCommand.CreateKey(id: id, name: name, algorithm: .aes256, wrapped: wrapped)
            creation.specification.isExportable = true
            return .createKey(creation)
        }
        let key = living[random.draw(below: living.count)]
        if owner.federation.plan.faults.contains(.caches), streams[.caches].draw(below: 6) == 0 {
            return .lifecycle(.setCaching(key.name, SimulatedFederation.drawCachePolicy(by: streams[.caches])))
        }
        switch random.draw(below: 80) {
        case 0: return .publication(.revoke(key.name, partner: subscriber.name))
        case 1: return adding(subscriber, operatedUnder: Self.forbiddenLaw, to: holder.view)
        case 2, 3: return .disableKey(key.name)
        case 4: return .lifecycle(.setFloor(key.name, key.floor == .first ? key.primary : .first))
        case 5: return .lifecycle(.requestTurnover(tenantKeys: true))
        case 6, 7: return key.pendingVersion.map { .publication(.waivePartners(key.name, $0.number)) }
        case 8..<40 where !key.isEnabled: return .enableKey(key.name)
        case 8..<50:
            if let pending = key.pendingVersion { return .activateVersion(key.name, pending.number) }
            return wrapper.makeVersion(of: key.tenant).map {
                .rotateKey(key.name, expected: key.generation, wrapped: $0)
            }
        default: return nextEnding(of: key).map { .lifecycle($0) }
        }
    }

    private func nextEnding(of key: Key) -> LifecycleCommand? {
        let living = key.versions.filter { $0.state != .destroyed }
        let version = living[random.draw(below: living.count)]
        let wait = Int64(1 + random.draw(below: 20)) * Milliseconds.minute
        let schedule = LifecycleCommand.StateChange.scheduleDestruction(wait: wait, evenIfUsed: true)
        switch (version.state, random.draw(below: 10)) {
        case (.pendingDestruction, 0..<3): return .changeState(key.name, version: version.number, .cancelDestruction)
        case (.pendingDestruction, _):
            return .changeState(key.name, version: version.number, .destroy(evenIfUsed: true))
        case (.active, 0): return .changeState(key.name, version: nil, schedule)
        case (.deactivated, _): return .changeState(key.name, version: version.number, schedule)
        default: return nil
        }
    }

    /// After the faults operators complete rotations. They attest wipes only after a disaster, which may have cost the
    /// subscription that would report them.
    private func nextRepair(in view: KeyView) -> KeyCommand.Body? {
        let keys = sharedKeys(in: view)
        if let key = keys.first(where: { $0.isEnabled && $0.pendingVersion != nil }), let pending = key.pendingVersion,
            key.awaitedPartners.isEmpty
        {
            return .activateVersion(key.name, pending.number)
        }
        let hasWaited = now > owner.federation.healingSince + 8_000_000_000
        guard hasHadDisaster, hasWaited, keys.contains(where: \.hasOpenPartnerWipe) else { return nil }
        return .publication(.attestWipe(partner: subscriber.name, key: nil))
    }

    // MARK: The subscriber

    func operateSubscriber() {
        guard isTroubled else { return removeDivergedCopy() }
        guard let holder = subscriber.anyHolder(by: random), let body = nextSubscriberRequest(in: holder.view) else {
            return
        }
        propose(body, as: "admin", at: holder, of: subscriber)
    }

    /// A diverged copy can have other material under the number of a version that the owner has destroyed. Its reports
    /// name only the number, so they void every attestation until the subscriber removes the copy.
    private func removeDivergedCopy() {
        guard isLongAfterFaults(at: owner), let ownerView = owner.view, let view = subscriber.view else { return }
        for key in sharedKeys(in: ownerView) {
            for subscription in view.subscriptions where subscription.source == key.name && subscription.hasDiverged {
                // The removal must not hide a copy that fails to follow its owner.
                guard let copy = view.subscription(named: subscription.name)?.copy,
                    key.awaitsWipeOfOtherMaterial(in: copy), lag(of: subscription, with: copy, behind: key) == nil,
                    let holder = subscriber.anyHolder(by: random)
                else { continue }
                let removal = PublicationCommand.unsubscribe(subscription.name, evenIfUsed: true, reportsWipe: true)
                propose(.publication(removal), as: "admin", at: holder, of: subscriber)
            }
        }
    }

    private func nextSubscriberRequest(in view: KeyView) -> KeyCommand.Body? {
        guard view.featureLevel >= FeatureLevel.publications else {
            return .raiseFeatureLevel(FeatureLevel.publications)
        }
        guard view.partner(named: owner.name) != nil else { return adding(owner, operatedUnder: "EU", to: view) }
        let subscriptions = view.subscriptions
        let wanted = (owner.view.map(sharedKeys) ?? []).first { key in
            let present = subscriptions.first { $0.source == key.name }
            return !key.isDestroyed && (present == nil || present?.wipe != nil && strikes(oneIn: 4, by: random))
        }
        if let wanted {
            let text = "\(subscriber.placement.name)/acme/\(wanted.name.key)-\(random.draw(below: 2))"
            guard let name = try? KeyName(parsing: text) else { return nil }
            return .publication(.subscribe(name, partner: owner.name, source: wanted.name))
        }
        guard !subscriptions.isEmpty else { return nil }
        let subscription = subscriptions[random.draw(below: subscriptions.count)]
        switch random.draw(below: 30) {
        case 0: return .publication(.unsubscribe(subscription.name, evenIfUsed: true, reportsWipe: true))
        case 1: return .disableKey(subscription.name)
        case 2..<15 where subscription.isDisabledHere: return .enableKey(subscription.name)
        case 2: return .lifecycle(.requestTurnover(tenantKeys: true))
        default: return nil
        }
    }

    /// The rows of `partner add`. A partner that declares a law which the owner forbids does so by its operators.
    private func adding(_ side: Side, operatedUnder law: String, to view: KeyView) -> KeyCommand.Body? {
        guard let placement = try? PlacementName(side.placement.name) else { return nil }
        let federation = Partner.Federation(
            clusterID: Array(String(repeating: side.name, count: 4).utf8), placement: placement,
            allowedJurisdictions: ["EU"], servePlaintextAt: ["EU"],
            regions: [Region(name: "r1", cloud: "aws", jurisdictions: ["EU"])], endpoints: ["n1:1"])
        let authority = Partner.Authority(
            certificate: [1], key: "sha256:" + String(repeating: "a", count: 64), expiresAt: Milliseconds.latest - 1)
        let partner = try? Partner(
            name: side.name, trustDomain: "\(side.name).example", authorities: [authority], federation: federation,
            operatedUnder: [law], issuer: Self.requester + "admin")
        guard let partner else { return nil }
        let index = partner.indexNames.map {
            Resource(PartnerIndexRow.id(named: $0), body: PartnerIndexRow(partner: partner.name).body)
        }
        let rows = [Resource(Partner.id(named: partner.name), body: partner.body)] + index
        return .resources(rows.map { .put($0, expectedGeneration: view.resource($0.id)?.generation ?? 0) })
    }
}

extension Key {
    /// Whether a receipt is open for a version under whose number the copy has the material of a lost history.
    fileprivate func awaitsWipeOfOtherMaterial(in copy: Key) -> Bool {
        copy.id == id
            && zip(versions, copy.versions).contains { own, copied in
                own.hasOpenPartnerWipe && copied.wrapped != nil && copied.createdAt != own.createdAt
            }
    }

    /// Whether a partner has not reported that a destroyed version is gone from its stores.
    var hasOpenPartnerWipe: Bool { versions.contains(where: \.hasOpenPartnerWipe) }
}

extension KeyVersion {
    fileprivate var hasOpenPartnerWipe: Bool {
        state == .destroyed && deliveries.contains { $0.wipe.goneFromStores == nil }
    }
}
