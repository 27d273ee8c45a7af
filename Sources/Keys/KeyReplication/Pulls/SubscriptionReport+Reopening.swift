import KeyModel

/// A declared wipe is the word of one subscription. The next one may follow a restore, which brings back the tenant key
/// that wrapped the wiped versions. So the owner takes it to have every version whose wipe it does not repeat.
extension SubscriptionReport {
    /// What the owner records in place of the first report of a subscription; nil if this report will do.
    ///
    /// Every release reopens the line of a version that a new subscription holds, so this needs no feature level. The
    /// result names open lines too, since a late report may close one before it is applied. It confirms and declares
    /// nothing, and it must earn no lease, because the subscriber may lack these versions.
    func reopening(_ key: Key, under publication: Publication) -> SubscriptionReport? {
        // Lines that are older than the first lease and the first report are those of a partner's former placement.
        let hasHadSubscriber = publication.subscription != 0 || publication.leaseRenewedAt != 0
        guard subscription > publication.subscription, hasHadSubscriber else { return nil }
        let declared = Dictionary(wipes.map { ($0.version, $0.dates) }, uniquingKeysWith: { first, _ in first })
        let present = Set(held)
        let doubted = key.versions.filter { version in
            // An operator's word does not depend on a subscription.
            guard let line = version.delivery(to: publication.partner), line.attestedBy.isEmpty else { return false }
            let date = (declared[version.number] ?? wholeWipe)?.goneFromStores
            let isRepeated = date != nil && date == line.wipe.goneFromStores
            return !isRepeated && !present.contains(version.number)
        }
        guard !doubted.isEmpty else { return nil }

        var assumed = SubscriptionReport(source: source, subscription: subscription)
        assumed.key = self.key
        assumed.held = (held + doubted.map(\.number)).sorted()
        // A report that holds versions and wants none says that the copy has diverged.
        assumed.wantsVersions = wantsVersions || held.isEmpty
        return assumed
    }
}
