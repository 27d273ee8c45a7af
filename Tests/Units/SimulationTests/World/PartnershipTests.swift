import Simulation
import TestSupport
import Testing

@Suite("Simulated partners")
struct PartnershipTests {
    /// What two federations must bring about under each set of faults.
    private static let kinds: [(faults: Faults, events: [RareEvent])] = [
        (
            [.turnover],
            [.versionDelivered, .rotationAwaitedPartner, .lateAnswerRefused, .partnerReceiptCompleted, .copyOutOfLease]
        ),
        (
            [.lifecycle, .crashes, .partitions],
            [.keyWithheld, .ownerEndedLease, .leaseEndedByCount, .copyRevoked, .copyResubscribed, .wipeAcknowledged]
        ),
        ([.turnover, .loss], [.deliveryNotRecorded, .receiptOpenAfterLease, .copyWipedBySilence]),
        ([.restores], [.publicationInterrupted, .subscriptionDiverged, .partnerWipeAttested]),
        ([.recoveries, .returningDisks], [.publicationInterrupted]),
    ]
    static let events = kinds.flatMap(\.events)

    private static func result(of seed: UInt64, faults: Faults) throws -> SimulationResult {
        let changes = PlanChanges(faults: [faults, .partners], clients: 0, placements: ["p1"], trouble: 4000)
        return SeedRun.result(of: try SimulationPlan(seed: seed).changed(by: changes))
    }

    @Test("Publications take effect, and every invariant holds", arguments: cases(kinds, quick: [kinds[0]]))
    func sharing(faults: Faults, events: [RareEvent]) throws {
        var totals = SimulationTotals()
        for seed: UInt64 in 1...150 where events.contains(where: totals.events.missing.contains) {
            let result = try Self.result(of: seed, faults: faults)
            #expect(result.violation == nil, "\(result.failure(commit: nil).joined(separator: "\n"))")
            totals.add(result)
        }
        #expect(events.filter(totals.events.missing.contains) == [])
    }

    @Test("About one seed in eight has partners") func share() {
        #expect((80...170).contains((1...1000).count { SimulationPlan(seed: $0).faults.contains(.partners) }))
    }
}
