import KeyModel
import RecoveryPlanning
import Sovereignty
import Testing

/// The placement is on node a in the region north, and on node b in the region south.
@Suite("The plan for a placement in two regions")
struct TwoRegionPlanTests {
    private static let recovery = PlanStep.recover("eu", at: "a", givingUp: ["b"])

    private func facts(_ mode: RegionMode, loneLeader: String? = nil) -> DisasterFacts {
        var facts = DisasterFacts.healthy
        facts.eu.holders = ["a", "b"]
        facts.eu.group.voters = ["a", "b"]
        facts.eu.group.stop("c", as: nil)
        facts.eu.group.mode = mode
        facts.eu.group.regions = ["a": "north", "b": "south"]
        facts.eu.group.loneLeader = loneLeader
        return facts
    }

    @Test(arguments: [RegionMode.both, .noFailover, .alone("south")])
    func `two regions that work need nothing`(mode: RegionMode) {
        #expect(facts(mode).plan.isEmpty)
    }

    @Test(arguments: [RegionMode.both, .alone("north")])
    func `a region that can get a grant is waited for`(mode: RegionMode) {
        var left = facts(mode)
        left.lose("b")
        #expect(left.plan.waits == [.election("eu")])
        #expect(left.plan.entries.isEmpty)
    }

    @Test(arguments: [RegionMode.noFailover, .alone("south")])
    func `a region that gets no grant is recovered`(mode: RegionMode) {
        var left = facts(mode)
        left.lose("b")
        #expect(left.plan.readySteps == [Self.recovery])
    }

    @Test func `a directory that only elects is still the witness, and one that is recovered grants nothing`() {
        var electing = facts(.both)
        electing.lose("b")
        electing.directory.working = []
        var lost = facts(.both)
        lost.lose("b", "d", "e")
        #expect(electing.plan.entries.isEmpty)
        #expect(lost.plan.readySteps == [.recoverDirectory(at: "a", isFenced: false, givingUp: ["b", "d", "e"])])
        #expect(lost.plan.laterSteps == [Self.recovery])
    }

    @Test func `a leader that is alone goes on while its witness is recovered`() {
        var left = facts(.alone("north"), loneLeader: "a")
        left.lose("b", "d", "e")
        #expect(left.plan.readySteps.map(\.kind) == ["recover-directory"])
        #expect(left.plan.laterSteps.isEmpty)
    }
}
