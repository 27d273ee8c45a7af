import Cluster
import KeyModel
import KeyReplication
import Raft

/// The puller and the owner's handler around the production `PullTicket` and `PullResponder`. The link loses, delays
/// and duplicates messages, and a subscriber that gives up on a pull still takes its late answer.
extension SimulatedPartnership {
    private var random: RandomStream { streams[.partnerLink] }

    /// One subscription's part of a pull, and what is true of its sending.
    struct Pull {
        let ticket: PullTicket
        let request: PullRequest
        let sender: SimulatedHolder
        let sentAt: UInt64
        /// Milliseconds by which the sender's date was ahead.
        let senderLead: Int64
        let hadNewestCount: Bool
        let subscriberHistory: Int
    }

    /// An answer on the link. Its material is the owner's symbolic key of each version.
    private struct Reply {
        let answer: PullAnswer
        let material: [(version: VersionIdentity, key: SymbolicKey)]
        let ownerHistory: Int
    }

    /// Every node that takes itself for the leader pulls.
    func pull() {
        guard subscriber.view != nil else { return }
        for node in subscriber.federation.nodes where node.condition == .running && subscriber.isTrusted(node) {
            guard let holder = node.holder(of: subscriber.group), holder.exists, holder.isLeader,
                now >= pullingUntil[node.number] ?? 0, let placement = holder.view.placement?.placement
            else { continue }
            let tickets = holder.view.subscriptions.compactMap { subscription in
                let settledIndex = isSettled(subscription.changeIndex) ? subscription.changeIndex : 0
                return PullTicket(
                    for: subscription.name, in: holder.view, settledIndex: settledIndex, now: node.clock.date(now))
            }
            pullingUntil[node.number] = now + random.milliseconds(60..<300)
            for (request, page) in PullTicket.requests(for: tickets, of: placement) {
                require((try? request.check()) != nil, "I70", "the subscriber has made a malformed request")
                for ticket in page {
                    let pull = Pull(
                        ticket: ticket, request: request, sender: holder, sentAt: now, senderLead: node.clock.lead,
                        hadNewestCount: holder.view.lifecycle.elapsed == subscriber.view?.lifecycle.elapsed,
                        subscriberHistory: subscriber.history)
                    carry { [unowned self] in receive(pull) }
                }
            }
        }
    }

    /// Whether every holder has applied the index, or would be stale without it.
    private func isSettled(_ index: UInt64) -> Bool {
        let entry = PartnershipHistory.Entry(history: subscriber.history, index: index)
        let seenAt = history.firstSeen[entry] ?? now
        history.firstSeen[entry] = seenAt
        let slowest = subscriber.federation.machines.map(\.clock.rate).min() ?? 1000
        if now > seenAt + SimulatedFederation.maxStaleness / slowest * 1000 + 10_000_000 { return true }
        return subscriber.federation.nodes.allSatisfy { node in
            node.holder(of: subscriber.group).map { $0.view.position.index.rawValue >= index } ?? true
        }
    }

    private func carry(_ arrival: @escaping () -> Void) {
        guard now >= cutUntil || !isTroubled, !strikes(oneIn: 12, by: random) else { return }
        after(random.milliseconds(strikes(oneIn: 15, by: random) ? 300..<2500 : 2..<40), arrival)
        if strikes(oneIn: 30, by: random) { after(random.milliseconds(2..<1500), arrival) }
    }

    // MARK: The owner

    private func receive(_ pull: Pull) {
        guard let holder = owner.anyHolder(by: random), let committed = owner.view?.position.index else { return }
        // This stands for the quorum read.
        after(random.milliseconds(1..<50)) { [unowned self] in
            guard canAnswer(holder), holder.view.position.index >= committed,
                let site = holder.view.partner(named: subscriber.name)?.site
            else { return }
            let responder = PullResponder(
                to: pull.ticket.report, of: pull.request, partner: subscriber.name, site: site, in: holder.view,
                now: holder.node.clock.date(now))
            if let key = responder.delivery?.key { noteDeclarations(in: pull, about: key) }
            // A busy node proposes nothing, and still answers.
            guard let command = responder.command, !strikes(oneIn: 8, by: random) else {
                return respond(to: pull, by: responder, after: nil, at: holder)
            }
            propose(command, as: "partner", at: holder, of: owner) { [unowned self] outcome in
                respond(to: pull, by: responder, after: outcome, at: holder)
            }
        }
    }

    private func canAnswer(_ holder: SimulatedHolder) -> Bool {
        holder.exists && holder.node.condition == .running && owner.view != nil && owner.isTrusted(holder.node)
    }

    private func respond(
        to pull: Pull, by responder: PullResponder, after outcome: CommandOutcome?, at holder: SimulatedHolder
    ) {
        guard canAnswer(holder), let wrapper = owner.federation.wrapper(at: holder.node, owner.group) else { return }
        let response = responder.response(after: outcome, in: holder.view, now: holder.node.clock.date(now))
        require((try? response.answer.check()) != nil, "I70", "the owner has made a malformed answer")
        // A holder that has halted may have rows whose entries are not followed yet.
        if let key = response.key { noteEndings(in: key) }
        if outcome?.key == nil, responder.delivery?.versions.isEmpty == false { note(.deliveryNotRecorded) }
        var material: [(version: VersionIdentity, key: SymbolicKey)] = []
        for version in response.versions {
            guard let key = response.key, let opened = try? wrapper.open(version, of: key) else { return }
            material.append((VersionIdentity(version, of: key), opened))
        }
        for (version, _) in material { checkDeparture(of: version) }
        let reply = Reply(answer: response.answer, material: material, ownerHistory: owner.history)
        carry { [unowned self] in take(reply, to: pull) }
    }

    // MARK: The subscriber

    private func take(_ reply: Reply, to pull: Pull) {
        let holder = pull.sender
        guard holder.exists, holder.node.condition == .running, subscriber.isTrusted(holder.node),
            let wrapper = subscriber.federation.wrapper(at: holder.node, subscriber.group)
        else { return }
        var material: [Rewrap.Version] = []
        for (version, key) in reply.material {
            // Each federation numbers its symbolic keys by itself.
            let known = history.material[version] ?? (owners: key, subscribers: wrapper.history.newKey())
            history.material[version] = known
            require(known.owners == key, "I69", "version \(version.number) of \(version.key) has other material now")
            let tenant = pull.ticket.subscription.name.tenant
            guard let number = pull.ticket.tenantKey,
                let wrapped = wrapper.wrap(known.subscribers, under: number, of: tenant)
            else { return }
            material.append(Rewrap.Version(number: version.number, wrapped: wrapped))
        }
        guard let command = pull.ticket.command(for: reply.answer, material: material) else { return }
        let payload = propose(command, as: "puller", at: holder, of: subscriber) { _ in }
        guard reply.answer.grantsLease, let key = reply.answer.key else { return }
        history.proposedLeases[payload] = PartnershipHistory.Lease(
            key: key.id, length: key.terms.leaseLength, sentAt: pull.sentAt, senderLead: pull.senderLead,
            hadNewestCount: pull.hadNewestCount, ownerHistory: reply.ownerHistory, subscriberHistory: subscriber.history
        )
    }

    /// `next` is told the outcome, or nil where that is not known. Returns the entry's payload.
    @discardableResult
    func propose(
        _ body: KeyCommand.Body, as name: String, at holder: SimulatedHolder, of side: Side,
        then next: @escaping (CommandOutcome?) -> Void = { _ in }
    ) -> [UInt8] {
        record("\(side.name) \(holder.node.name): \(body.words)")
        let header = CommandHeader(proposedAt: holder.node.clock.date(now), principal: Self.requester + name)
        let payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
        // The entry may be applied within this turn, so the caller first gets its payload.
        after(0) { [unowned self] in
            guard holder.exists, holder.node.condition == .running else { return }
            guard !isOverloaded(side) else { return next(nil) }
            let purpose = SimulatedFederation.Purpose.recovery { [unowned self] applied in
                after(0) { next(applied?.outcome as? CommandOutcome) }
            }
            side.federation.submit(payload, to: side.group, at: holder.node, for: purpose)
        }
        return payload
    }

    /// Whether the group still has a long queue well after the faults. Simulated partners wait for no answer, and can
    /// propose more than a group with narrow limits commits.
    func isOverloaded(_ side: Side) -> Bool {
        guard isLongAfterFaults(at: side),
            let leader = side.federation.leader(of: side.group), let status = leader.published(of: side.group)
        else { return false }
        return leader.lastPosition(of: side.group).index.rawValue > status.applied.rawValue + 8
    }
}
