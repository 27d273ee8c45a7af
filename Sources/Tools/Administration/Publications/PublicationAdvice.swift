import KeyModel
import ProgramSupport

extension PublicationRow {
    /// How a key gets a primary version that the partner of a revoked publication never had.
    package static func remedy(for key: KeyRow) -> String {
        if key.awaitsPartners == true {
            return "the new version waits for another partner, unless you run `claviger key rotate \(key.name) "
                + "--without-partners`"
        }
        if key.versions.last?.state == KeyStatus.pending.text { return "the new version waits for a holder" }
        if key.imported { return "import new material with `claviger key import \(key.name) --new-version`" }
        return key.enabled ? "run `claviger key rotate \(key.name)`" : "the key rotates when it is enabled"
    }
}

extension SubscriptionRow {
    /// What is wrong with a subscription that was just created, if anything. Throws if no copy will ever come.
    package func warningAfterCreation() throws -> String? {
        let known = Subscription.State(rawValue: state) ?? .waiting
        guard known != .live else { return lastError.map(TerminalText.line) }
        let cause = Self.causes[known] ?? lastError ?? "no pull has brought a lease yet"
        guard [.waiting, .unpublished, .withheld, .leaseEnded].contains(known) else {
            throw CommandFailure("the subscription exists, but will get no copy: \(cause)")
        }
        return "the subscription exists, but has no usable copy: \(cause)"
    }

    private static let startOver =
        "The present copy may have versions that the partner has lost. Re-encrypt their data with `claviger "
        + "reencrypt KEY --from COPY` before the lease ends. Only then remove the subscription, and subscribe again"

    private static let causes: [Subscription.State: String] = [
        .unpublished:
            "the partner does not publish a key of this name to this placement. The copy arrives once it does",
        .withheld: "the partner's rules do not allow the jurisdictions of this placement",
        .superseded:
            "the partner has heard from a newer subscription: check this federation's clocks. \(startOver)",
        .diverged: "the partner's versions no longer match the copy's. \(startOver)",
        .revoked: "the partner has revoked the publication. Subscribe again after it has published the key again",
        .destroyed: "the partner has destroyed the key",
        .keyExists: "another key of this placement has the ID of the partner's key",
    ]
}
