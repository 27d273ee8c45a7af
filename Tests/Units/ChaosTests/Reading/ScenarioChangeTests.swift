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

    @Test(arguments: [
        ("resize: eu, to: 5", "cannot be placed"), ("move: eu, to: [mars]", "mars"),
        ("replace: eu-west, with: eu-north", "not a new node"), ("readdress: nobody, new: ports", "no node 'nobody'"),
        ("complete: upgrade", "comes after"), ("rollOver: keys", "only the 'authority'"),
    ])
    func whatCannotBeIsRefused(item: String, reason: String) {
        #expect(ScenarioText.complaint(about: ScenarioText.with(schedule: ["at: 1s, \(item)"])).contains(reason))
    }
}
