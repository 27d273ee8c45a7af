import Bytes
package import ClientAPI
import KeyModel

/// A publication as commands and the console show it.
package struct PublicationRow: Encodable, Sendable {
    /// What an owner cannot enforce. Whoever publishes a key is told this.
    package static let trustWarnings = [
        "The lease, disabling and wiping work only if the partner runs Claviger unchanged, and honestly.",
        "The published actions bind only an honest partner: an AES key that decrypts can also encrypt.",
        "Where the copy is stored, who may use it, and the audit of those uses are up to the partner.",
    ]

    package let key: String
    package let keyId: String
    package let partner: String
    package let trustDomain: String
    package let partnerPlacement: String
    package let state: String
    package let actions: [String]
    package let leaseSeconds: Int64
    @Nullable package var published: String?
    package let publishedBy: String
    @Nullable package var ended: String?
    @Nullable package var leaseEnds: String?
    @Nullable package var lastPull: String?
    package let deliveredVersions: [UInt32]
    /// By the partner's own word.
    package let confirmedVersions: [UInt32]
    @Nullable package var awaitedVersion: UInt32?
    package let openWipes: [UInt32]
    /// By the partner's own word.
    package let declaredWipes: [UInt32]
    package let attestedWipes: [UInt32]
    package let needsRotation: Bool

    package init(_ publication: Claviger_V1_Publication) {
        key = publication.key
        keyId = Hexadecimal.encode(Array(publication.keyID))
        partner = publication.partner
        trustDomain = publication.trustDomain
        partnerPlacement = publication.partnerPlacement
        state = publication.state
        actions = publication.actions
        leaseSeconds = publication.leaseMs / 1000
        publishedBy = publication.publishedBy
        deliveredVersions = publication.delivered
        confirmedVersions = publication.confirmed
        openWipes = publication.openWipes
        declaredWipes = publication.declaredWipes
        attestedWipes = publication.attestedWipes
        needsRotation = publication.needsRotation
        published = Timestamp.text(publication.published)
        ended = Timestamp.text(publication.ended)
        leaseEnds = Timestamp.text(publication.leaseEnd)
        lastPull = Timestamp.text(publication.lastPull)
        awaitedVersion = publication.awaited == 0 ? nil : publication.awaited
    }

    package static let columns: [Column<PublicationRow>] = [
        Column("key") { $0.key }, Column("partner") { $0.partner }, Column("state") { $0.state },
        Column("actions") { $0.actions.publishedText(separator: ",") },
        Column("delivered") { $0.deliveredVersions.rangeText },
        Column("confirmed") { $0.confirmedVersions.rangeText }, Column("last pull") { $0.lastPull ?? "-" },
        Column("lease ends") { $0.leaseEnds ?? "-" }, Column("notes") { $0.notes },
    ]

    private var notes: String {
        let wipes = [("wipe open", openWipes), ("wipe declared", declaredWipes), ("wipe attested", attestedWipes)]
        var notes = wipes.filter { !$0.1.isEmpty }.map { "\($0.0): \($0.1.rangeText)" }
        let hasDiverged = state == "diverged"
        if hasDiverged { notes.append("the partner must re-encrypt its data, and then subscribe anew") }
        if let awaitedVersion {
            notes.append("version \(awaitedVersion) waits for \(hasDiverged ? "the end of the lease" : "the partner")")
        }
        if needsRotation { notes.append("the partner has the version that encrypts") }
        return notes.joined(separator: "; ")
    }
}

extension [String] {
    /// The actions of a publication, or `use` if they are all that can be published.
    package func publishedText(separator: String = ", ") -> String {
        let areAll = self == PublicationTerms.publishableActions.map(\.rawValue)
        return areAll ? ActionGroup.use.rawValue : joined(separator: separator)
    }
}

extension [UInt32] {
    /// Ascending numbers as `1-3,5`, or a dash for none.
    var rangeText: String {
        var runs: [ClosedRange<UInt32>] = []
        for number in self {
            if let last = runs.last, UInt64(last.upperBound) + 1 == number {
                runs[runs.count - 1] = last.lowerBound...number
            } else {
                runs.append(number...number)
            }
        }
        let texts = runs.map { $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)-\($0.upperBound)" }
        return texts.joined(separator: ",").unlessEmpty ?? "-"
    }
}
