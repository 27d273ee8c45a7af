import Chaos
import FederationHarness
import Testing
import Topology

@Suite("Changes of a federation in scenarios")
struct ScenarioChangeTests {
    @Test func allAreRead() throws {
        let items = [
            "resize: eu, to: 3", "move: eu, to: [eu-west, eu-north, eu-east]", "replace: eu-west, with: new",
            "readdress: new, new: host", "install: built", "complete: upgrade", "rollOver: authority",
        ]
        let scenario = try ScenarioText.parse(
            ScenarioText.with(schedule: items.map { "at: 1s, \($0)" }, topology: "five"))
        #expect(
            scenario.changes == [
                .resize(placement: "eu", replicas: 3),
                .move(placement: "eu", regions: ["eu-west", "eu-north", "eu-east"]),
                .replace(node: "eu-west", with: "new"), .readdress(node: "new", .host), .install(.built),
                .completeUpgrade, .rollOverAuthority,
            ])
        #expect(scenario.needsRelease && scenario.needsNetwork)
        let end = try scenario.changes.reduce(FederationTopology.load(from: scenario.topology)) { try $0.after($1) }
        #expect(Set(end.placements.flatMap(end.replicas).map(\.name)) == ["new", "eu-north", "eu-east"])
        #expect(end.node(named: "new")?.number == 6 && end.directoryVoters.contains("new"))
    }

    @Test func aRestoreNeedsItsBackupAndLoadsThatCanBeJudged() {
        let loss = ["at: 2s, kill: all", "at: 3s, wipe: all", "at: 4s, restore: eu"]
        #expect(ScenarioText.complaint(about: ScenarioText.with(schedule: loss)).contains("after a 'backUp'"))
        let text = ScenarioText.with(schedule: ["at: 1s, backUp: eu"] + loss)
        #expect(ScenarioText.complaint(about: text) == "nothing")
        let other = text.split(separator: "crypto").joined(separator: "lifecycle")
        #expect(ScenarioText.complaint(about: other).contains("only loads of"))
    }

    @Test func severalOperatorsRestoreAtOnce() throws {
        let items = [
            "at: 1s, backUp: eu", "at: 2s, kill: all", "at: 3s, wipe: all", "at: 4s, restore: eu, operators: 2",
        ]
        let scenario = try ScenarioText.parse(ScenarioText.with(schedule: items))
        #expect(scenario.changes.last == .restore(placement: "eu", operators: 2))
        let repeated = ScenarioText.with(schedule: items + ["at: 5s, restore: eu"])
        #expect(ScenarioText.complaint(about: repeated).contains("after a 'backUp'"))
    }

    @Test func nodesThatKeepTheirDisksAreRevivedUnderAPinnedLoad() throws {
        let loss = ["at: 1s, kill: 2 followers of eu", "at: 2s, recover: eu"]
        #expect(ScenarioText.complaint(about: ScenarioText.with(schedule: loss)).contains("before 'revive'"))
        let text = ScenarioText.with(schedule: loss + ["at: 3s, revive: eu, stay: 9s"])
        #expect(ScenarioText.complaint(about: text).contains("a load of 'pinned'"))
        let scenario = try ScenarioText.parse(text.split(separator: "crypto").joined(separator: "pinned"))
        #expect(scenario.changes.last == .revive(placement: "eu", stay: .seconds(9)))
    }

    @Test func theDoctorDoesNotComeBetweenAFaultAndItsSame() throws {
        let items = ["at: 1s, kill: all", "at: 2s, doctor: fails, with: [node]", "at: 3s, start: same"]
        let scenario = try ScenarioText.parse(ScenarioText.with(schedule: items))
        #expect(scenario.schedule.map(\.fault) == [.kill([.all]), .doctor(failing: ["node"]), .start([.same])])
    }

    @Test(arguments: [
        ("doctor: passes, with: [node]", "'fails'"), ("doctor: fails, with: [nodes]", "nodes"),
        ("doctor: fails, with: []", "no check"), ("revive: eu, stay: 1s", "comes after"),
        ("resize: eu, to: 5", "cannot be placed"), ("move: eu, to: [mars]", "mars"),
        ("replace: eu-west, with: eu-north", "not a new node"), ("readdress: nobody, new: ports", "no node 'nobody'"),
        ("complete: upgrade", "comes after"), ("rollOver: keys", "only the 'authority'"),
    ])
    func whatCannotBeIsRefused(item: String, reason: String) {
        #expect(ScenarioText.complaint(about: ScenarioText.with(schedule: ["at: 1s, \(item)"])).contains(reason))
    }
}
