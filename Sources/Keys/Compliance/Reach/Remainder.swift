import KeyModel

/// Something that may go on serving after access was taken away.
package struct Remainder: Hashable, Sendable {
    /// Programs read the raw values.
    package enum Kind: String, Hashable, Sendable, CaseIterable {
        /// A holder that may have missed the change.
        case holder
        /// A node that may have missed a change of the directory.
        case node
        /// Programs that call nodes, and read no list of revocations.
        case clients
        case caches
        /// A partner's copy of a key.
        case partner
        /// The key at the partner that owns it.
        case owner
        /// This placement's copies of a partner's keys.
        case copies
        /// The API servers of a Kubernetes cluster.
        case cluster
        /// Programs that still trust a removed authority.
        case authority
        /// A former custodian's shares.
        case custodian
        /// Copies of a disk under its former seals.
        case seals
        case exported, imported, released, publicKey, grants, secrets, accounts
        /// Wrapped answers of the Vault API.
        case wrapped
        /// Secret ids, and the tokens of logins with them.
        case secretIDs, tokens
        /// The tokens that one login method has given out.
        case logins
        /// The policies that allow something to a former operator.
        case policies
        /// A caller's signing key.
        case approver
        /// What one caller has made for others.
        case credentials, bindings, issuedGrants
        /// Stands for what the asker has no right to see of a caller.
        case hidden

        /// Whether a node answers with one for each caller or login method, among which the asker picks.
        package var isAboutOne: Bool {
            [.approver, .custodian, .credentials, .bindings, .issuedGrants, .hidden, .logins].contains(self)
        }
    }

    package let kind: Kind
    /// The node, partner, cluster, caller or login method; empty where the kind has no names.
    package let subject: String
    /// The latest end, in milliseconds since 1970. Nil if it does not end by itself.
    package let until: Int64?
    /// What serves, until when, and what ends it sooner.
    package let text: String

    /// `sentence` is given the end as a date.
    init(_ kind: Kind, _ subject: String = "", until end: Int64, _ sentence: (String) -> String) {
        // Dates are shown in whole seconds, and nobody must stop waiting too early.
        let roundedUp = (min(end, Milliseconds.latest) + 999) / 1000 * 1000
        self.kind = kind
        self.subject = subject
        until = roundedUp
        text = sentence(TimeText.date(roundedUp))
    }

    init(_ kind: Kind, _ subject: String = "", withoutEnd text: String) {
        self.kind = kind
        self.subject = subject
        until = nil
        self.text = text
    }
}
