import Bytes
package import ClientAPI

/// A subscription as commands and the console show it.
package struct SubscriptionRow: Encodable, Sendable {
    /// The name of the copy.
    package let name: String
    package let partner: String
    /// The name of the key at its owner.
    package let source: String
    package let state: String
    @Nullable package var keyId: String?
    @Nullable package var created: String?
    package let actions: [String]
    @Nullable package var leaseSeconds: Int64?
    @Nullable package var leaseEnds: String?
    package let versions: [UInt32]
    package let disabledHere: Bool
    package let disabledByOwner: Bool
    @Nullable package var lastPull: String?
    @Nullable package var lastError: String?
    package let reportsWipe: Bool

    package init(_ subscription: Claviger_V1_Subscription) {
        name = subscription.name
        partner = subscription.partner
        source = subscription.source
        state = subscription.state
        actions = subscription.actions
        versions = subscription.versions
        disabledHere = subscription.disabledHere
        disabledByOwner = subscription.disabledByOwner
        reportsWipe = subscription.reportsWipe
        keyId = Hexadecimal.encode(Array(subscription.keyID)).unlessEmpty
        created = Timestamp.text(subscription.created)
        leaseSeconds = subscription.leaseMs == 0 ? nil : subscription.leaseMs / 1000
        leaseEnds = Timestamp.text(subscription.leaseEnd)
        lastPull = Timestamp.text(subscription.lastPull)
        lastError = subscription.lastError.unlessEmpty
    }

    package static let columns: [Column<SubscriptionRow>] = [
        Column("name") { $0.name }, Column("partner") { $0.partner }, Column("source") { $0.source },
        Column("state") { $0.state },
        Column("actions") { $0.actions.publishedText(separator: ",").unlessEmpty ?? "-" },
        Column("versions") { $0.versions.rangeText }, Column("last pull") { $0.lastPull ?? "-" },
        Column("lease ends") { $0.leaseEnds ?? "-" }, Column("notes") { $0.notes },
    ]

    private var notes: String {
        let notes = [
            (disabledHere, "disabled here"), (disabledByOwner, "disabled by the owner"),
            (reportsWipe, "reports its wipe"),
        ]
        return notes.filter(\.0).map(\.1).joined(separator: "; ")
    }
}
