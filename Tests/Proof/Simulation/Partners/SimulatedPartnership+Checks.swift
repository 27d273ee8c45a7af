import KeyModel
import KeyReplication
import Raft

/// I64, I65 and I67 to I70: what must hold between the owner of a key and an honest subscriber.
extension SimulatedPartnership {
    // MARK: Following entries

    /// Takes in an entry of either federation.
    func follow(entryAt index: LogIndex, of known: GroupHistory) {
        let isOwners = known === owner.known
        guard isOwners || known === subscriber.known, case .key(let outcome) = known.outcomes[index],
            let payload = known.applied[index]?.payload
        else { return }
        if case .rejected(.coded(let refusal)) = outcome {
            if refusal.reason == .versionAwaitsPartners { note(.rotationAwaitedPartner) }
            if refusal.reason == .pullOvertaken, !isOwners { note(.lateAnswerRefused) }
        } else if !isOwners {
            if let lease = history.proposedLeases[payload] { history.appliedLeases.append((index.rawValue, lease)) }
        } else if let command = try? KeyCommandCodec.decode(payload) {
            let entry = PartnershipHistory.Entry(history: known.number, index: index.rawValue)
            // A new history may lack the partner's latest row, also in the entries before the recovery's own.
            if history.followedHistory != known.number, history.isPartnerForbidden.take() == true {
                let laws = known.wraps.view.partner(named: subscriber.name)?.operatedUnder
                if laws?.contains(Self.forbiddenLaw) == false { note(.forbiddenPartnerRowLost) }
            }
            history.followedHistory = known.number
            noteIfLate(command.body)
            followApprovals(of: command.body, at: entry)
            follow(command.body, leaving: outcome.key)
        }
    }

    private func follow(_ body: KeyCommand.Body, leaving key: Key?) {
        if case .resources(let changes) = body, case .put(let row, _) = changes.first,
            row.id == Partner.id(named: subscriber.name)
        {
            history.isPartnerForbidden = Partner(body: row.body)?.operatedUnder.contains(Self.forbiddenLaw)
        }
        if case .backup = body { history.isPartnerForbidden = nil }
        if case .publication(.attestWipe) = body { followAttestation() }
        guard let key, key.name.key.hasPrefix(Self.keyPrefix) else { return }
        noteEndings(in: key)
        guard let publication = key.publication(to: subscriber.name) else { return }
        switch body {
        case .publication(.recordDelivery(let delivery)) where delivery.grantsLease:
            require(
                history.isPartnerForbidden != true && publication.state == .active, "I64",
                "\(key.name) is delivered against the placement's rule, or after its publication has ended")
        case .activateVersion:
            guard let primary = key.primaryVersion else { return }
            if publication.state != .active || publication.waivedThrough >= primary.number {
                history.unawaited.insert(VersionIdentity(primary, of: key))
            }
        case .maintenance(.endLeases): note(.ownerEndedLease)
        default: break
        }
    }

    /// Takes in what a committed row of the owner says is destroyed or revoked.
    func noteEndings(in key: Key) {
        for version in key.versions where version.state == .destroyed {
            history.destroyedByOwner.insert(VersionIdentity(version, of: key))
        }
        if key.publication(to: subscriber.name)?.state == .revoked { history.revoked.insert(key.id) }
    }

    /// I64: no version leaves before its delivery is committed.
    func checkDeparture(of version: VersionIdentity) {
        note(.versionDelivered)
        history.departed.insert(version)
        history.forgotten.remove(version)
        let row = owner.view?.key(version.key)?.key.version(version.number)
        // A node that halts or dies in the turn in which it applies an entry shows no rows with that entry.
        let isInUnshownEntry = { [self] in
            guard let known = owner.known else { return false }
            return known.outcomes.contains { index, outcome in
                guard index > known.wraps.checked.index, case .key(.updated(let key)) = outcome else { return false }
                return key.id == version.key && key.version(version.number)?.delivery(to: subscriber.name) != nil
            }
        }
        require(
            row?.delivery(to: subscriber.name) != nil || isInUnshownEntry(), "I64",
            "version \(version.number) of \(version.key) leaves, and no entry has recorded its delivery")
    }

    // MARK: Comparing both sides

    /// Called whenever the rows of either side have changed, and as time passes.
    func checkBothSides() {
        // A node whose write has stalled shows entries that are not followed yet.
        guard !isAtRest, let view = owner.view, view.position.index == owner.known?.wraps.checked.index else { return }
        let keys = sharedKeys(in: view)
        if history.ownerHistory != owner.history {
            history.ownerHistory = owner.history
            history.heardOf = [:]
            let covered = keys.filter { $0.publication(to: subscriber.name)?.state == .interrupted }.map(\.id)
            history.forgotten = history.departed.filter { !covered.contains($0.key) }
            if !covered.isEmpty { note(.publicationInterrupted) }
        }
        checkRequests(in: view)
        for key in keys { checkReceipts(of: key, in: view) }
        for node in subscriber.federation.nodes where subscriber.federation.isFresh(subscriber.group, at: node) {
            guard node.condition == .running, subscriber.isTrusted(node), let own = node.view(of: subscriber.group),
                subscriber.view?.holder(node.replica.rawValue) != nil
            else { continue }
            for key in keys { check(copyOf: key, in: own, at: node) }
        }
    }

    /// Judges what one holder of the subscriber would serve now.
    private func check(copyOf key: Key, in view: KeyView, at node: SimulatedNode) {
        let index = view.position.index.rawValue
        let applied = history.appliedLeases.last {
            $0.index <= index && $0.lease.key == key.id && $0.lease.subscriberHistory == subscriber.history
        }
        guard let copy = view.key(key.id)?.key, let origin = copy.origin, origin.lease != nil,
            let lease = applied?.lease, view.subscription(named: copy.name)?.subscription.hasDiverged == false
        else { return }
        let served = copy.versions.filter { copy.isDeliverable($0.number, at: node.clock.date(now)) }
        checkLease(lease, of: copy, isServing: !served.isEmpty, at: node)
        guard lease.ownerHistory == owner.history else { return }
        checkPrimary(of: key, isIn: copy, under: lease, at: node)

        // I68: a version that the owner's receipt calls unusable is served by no holder of the subscriber.
        let areDatesRight = !owner.federation.plan.faults.contains(.clockJumps)
        for version in served {
            guard let line = key.version(version.number)?.delivery(to: subscriber.name), line.attestedBy.isEmpty,
                areDatesRight || !line.isUnusableByLease
            else { continue }
            require(
                line.unusableSince == nil, "I68",
                "the owner calls version \(version.number) of \(key.name) unusable, and \(node.name) serves it")
        }
    }

    /// I67: a copy serves for at most its lease after the pull was sent, as far as the dates are right. Counted time
    /// never ends the lease early.
    private func checkLease(_ lease: PartnershipHistory.Lease, of copy: Key, isServing: Bool, at node: SimulatedNode) {
        let passed = Int64((now - lease.sentAt) / SimulatedClock.millisecond)
        let allowed = lease.length + lease.senderLead - node.clock.lead
        if passed > allowed { note(.copyOutOfLease) }
        require(
            !isServing || passed <= allowed, "I67",
            "\(node.name) serves \(copy.name) \(passed - allowed) ms after the lease that counts from its pull")
        guard copy.origin?.hasLapsed == true else { return }
        note(.leaseEndedByCount)
        guard lease.hadNewestCount else { return }
        require(
            mostCounted(since: lease.sentAt) >= lease.length, "I67",
            "counted time has ended the lease of \(copy.name) early")
    }

    /// I65: the owner protects with no version that a holder with a live lease lacks, unless it need not wait.
    private func checkPrimary(
        of key: Key, isIn copy: Key, under lease: PartnershipHistory.Lease, at node: SimulatedNode
    ) {
        let fastest = owner.federation.machines.map(\.clock.rate).max() ?? 1000
        guard now < lease.end(atRate: fastest), let primary = key.primaryVersion,
            key.permits(.protect, version: key.primary), !history.unawaited.contains(VersionIdentity(primary, of: key)),
            !primary.deliveries.contains(where: { !$0.attestedBy.isEmpty })
        else { return }
        require(
            copy.version(key.primary)?.wrapped != nil, "I65",
            "the owner protects with version \(key.primary) of \(key.name), which the subscriber's \(node.name) lacks")
    }

    // MARK: The subscriber's rows

    /// I69: a copy has the owner's material, its holders can open it, and it loses a version only for a cause. A
    /// version that a subscription has destroyed never returns. `wrapper` has the epoch keys of all surviving holders.
    func checkCopies(_ copies: [Key], by wrapper: SymbolicWrapper) {
        for subscription in wrapper.view.subscriptions {
            if subscription.hasDiverged { note(.subscriptionDiverged) }
            if subscription.ownerStatus == .withheld { note(.keyWithheld) }
            guard let cause = subscription.wipe?.cause else { continue }
            if subscription.wipe?.isAcknowledged == true { note(.wipeAcknowledged) }
            let isRevoked = cause == .revoked && subscription.key.map(history.revoked.contains) == true
            if isRevoked { note(.copyRevoked) }
            if cause == .lapsed { checkSilence(before: subscription) }
            require(
                isRevoked || [.removed, .destroyed, .lapsed].contains(cause), "I69",
                "\(subscription.name) was wiped as \(cause) without such a cause")
        }
        for copy in copies {
            let subscription = wrapper.view.subscription(named: copy.name)?.subscription
            for version in copy.versions { check(version, of: copy, under: subscription, by: wrapper) }
        }
    }

    private func check(
        _ version: KeyVersion, of copy: Key, under subscription: Subscription?, by wrapper: SymbolicWrapper
    ) {
        let identity = VersionIdentity(version, of: copy)
        let tombstone = PartnershipHistory.Tombstone(version: identity, subscription: subscription?.serial ?? 0)
        var name: String { "version \(version.number) of \(copy.name)" }
        guard version.state == .destroyed else {
            require(!history.tombstones.contains(tombstone), "I69", "\(name) is back")
            guard version.wrapped != nil else { return }
            if version.returned != nil { note(.copyResubscribed) }
            let opened = try? wrapper.open(version, of: copy)
            let isOwners = opened != nil && opened == history.material[identity]?.subscribers
            return require(isOwners, "I69", "no holder opens \(name) to the owner's material")
        }
        history.tombstones.insert(tombstone)
        let isWipedWhole = subscription.map { $0.wipe != nil && $0.wipe?.cause != .destroyed } ?? true
        require(
            version.wrapped == nil && (isWipedWhole || history.destroyedByOwner.contains(identity)), "I69",
            "\(name) is destroyed, and the owner has not destroyed it")
    }

    // MARK: After the faults

    /// I70: what the partners have yet to settle, or nil.
    var unsettled: String? {
        guard owner.federation.pendingDisaster == nil, subscriber.federation.pendingDisaster == nil,
            let ownerView = owner.view, let subscriberView = subscriber.view
        else { return "a disaster is not overcome" }
        guard ownerView.approvers.isEmpty else { return "the owner still has approvers" }
        for key in sharedKeys(in: ownerView) {
            if key.versions.contains(where: { !$0.deadlines.isEmpty }) { return "\(key.name) waits for a destruction" }
            if key.hasOpenPartnerWipe { return "a receipt of \(key.name) waits for the subscriber" }
            if key.isEnabled, key.pendingVersion != nil { return "the rotation of \(key.name) is not complete" }
            for subscription in subscriberView.subscriptions where subscription.source == key.name {
                let copy = subscriberView.subscription(named: subscription.name)?.copy
                if let lag = lag(of: subscription, with: copy, behind: key) { return "\(subscription.name) \(lag)" }
            }
        }
        return nil
    }

    func lag(of subscription: Subscription, with copy: Key?, behind key: Key) -> String? {
        guard let publication = key.publication(to: subscriber.name), subscription.key ?? key.id == key.id else {
            return nil
        }
        if subscription.hasDiverged, subscription.ownerStatus == .published, publication.state == .active,
            subscription.wipe == nil, copy?.isEnabled != (key.isEnabled && !subscription.isDisabledHere)
        {
            return "has diverged, and is not enabled as its owner is"
        }
        let isCurrent =
            subscription.revision == KeyRevision(publication: publication.serial, generation: key.generation)
        if let copy, isCurrent, !hasHadDisaster, subscription.ownerStatus == .published, subscription.wipe == nil {
            let policy = key.caching.policy ?? .off
            guard CachePolicy(of: copy, tenant: nil) == policy else { return "has another cache policy than its owner" }
            if !policy.isOff { note(.cachePolicyCopied) }
        }
        // A disaster may have cost either side the newer subscription, publication or versions.
        let mayBeStuck = subscription.hasDiverged || [.superseded, .revoked].contains(subscription.ownerStatus)
        if hasHadDisaster, mayBeStuck { return nil }
        if subscription.wipe != nil {
            let isOpen = key.versions.contains { $0.deliveries.contains { $0.wipe.goneFromStores == nil } }
            return subscription.pulls && isOpen ? "has not reported its wipe" : nil
        }
        guard publication.state == .active else { return publication.state == .revoked ? "is not wiped" : nil }
        guard let copy, copy.versions.count == key.versions.count, copy.primary == key.primary, copy.floor == key.floor,
            copy.isEnabled == (key.isEnabled && !subscription.isDisabledHere)
        else { return "does not follow its owner" }
        let date = subscriber.federation.node(1).clock.date(now)
        let differing = key.versions.first { version in
            guard copy.version(version.number)?.state != .destroyed else { return false }
            let isServed = copy.isDeliverable(version.number, at: date)
            return isServed != (key.isDeliverable(version.number, at: date) && !subscription.isDisabledHere)
        }
        return differing.map { "does not serve version \($0.number) as its owner does" }
    }
}
