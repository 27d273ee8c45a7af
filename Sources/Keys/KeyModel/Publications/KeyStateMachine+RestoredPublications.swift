import Sovereignty

/// What restores and recoveries do to publications and subscriptions. The lost writes may have been deliveries,
/// leases and revocations, so the owner assumes the first two and stops delivering.
extension KeyStateMachine {
    /// Part of the first entry of a recovered group.
    static func noteRecoveryOfPartners<Table: KeyTable>(now: Int64, in table: inout Table) {
        closeRequestsAboutPartners(in: &table)
        let lifecycle = table.lifecycle()
        for var key in table.publishedKeys() {
            let before = key
            key.assumeDeliveries(under: key.publications, from: .first, now: now)
            key.interruptPublications(now: now, in: lifecycle)
            if key != before { table.put(key) }
        }
        for var subscription in subscriptions(in: &table) {
            subscription.serial = nextSerial(after: subscription, now: now, in: &table)
            if subscription.wipe?.isAcknowledged == false, let epoch = table.epochStatus().current {
                // The lost holders may have the copy of a later subscription, so the wipe must wait for them.
                subscription.wipe?.destruction = Destruction(
                    at: now, lastEpoch: epoch, backupRetention: lifecycle.settings.backupRetention)
                replaceKeys(of: subscription.name.tenant, upTo: epoch, in: &table)
            }
            put(subscription, now: now, in: &table)
        }
    }

    /// A backup has no copy, so its subscription pulls all versions again. Other resources stay as they are.
    static func restoredSubscription<Table: KeyTable>(_ resource: Resource, in table: inout Table) -> Resource {
        guard var subscription = Subscription(stored: resource) else { return resource }
        let now = min(table.clock(), Milliseconds.latest)
        subscription.serial = nextSerial(after: subscription, now: now, in: &table)
        subscription.ownerStatus = nil
        subscription.changeIndex = 0
        subscription.hasDiverged = false
        if let epoch = table.epochStatus().current { subscription.wipe?.destruction.lastEpoch = epoch }
        var restored = resource
        restored.body = subscription.body
        return restored
    }

    /// Repeats the disabling of a copy, which a restore may not have pulled yet.
    static func redoDisabling<Table: KeyTable>(ofCopy id: KeyID, now: Int64, in table: inout Table) {
        for var subscription in subscriptions(in: &table) where subscription.key == id && !subscription.isDisabledHere {
            subscription.isDisabledHere = true
            put(subscription, now: now, in: &table)
        }
    }

    /// Repeats the removal of a subscription. A redo destroys no material, so it only disables a copy that has some.
    static func redoRemoval<Table: KeyTable>(
        of subscription: Subscription, index: UInt64, now: Int64, in table: inout Table
    ) throws(Refusal) {
        if let copy = copy(of: subscription, in: &table), !copy.heldVersions.isEmpty {
            return try redo(.disableKey(copy.id), index: index, now: now, in: &table)
        }
        _ = try remove(subscription, reportsWipe: true, index: index, now: now, in: &table)
    }

    /// Higher than that of a lost subscription, as far as the date is right. Answers to earlier pulls no longer fit.
    private static func nextSerial<Table: KeyTable>(after subscription: Subscription, now: Int64, in table: inout Table)
        -> UInt64
    {
        if table.resourceGeneration() < subscription.serial, subscription.serial <= highestRestoredGeneration {
            table.setResourceGeneration(subscription.serial)
        }
        return nextResourceGeneration(now: now, in: &table)
    }
}

extension Key {
    /// Takes in the publications of `saved`, and ends all. The versions that `present` lacks have come from `saved`.
    mutating func restorePublications(of saved: Key, onto present: Key?, now: Int64, in lifecycle: LifecycleRecord) {
        guard !publications.isEmpty || !saved.publications.isEmpty else { return }
        insertMissing(saved.publications)
        let first = KeyVersionNumber(UInt32(present?.versions.count ?? 0) + 1)
        assumeDeliveries(under: saved.publications, from: first, now: now)
        interruptPublications(now: now, in: lifecycle)
    }

    /// Records the publications of a merged source as ended ones, so that receipts wait for their partners. The key's
    /// own publications go on. The versions after the first `known` have come from `saved`.
    mutating func recordPublications(of saved: Key, addedAfter known: Int, now: Int64, in lifecycle: LifecycleRecord) {
        var ended = saved
        ended.interruptPublications(now: now, in: lifecycle)
        insertMissing(ended.publications)
        assumeDeliveries(under: saved.publications, from: KeyVersionNumber(UInt32(known) + 1), now: now)
    }

    private mutating func insertMissing(_ saved: [Publication]) {
        for publication in saved where self.publication(to: publication.partner) == nil {
            let place = publications.count { NameRules.precedes($0.partner, publication.partner) }
            publications.insert(publication, at: place)
        }
    }

    fileprivate mutating func assumeDeliveries(under saved: [Publication], from first: KeyVersionNumber, now: Int64) {
        for publication in saved where publication.state == .active {
            for place in versions.indices where versions[place].number >= first && versions[place].state != .destroyed {
                versions[place].noteDelivery(to: publication.partner, isAssumed: true, now: now)
            }
        }
    }

    fileprivate mutating func interruptPublications(now: Int64, in lifecycle: LifecycleRecord) {
        for place in publications.indices where publications[place].state == .active {
            publications[place].state = .interrupted
            publications[place].endedAt = now
            let renewedAt = publications[place].leaseRenewedAt
            publications[place].renewLease(now: now, in: lifecycle)
            publications[place].leaseRenewedAt = renewedAt
        }
        settleDeliveries()
    }

    /// Throws unless commands can have given a key of a backup what it says of partners. No backup has a copy.
    func checkRestoredPublications(featureLevel: UInt32) throws(Refusal) {
        let deliveries = versions.flatMap(\.deliveries)
        guard origin != nil || !publications.isEmpty || !deliveries.isEmpty else { return }
        try FeatureLevel.validate(FeatureLevel.publications, inForce: featureLevel)
        let partners = publications.map(\.partner)
        let areSorted = zip(partners, partners.dropFirst()).allSatisfy(NameRules.precedes)
        let haveSoundTerms = publications.allSatisfy { (try? $0.terms.validate()) != nil }
        guard origin == nil, isExportable, areSorted, partners.allSatisfy(NameRules.isName), haveSoundTerms,
            hasRoomForPublications, deliveries.allSatisfy({ partners.contains($0.partner) })
        else { throw Refusal(.restoredVersionInvalid, .id(id.bytes)) }
    }
}
