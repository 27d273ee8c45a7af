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
    static let events = kinds.flatMap(\.events) + [RareEvent.restoreUndidWipe]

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

    /// Few seeds have a whole wipe and then a disaster before their backups are replaced.
    @Test(arguments: [473, 539] as [UInt64])
    func `after a wipe, only the epoch key of a later restore leads to the version`(seed: UInt64) throws {
        let plan = try SimulationPlan(seed: seed).changed(by: Self.changes(.restores, trouble: 6000))
        let result = SeedRun.result(of: plan)
        #expect(result.violation == nil, "\(result.failure(commit: nil).joined(separator: "\n"))")
        #expect(!result.events.missing.contains(.restoreUndidWipe))
    }

    @Test func `the partners pull until a destruction that the network has delayed is committed`() {
        var plan = SimulationPlan(seed: 876_966_684_112)
        plan.faults.subtract([.largeGroups, .caches])
        let result = SeedRun.result(of: plan)
        #expect(result.violation == nil, "\(result.failure(commit: nil).joined(separator: "\n"))")
    }

    @Test func `the owner removes approvers that were still in the backlog of its log`() {
        let result = SeedRun.result(of: SimulationPlan(seed: 332_391_931_663))
        #expect(result.violation == nil, "\(result.failure(commit: nil).joined(separator: "\n"))")
    }

    @Test func `the partners close a receipt that a pull has reopened after an attestation`() {
        let result = SeedRun.result(of: SimulationPlan(seed: 125_503_089_670))
        #expect(result.violation == nil, "\(result.failure(commit: nil).joined(separator: "\n"))")
        #expect(!result.events.missing.contains(.partnerWipeAttested))
    }

    @Test("About one seed in seven has partners") func share() {
        #expect((110...180).contains((1...1000).count { SimulationPlan(seed: $0).faults.contains(.partners) }))
    }
}
