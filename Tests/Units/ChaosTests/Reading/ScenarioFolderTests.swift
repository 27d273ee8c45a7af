import Chaos
import FederationHarness
import Files
import TestSupport
import Testing

@Suite("The project's own scenarios")
struct ScenarioFolderTests {
    @Test func allAreGood() throws {
        let scenarios = try ScenarioFolder.load(ScenarioText.folder)
        #expect(scenarios.count >= 35)
        #expect(scenarios.map(\.name) == scenarios.map(\.name).sorted())
    }

    @Test func eachSaysWhyItMatters() throws {
        for scenario in try ScenarioFolder.load(ScenarioText.folder) {
            let path = "\(ScenarioText.folder)/\(scenario.name).yaml"
            let text = try TextFile.read(path, limit: Scenario.fileLimit)
            let comment = text.split(separator: "\n").prefix { $0.hasPrefix("#") }
            #expect((1...5).contains(comment.count), "\(scenario.name)")
            #expect(text.split(separator: "\n").allSatisfy { $0.count <= 120 }, "\(scenario.name)")
        }
    }

    @Test func theShortSetFitsIntoTwentyMinutes() throws {
        let short = try ScenarioFolder.load(ScenarioText.folder).filter(\.isShort)
        #expect((12...30).contains(short.count))
        #expect(short.allSatisfy { $0.length <= .seconds(30) })
        // Each scenario also needs time to start, to be checked and to end.
        let time = short.reduce(Duration.zero) { $0 + $1.length + .seconds(20) }
        #expect(time < .seconds(1200))
    }

    @Test func eachExpectsSomethingButThoseOfOthers() throws {
        for scenario in try ScenarioFolder.load(ScenarioText.folder) {
            #expect(scenario.expectations.isEmpty == (scenario.subject == .etcd), "\(scenario.name)")
        }
    }

    @Test func eachThatTakesSeveralNodesOrDisksAsksTheDoctor() throws {
        func areSeveral(_ targets: [Target]) -> Bool {
            switch targets.first {
            case .all, .holders: true
            case .followers(_, let count): count > 1
            default: targets.count > 1
            }
        }
        for scenario in try ScenarioFolder.load(ScenarioText.folder) where scenario.subject == .claviger {
            let faults = scenario.schedule.map(\.fault)
            let isOutage = faults.contains { fault in
                switch fault {
                case .kill(let targets), .end(let targets), .pause(let targets), .losePower(let targets),
                    .disk(let targets, .space):
                    areSeveral(targets)
                case .change(.restore), .change(.recover): true
                default: false
                }
            }
            let asksDoctor = faults.contains { if case .doctor = $0 { true } else { false } }
            #expect(asksDoctor || !isOutage, "\(scenario.name)")
        }
    }

    @Test func aFolderThatIsNotThereIsAnError() {
        #expect(throws: TestFailure.self) { try ScenarioFolder.load(ScenarioText.folder + "/none") }
    }
}
