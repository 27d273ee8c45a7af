/// What owners and subscribers ask about published keys. From feature level `publications` on.
package enum PublicationCommand: Hashable, Sendable {
    /// Publishes a key, or changes the terms of its publication. It always requires approval.
    case publish(KeyName, partner: String, PublicationTerms)
    /// Also deactivates a pending version that the partner was given, so that the next rotation makes a new one.
    case revoke(KeyName, partner: String)
    /// Lets the pending version with this number become primary without waiting for any partner.
    case waivePartners(KeyName, KeyVersionNumber)
    /// An operator's word that the partner has wiped what it should have: of one key, or for nil of all keys.
    case attestWipe(partner: String, key: KeyName?)
    case recordDelivery(RecordDelivery)

    /// Reserves the name for a copy of the partner's key `source`. The tenant must have a key already.
    case subscribe(KeyName, partner: String, source: KeyName)
    /// Wipes the copy and frees its name. The subscription stays until the owner has recorded the wipe, unless
    /// `reportsWipe` is false.
    case unsubscribe(KeyName, evenIfUsed: Bool, reportsWipe: Bool)
    case applyPull(ApplyPull)

    /// What the effect of the audit record of `unsubscribe` begins with. A redo reads it.
    package static let removalEffect = "subscription removed"

    /// What the owner commits before it answers a pull.
    package struct RecordDelivery: Hashable, Sendable {
        package var key: KeyID
        package var partner: String
        /// The present `servePlaintextAt` of the partner's placement.
        package var servePlaintextAt: [String]
        package var report: SubscriptionReport
        /// The versions whose material is to leave, in ascending order. They require a lease.
        package var versions: [KeyVersionNumber] = []
        package var grantsLease = false

        package init(key: KeyID, partner: String, servePlaintextAt: [String], report: SubscriptionReport) {
            self.key = key
            self.partner = partner
            self.servePlaintextAt = servePlaintextAt
            self.report = report
        }
    }

    /// What the subscriber commits of an answer.
    package struct ApplyPull: Hashable, Sendable {
        /// The name of the subscription.
        package var name: KeyName
        /// The serial that the subscription had when the pull was sent.
        package var subscription: UInt64
        /// The date and the counted time from before the pull was sent.
        package var sentAt: Deadline
        package var answer: PullAnswer
        /// Under the tenant's newest key, in ascending order. Versions that the copy has, or had, are left out.
        package var material: [Rewrap.Version]

        package init(
            name: KeyName, subscription: UInt64, sentAt: Deadline, answer: PullAnswer, material: [Rewrap.Version]
        ) {
            self.name = name
            self.subscription = subscription
            self.sentAt = sentAt
            self.answer = answer
            self.material = material
        }
    }

    /// The existing key that the command finds by its name.
    var keyName: KeyName? {
        switch self {
        case .publish(let name, _, _), .revoke(let name, _), .waivePartners(let name, _): name
        case .attestWipe(_, let name): name
        case .recordDelivery, .subscribe, .unsubscribe, .applyPull: nil
        }
    }
}
