import FederationHarness
import TestSupport
import Testing

@Suite("Changes in a schedule", .timeLimit(.minutes(1))) struct ScenarioRunTests {
    private let system = FakeSystem()

    private func play() async throws -> RunRecord {
        let folder = try TemporaryFolder()
        let scenario = Scenario(
            name: "changes", title: "Changes.", topology: "", loads: [], length: .milliseconds(10),
            schedule: [.completeUpgrade, .rollOverAuthority].map { ScheduledFault(at: .zero, .change($0)) })
        return await ScenarioRun(scenario, seed: 1, folder: folder.path).play(on: system)
    }

    @Test func eachWaitsForTheOneBeforeAndAllIsMeasured() async throws {
        let record = try await play()
        #expect(system.log.prefix(4) == ["completeUpgrade", "changed", "rollOverAuthority", "changed"])
        #expect(record.mishaps == [] && record.scenario.length > .seconds(2))
        #expect(record.affectedRegions == [] && record.affectedNodes == [])
    }

    @Test func oneThatFailsIsAMishapAndTheLast() async throws {
        system.refuse("completeUpgrade")
        #expect(try await play().mishaps.count == 1)
        #expect(!system.log.contains("rollOverAuthority"))
    }
}
