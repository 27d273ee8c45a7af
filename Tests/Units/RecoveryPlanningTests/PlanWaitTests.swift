import KeyModel
import RecoveryPlanning
import Testing

@Suite("What a plan waits for")
struct PlanWaitTests {
    @Test func `a group whose voters can elect a leader is not recovered`() {
        let directory = DisasterFacts.with { $0.directory.working = [] }
        let placement = DisasterFacts.with { $0.eu.group.working = [] }
        #expect(directory.plan.waits == [.election(nil)])
        #expect(placement.plan.waits == [.election("eu")])
        #expect(directory.plan.entries.isEmpty && placement.plan.entries.isEmpty)
    }

    @Test func `no survivor is chosen while a node is on its way in`() {
        let facts = DisasterFacts.with {
            $0.lose("b", as: .joining)
            $0.lose("c")
        }
        #expect(facts.plan.waits == [.joining(node: "b")])
        #expect(facts.plan.readySteps.isEmpty)
    }

    @Test func `a node that has just answered is not given up before its restart is overdue`() {
        var facts = DisasterFacts.with {
            $0.lose("b", "c", "d")
            $0.heardNodes = ["a", "b", "e"]
        }
        #expect(facts.plan.waits == [.restart(node: "b")])
        #expect(facts.plan.readySteps.isEmpty)
        facts.overdueWaits = [.restart(node: "b")]
        #expect(facts.plan.readySteps.map(\.kind) == ["recover-directory"])
    }

    @Test func `a kept replica becomes a remnant before the placement opens`() {
        let facts = DisasterFacts.with {
            $0.eu.group.stop("b", as: .kept)
            $0.eu.rows?.stage = .held
            $0.eu.rows?.awaitsSources = true
        }
        #expect(facts.plan.waits == [.remnant(of: "eu", at: "b")])
        #expect(facts.plan.laterSteps == [.conclude("eu")])
    }

    @Test func `nothing is merged before every source is compared`() {
        let facts = DisasterFacts.with {
            $0.add(.backup, .open)
            $0.eu.rows?.openSources = [.backup]
            $0.add(.remnant, .notCompared)
        }
        #expect(facts.plan.waits == [.comparison(of: "eu", .remnant)])
        #expect(facts.plan.laterSteps == [.merge("eu", .backup)])
    }
}
