import Testing
import Verification

@Suite struct PartnerJudgementTests {
    private static let hour = SampleFederation.hour
    private static let day = SampleFederation.day

    private func findings(_ change: (inout PartnerFacts) -> Void) -> [Diagnosis.Finding] {
        var partner = PartnerFacts("bank")
        change(&partner)
        var facts = SampleFederation().nodes[0].facts
        facts.placements[0].partners = [partner]
        return Diagnosis(of: facts, now: 1).findings.filter { $0.check == .partner }
    }

    private func severities(_ change: (inout PartnerFacts) -> Void) -> [Diagnosis.Severity] {
        findings(change).map(\.severity)
    }

    @Test("The last authority is warned of a month before it expires") func authorities() {
        let found = [31 * Self.day, 29 * Self.day, 0].map { end in severities { $0.authoritiesEnd = end } }
        #expect(found == [[.ok], [.warning], [.failure]])
    }

    @Test("A lease is a warning on both sides soon after its renewal was due") func renewals() {
        let leases = [9 * Self.hour, 8 * Self.hour, 0].map { PartnerFacts.Lease(end: $0, length: 10 * Self.hour) }
        let granted = leases.map { lease in severities { $0.grantedLeases = [lease] } }
        let held = leases.map { lease in severities { $0.heldLeases = [lease] } }
        #expect(granted == [[.ok], [.warning], [.warning]])
        #expect(held == granted)
        let texts = findings { $0.heldLeases = Array(leases.prefix(2)) }.map(\.text)
        #expect(texts == ["partner bank: the lease of 1 key was not renewed, and the first lease ends in 7 h"])
    }

    @Test("The shortest lease is warned of before it ends") func shortLeases() {
        let found = [50_000, 30_000].map { end in severities { $0.heldLeases = [.init(end: end, length: 60_000)] } }
        #expect(found == [[.ok], [.warning]])
    }

    @Test("Only a copy that has stopped or diverged is a failure") func failures() {
        let failing = PartnerFacts.SubscriptionCondition.allCases.filter { condition in
            severities { $0.subscriptions[condition] = 1 } == [.failure]
        }
        #expect(failing == [.leaseEnded, .withheld, .diverged])
        let ofOwner = PartnerFacts.PublicationCondition.allCases.flatMap { condition in
            severities { $0.publications[condition] = 1 }
        }
        #expect(Set(ofOwner) == [.note, .warning])
    }

    @Test("A machine that may not open the placement sees nothing of its partners") func closedPlacements() throws {
        let finding = try #require(findings { $0.authoritiesEnd = 0 }.first)
        #expect(!finding.isShown(ifOpen: []))
    }
}
