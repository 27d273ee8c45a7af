import ClientAPI
import KeyModel
import KeyOperations
import NodeEndpoints
import SwiftProtobuf

/// The two messages of a pull, which another federation writes.
enum PullDecoders {
    static let all = [request, answer]

    private static let key = KeyID(high: 1, low: 2)
    private static let revision = KeyRevision(publication: 3, generation: 4)

    private static let request = FuzzedDecoder(
        "pull-request", from: "a partner", isCanonical: false,
        seeds: {
            var live = SubscriptionReport(source: try KeyName(parsing: "eu/acme/orders"), subscription: 5)
            var wiped = live
            wiped.wholeWipe = WipeDates(goneFromStores: 6)
            live.key = key
            live.wantsVersions = true
            live.wantsLease = true
            live.held = [KeyVersionNumber(2)]
            live.confirmed = revision
            live.uses = [SubscriptionReport.Use(version: KeyVersionNumber(2), lastUsed: 7)]
            live.wipes = [.init(version: .first, dates: WipeDates(goneFromStores: 0, goneFromBackups: 8))]
            let pull = SealedPull(
                ownerPlacement: try PlacementName("eu"), ownerCluster: [1], subscriberCluster: [2], recipient: [3],
                request: PullRequest(
                    placement: try PlacementName("dr"), servePlaintextAt: ["EU"], reports: [live, wiped]))
            return [try pull.message.serializedBytes()]
        },
        decode: { (bytes) -> SealedPull? in
            let pull = try SealedPull(Claviger_V1_PullRequest(serializedBytes: bytes))
            try pull.request.check()
            return pull
        }, encode: { try $0.message.serializedBytes() })

    private static let answer = FuzzedDecoder(
        "pull-answer", from: "a partner", isCanonical: false,
        seeds: {
            let states: [KeyState] = [
                .destroyed, .pendingDestruction(deadline: 9, compromised: true), .compromised, .suspended, .deactivated,
                .awaitingActivation, .active, .preActive,
            ]
            var published = PublishedKey(
                id: key, algorithm: .aes256, purpose: .encryptDecrypt,
                terms: PublicationTerms(actions: [.decrypt], leaseLength: Milliseconds.hour), revision: revision)
            published.versions = states.map { .init(state: $0, createdAt: 1, activatedAt: 0, expiresAt: nil) }
            let position = HistoryPosition(generation: 1, term: 2, index: 3)
            var granted = SealedAnswer(PullAnswer(status: .published, position: position, key: published))
            granted.answer.grantsLease = true
            granted.material = [SealedAnswer.Version(number: KeyVersionNumber(7), sealed: [1, 2])]
            var failed = SealedAnswer(PullAnswer(status: .unknown, position: position))
            failed.failure = .noLeader
            return try [granted, failed].map { try $0.message.serializedBytes() }
        },
        decode: { (bytes) -> SealedAnswer? in
            let sealed = try SealedAnswer(Claviger_V1_PullResponse.Answer(serializedBytes: bytes))
            try sealed.answer.check()
            return sealed
        }, encode: { try $0.message.serializedBytes() })
}
