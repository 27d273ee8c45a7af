import Testing
import Verification

@Suite struct LeaseJudgementTests {
    private func severities(overdue: Int?) -> [Diagnosis.Severity] {
        var facts = SampleFederation().nodes[0].facts
        facts.placements[0].overdueLeases = overdue
        return Diagnosis(of: facts, now: 1).findings.filter { $0.check == .lease }.map(\.severity)
    }

    @Test func `only a placement with databases is judged, and an overdue removal is a warning`() {
        #expect(severities(overdue: nil) == [])
        #expect(severities(overdue: 0) == [.ok])
        #expect(severities(overdue: 1) == [.warning])
    }
}
