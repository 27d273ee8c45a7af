import KeyModel
import RecoveryPlanning
import Testing

@Suite("Plans with remnants of the directory")
struct DirectoryRemnantPlanTests {
    private let write = LostWrite(at: TrailPlace(mark: MarkID(high: 1, low: 1), number: .max, index: 7), warning: "w")

    /// The nodes `a` and `b` have the same remnant, and the placement waits to be opened.
    private func facts(_ change: (inout DisasterFacts.DirectoryRemnant) -> Void) -> DisasterFacts {
        DisasterFacts.with { facts in
            facts.eu.rows?.stage = .held
            facts.eu.rows?.awaitsSources = true
            facts.directoryRemnants = ["a", "b"].map { node in
                var remnant = DisasterFacts.DirectoryRemnant(at: node, file: "f", .compared)
                change(&remnant)
                return remnant
            }
        }
    }

    @Test func `each revocation is repeated once, before a placement opens`() {
        let plan = facts { $0.revoked = ["x", "y"] }.plan
        #expect(plan.readySteps == [.revoke(subject: "x"), .revoke(subject: "y")])
        #expect(plan.laterSteps == [.conclude("eu")])
    }

    @Test func `a revocation that is refused holds no other one up`() {
        var facts = facts { $0.revoked = ["x", "y"] }
        let refusal = PlanNeed.refusal(.revoke(subject: "x"), detail: "no")
        facts.obstacles[.revoke(subject: "x")] = refusal
        #expect(facts.plan.readySteps == [.revoke(subject: "y")])
        #expect(facts.plan.needs == [refusal])
    }

    @Test func `a placement warns of a lost write before it opens`() {
        let facts = facts { $0.writes = ["eu": [write]] }
        #expect(facts.directoryWrites(lackedBy: "eu") == [write])
        #expect(facts.plan.readySteps == [.repeatWrites("eu")])
        #expect(facts.plan.laterSteps == [.conclude("eu")])
    }

    @Test func `no placement opens before the comparisons`() {
        let uncompared = facts { $0.state = .notCompared }.plan
        #expect(
            uncompared.waits == [.directoryComparison(at: "a", with: nil), .directoryComparison(at: "b", with: nil)])
        let unanswered = facts { $0.unanswered = ["eu"] }.plan
        #expect(unanswered.waits.first == .directoryComparison(at: "a", with: "eu"))
        #expect(uncompared.readySteps + unanswered.readySteps == [])
    }

    @Test func `a file that cannot be read needs a person`() {
        let plan = facts { $0.state = .unreadable }.plan
        #expect(plan.needs.first == .brokenDirectoryRemnant(file: "f", node: "a"))
    }
}
