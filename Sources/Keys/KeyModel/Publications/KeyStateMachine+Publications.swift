import Sovereignty

/// The owner's commands. Every replica decides here what may leave the placement.
extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ command: PublicationCommand, _ gate: ApprovalGate, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        try FeatureLevel.validate(FeatureLevel.publications, inForce: table.featureLevel())
        let principal = gate.command.header.principal
        switch command {
        case .publish(let name, let partner, let terms):
            var key = try published(name, to: partner, terms, by: principal, now: now, in: &table)
            for place in key.publications.indices where key.publications[place].serial == 0 {
                key.publications[place].serial = nextResourceGeneration(now: now, in: &table)
            }
            return try update(&key, in: &table)
        case .revoke(let name, let partner): return try revoke(name, partner: partner, now: now, in: &table)
        case .waivePartners(let name, let number): return try waivePartners(name, number, in: &table)
        case .attestWipe(let partner, let name):
            let keys = try attested(partner, key: name, by: principal, now: now, in: &table)
            for key in keys { table.put(key) }
            return .accepted
        case .recordDelivery(let delivery): return try record(delivery, now: now, in: &table)
        case .subscribe(let name, let partner, let source):
            return try subscribe(name, partner: partner, source: source, now: now, in: &table)
        case .unsubscribe(let name, let evenIfUsed, let reportsWipe):
            let subscription = try removable(name, evenIfUsed: evenIfUsed, now: now, in: &table)
            return try remove(subscription, reportsWipe: reportsWipe, index: gate.index, now: now, in: &table)
        case .applyPull(let pull): return try apply(pull, index: gate.index, now: now, in: &table)
        }
    }

    /// The key with the publication, whose serial is zero if it needs a new one. Changes nothing, so the gate asks it
    /// before anybody approves in vain.
    static func published<Table: KeyTable>(
        _ name: KeyName, to partner: String, _ terms: PublicationTerms, by principal: String, now: Int64,
        in table: inout Table
    ) throws(Refusal) -> Key {
        var key = try key(name, in: &table)
        try terms.validate()
        guard key.isExportable else { throw Refusal(.keyNotPublishable, .key(name)) }
        guard !key.versions.allSatisfy(\.state.isEnding) else { throw Refusal(.endingKeyNotPublishable, .key(name)) }
        let rule = try placement(of: &table).placement
        let site = try site(of: partner, in: &table)
        if let obstacle = site.obstacle(toKeysOf: rule, partner: partner) { throw obstacle }
        guard !table.approvers().isEmpty else { throw Refusal(.publicationWithoutApprovers, .placement(rule.name)) }

        var publication = Publication(
            partner: partner, site: site, terms: terms, serial: 0, publishedAt: now, publishedBy: principal)
        if let earlier = key.publication(to: partner) { try publication.takeOver(from: earlier, of: key) }
        key.publications.removeAll { $0.partner == partner }
        key.publications.insert(publication, at: key.publications.count { NameRules.precedes($0.partner, partner) })
        guard key.hasRoomForPublications else {
            throw Refusal(.tooManyPartnersOfKey, .key(name), .count(Publication.maximumPerKey))
        }
        let others = table.publishedKeys().filter { other in
            other.id != key.id && !other.isDestroyed && other.publications.contains { $0.state == .active }
        }
        guard others.count < Publication.maximumKeys else {
            throw Refusal(.tooManyPublishedKeys, .count(Publication.maximumKeys))
        }
        return key
    }

    private static func revoke<Table: KeyTable>(_ name: KeyName, partner: String, now: Int64, in table: inout Table)
        throws(Refusal) -> CommandOutcome
    {
        var key = try key(name, in: &table)
        let requestsBefore = table.approvalRequests().count
        closeRequests(toPublish: name, to: partner, in: &table)
        guard let place = key.publications.firstIndex(where: { $0.partner == partner }) else {
            // A publication that was only requested ends with its requests.
            if table.approvalRequests().count < requestsBefore { return .accepted }
            throw Refusal(.notPublished, .key(name), .name(partner))
        }
        // The partner may follow a later publication that a restore has lost. The revocation must end that one too.
        let serial = nextResourceGeneration(now: now, in: &table)
        key.publications[place].serial = max(key.publications[place].serial, serial)
        guard key.publications[place].state != .revoked else {
            table.put(key)
            return .updated(key)
        }
        key.publications[place].state = .revoked
        key.publications[place].endedAt = now
        if key.pendingVersion?.delivery(to: partner) != nil {
            key.versions[key.versions.count - 1].state = .deactivated
            key.versions[key.versions.count - 1].deactivatedAt = now
        }
        return try update(&key, in: &table)
    }

    /// The generation stays, as with all that concerns only partners, so that no writer's change fails.
    private static func waivePartners<Table: KeyTable>(
        _ name: KeyName, _ number: KeyVersionNumber, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        var key = try key(name, in: &table)
        guard key.version(number) != nil else { throw Refusal(.noSuchVersion, .key(name), .version(number)) }
        for place in key.publications.indices {
            key.publications[place].waivedThrough = max(key.publications[place].waivedThrough, number)
        }
        table.put(key)
        return .updated(key)
    }

    private static func record<Table: KeyTable>(
        _ delivery: PublicationCommand.RecordDelivery, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        guard delivery.report.isWellFormed, delivery.versions.areAscendingVersions,
            Jurisdictions.problem(delivery.servePlaintextAt) == nil
        else { throw Refusal(.malformedPull) }
        let site = try site(of: delivery.partner, in: &table)
        guard var key = table.key(delivery.key) else { throw Refusal(.pullOvertaken) }
        let rule = try placement(of: &table).placement
        try key.record(delivery, site: site, rule: rule, now: now, in: table.lifecycle())
        guard key.hasRoomForPublications else {
            throw Refusal(.tooManyPartnersOfKey, .key(key.name), .count(Publication.maximumPerKey))
        }
        table.put(key)

        var usage = table.usage(of: key.id) ?? KeyUsage(key: key.id)
        let uses = key.newUses(in: delivery, usage: usage, now: now)
        guard !uses.isEmpty else { return .updated(key) }
        usage.add(KeyUsage(key: key.id, callers: uses))
        table.put(usage)
        return .updated(key)
    }

    /// The keys that an attestation changes, as it leaves them. It covers the versions that the partner should not have
    /// any more: destroyed ones, and all of a revoked publication. An interrupted one asks for no wipe.
    static func attested<Table: KeyTable>(
        _ partner: String, key name: KeyName?, by principal: String, now: Int64, in table: inout Table
    ) throws(Refusal) -> [Key] {
        var candidates = name == nil ? table.publishedKeys() : []
        if let name { candidates = [try key(name, in: &table)] }
        let changed = candidates.compactMap { before -> Key? in
            var key = before
            key.attestWipe(of: partner, by: principal, now: now)
            return key == before ? nil : key
        }
        guard !changed.isEmpty else { throw Refusal(.noOpenPartnerWipe, .name(partner)) }
        return changed
    }

    /// Ends what has run out: the leases of a published key, or the lease of a copy and seven days later the copy.
    static func endLeases<Table: KeyTable>(of id: KeyID, index: UInt64, now: Int64, in table: inout Table)
        throws(Refusal) -> CommandOutcome
    {
        try FeatureLevel.validate(FeatureLevel.publications, inForce: table.featureLevel())
        let elapsed = table.lifecycle().elapsed
        guard var key = table.key(id), key.leaseDeadlines.contains(where: { $0.isReached(now: now, elapsed: elapsed) })
        else { throw Refusal(.nothingDue) }
        if key.isDueForWipe(now: now, elapsed: elapsed) {
            return try wipeLapsed(key, index: index, now: now, in: &table)
        }
        key.origin?.hasLapsed = true
        for place in key.publications.indices
        where key.publications[place].lease?.isReached(now: now, elapsed: elapsed) == true {
            key.publications[place].endLease(now: now)
        }
        key.settleDeliveries()
        table.put(key)
        return .updated(key)
    }

    /// Throws if the command would change the versions or the settings of a copy, or pass it on.
    static func checkNotAboutCopy<Table: KeyTable>(_ body: KeyCommand.Body, in table: inout Table) throws(Refusal) {
        switch body {
        case .disableKey, .enableKey, .setTags, .changeTags, .access(.createGrant), .access(.revokeGrant): return
        case .transit(let command): try table.key(command.key)?.validateIsOwn()
        default: try body.keyName.flatMap { table.key(named: $0) }?.validateIsOwn()
        }
    }
}

extension Publication {
    /// Keeps what is known of the partner's copy when a key is published to it again.
    fileprivate mutating func takeOver(from earlier: Publication, of key: Key) throws(Refusal) {
        guard site.isSamePlacement(as: earlier.site) else {
            // The reports of another placement must not close the lines of the former one.
            guard key.versions.allSatisfy({ $0.delivery(to: partner)?.wipe.isComplete ?? true }) else {
                throw Refusal(.partnerPlacementChanged, .name(partner), .key(key.name))
            }
            return
        }
        if earlier.state == .active { serial = earlier.serial }
        lease = earlier.lease
        leaseRenewedAt = earlier.leaseRenewedAt
        leaseEndedAt = earlier.leaseEndedAt
        waivedThrough = earlier.waivedThrough
        subscription = earlier.subscription
        isSubscriptionWiped = earlier.isSubscriptionWiped
        hasCopyDiverged = earlier.hasCopyDiverged
    }
}

extension Key {
    var hasRoomForPublications: Bool {
        publications.count <= Publication.maximumPerKey
            && publications.reduce(0) { $0 + $1.estimatedSize } <= Publication.maximumBytesPerKey
    }

    fileprivate mutating func attestWipe(of partner: String, by principal: String, now: Int64) {
        guard let place = publications.firstIndex(where: { $0.partner == partner }) else { return }
        let hasEnded = publications[place].state == .revoked || isDestroyed
        let before = versions
        updateDeliveries(to: partner) { line, version in
            guard hasEnded || version.state == .destroyed, !line.wipe.isComplete else { return }
            line.isWiped = true
            line.confirmedAt = nil
            line.unusableSince = line.unusableSince ?? now
            line.wipe = WipeDates(goneFromStores: line.wipe.goneFromStores ?? now, goneFromBackups: now)
            line.attestedBy = KeyExport.shortened(principal)
        }
        guard hasEnded, versions != before else { return }
        publications[place].endLease(now: now)
        // A site that is built anew may number its subscriptions lower.
        publications[place].subscription = 0
        publications[place].isSubscriptionWiped = false
        publications[place].hasCopyDiverged = false
    }
}
