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

    @Test(arguments: [ScheduledFault(at: .milliseconds(20), .resume([.node("n1")])), nil])
    func aRunThatWaitsForTheDoctorEndsNoFaultBeforeItsAnswer(resumption: ScheduledFault?) async throws {
        let folder = try TemporaryFolder()
        let lasting: Duration? = resumption == nil ? .milliseconds(20) : nil
        var schedule = [
            ScheduledFault(at: .zero, .pause([.node("n1")]), lasting: lasting),
            ScheduledFault(at: .milliseconds(10), .doctor(failing: ["node"])),
        ]
        if let resumption { schedule.append(resumption) }
        let scenario = Scenario(
            name: "doctor", title: "A doctor.", topology: "", loads: [], length: .milliseconds(30), schedule: schedule)
        _ = await ScenarioRun(scenario, seed: 1, folder: folder.path, sharesMachine: true).play(on: system)
        #expect(system.log.prefix(3) == ["pause n1", "diagnosis", "resume n1"])
    }

    @Test func oneThatFailsIsAMishapAndTheLast() async throws {
        system.refuse("completeUpgrade")
        #expect(try await play().mishaps.count == 1)
        #expect(!system.log.contains("rollOverAuthority"))
    }
}
