import Simulation
import TestSupport
import Testing

@Suite("Simulated partners")
struct PartnershipTests {
    /// What two federations must bring about under each set of faults.
    private static let kinds: [(changes: PlanChanges, events: [RareEvent])] = [
        (
            changes(.turnover),
            [.versionDelivered, .rotationAwaitedPartner, .lateAnswerRefused, .partnerReceiptCompleted, .copyOutOfLease]
        ),
        (
            changes([.lifecycle, .crashes, .partitions]),
            [.ownerEndedLease, .leaseEndedByCount, .copyRevoked, .copyResubscribed, .wipeAcknowledged]
        ),
        (changes([.turnover, .loss]), [.deliveryNotRecorded, .receiptOpenAfterLease, .copyWipedBySilence]),
        (changes(.caches), [.cachePolicyCopied]),
        (changes(.restores), [.publicationInterrupted, .partnerWipeAttested]),
        // Operators publish again only if the faults outlast the restore.
        (changes(.restores, trouble: 20_000), [.keyWithheld, .subscriptionDiverged]),
        (
            changes(.loss, trouble: 20_000),
            [.approvedRequestRevoked, .firstRequestRevoked, .partnerRemovedUnderRequest]
        ),
        (changes([.recoveries, .returningDisks]), [.publicationInterrupted]),
    ]
    static let events = kinds.flatMap(\.events)

    private static func changes(_ faults: Faults, trouble: UInt64 = 4000) -> PlanChanges {
        PlanChanges(faults: [faults, .partners], clients: 0, placements: ["p1"], trouble: trouble)
    }

    @Test("Publications take effect, and every invariant holds", arguments: cases(kinds, quick: [kinds[0]]))
    func sharing(changes: PlanChanges, events: [RareEvent]) throws {
        var totals = SimulationTotals()
        for seed: UInt64 in 1...150 where events.contains(where: totals.events.missing.contains) {
            let result = SeedRun.result(of: try SimulationPlan(seed: seed).changed(by: changes))
            #expect(result.violation == nil, "\(result.failure(commit: nil).joined(separator: "\n"))")
            totals.add(result)
        }
        #expect(events.filter(totals.events.missing.contains) == [])
    }

    @Test("About one seed in seven has partners") func share() {
        #expect((110...180).contains((1...1000).count { SimulationPlan(seed: $0).faults.contains(.partners) }))
    }
}
