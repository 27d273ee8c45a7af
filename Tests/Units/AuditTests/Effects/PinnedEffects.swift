import Audit
import KeyModel
import Testing

/// The sentences that releases have stored. Never change one: readers of other releases take them apart.
enum PinnedEffects {
    struct Pin: CustomTestStringConvertible {
        let action: String
        let sentence: String
        let effect: AuditEffect

        init(_ action: String, _ sentence: String, _ effect: AuditEffect) {
            self.action = action
            self.sentence = sentence
            self.effect = effect
        }

        init(summary sentence: String, _ summary: ResourceSummary) {
            self.init("tagKey", "resource change: " + sentence, .resource(.changed(summary)))
        }

        var testDescription: String { sentence }
    }

    static let all: [Pin] = [
        reads, uses, calls, keys, partners, secrets, access, epochsAndBackups, restores, federation, nodes, resources,
        summaries,
    ].flatMap(\.self)

    // MARK: Values in the sentences

    static let two = KeyVersionNumber(2)
    static let key = KeyID(high: 1, low: 2)
    static let rule = SecretEffect.Rule(name: "pin", length: 8, bits: 26)
    static let settings = SecretSettings.Change(maximumVersions: 2, requiresCAS: true, deletionDelay: 5)
    static let login = AccessEffect.Login(kind: "approle", method: "web", subject: "secret id 1f")
    static let liveCluster = ResourceSummary.ClusterNeeds(writesFrom: two, versionsWithObjects: [.first, two])
    static let emptySnapshot = ResourceSummary.ClusterNeeds(writesFrom: nil, versionsWithObjects: [])

    static var keyWithEverything: KeyEffect.CreatedKey {
        var key = KeyEffect.CreatedKey(algorithm: .aes256, purpose: .encryptDecrypt)
        key.isExportable = true
        key.isImported = true
        key.isReleasable = true
        key.isDerived = true
        key.awaitsActivation = true
        key.expiresAt = 1_798_761_600_000
        return key
    }

    static var putWithEverything: ResourceEffect.Put {
        var put = ResourceEffect.Put(kind: "token", path: "-/a", bodyDigest: [0x1f])
        put.storedBodyDigest = [0x2e]
        put.hasDataKey = true
        put.expiry = 1_798_761_600
        return put
    }

    /// The versions from 1 on, in these states.
    static func versions(_ states: KeyEffect.VersionState...) -> KeyEffect.VersionChanges {
        .each(zip(UInt32(1)..., states).map { KeyEffect.ChangedVersion(KeyVersionNumber($0), to: $1) })
    }

    static func recovery(_ stage: RestoreEffect.Recovery.Stage, approvedBy: [String]) -> AuditEffect {
        .restore(.recovery(.init(stage, index: 8, survivor: "a", lost: ["b", "c"], approvedBy: approvedBy)))
    }
}
