import FederationHarness
import Synchronization
import TestSupport
import Testing

@Suite("Faults on a system that only writes them down", .timeLimit(.minutes(2))) struct FaultInjectorTests {
    private let system = FakeSystem()
    private let recorder = RunRecorder(
        scenario: Scenario(name: "faults", title: "Faults.", topology: "", loads: [], length: .seconds(60)), seed: 1)

    private func injector(_ loads: LoadRunner? = nil) -> FaultInjector {
        let none = LoadRunner(loads: [], environment: system, recorder: HistoryRecorder(), seed: 1)
        return FaultInjector(system: system, loads: loads ?? none, recorder: recorder, placements: ["eu"])
    }

    /// Begins at a second of the run.
    @discardableResult
    private func begin(_ injector: FaultInjector, _ fault: Fault, at time: Double = 0) async throws
        -> FaultInjector.Begun
    {
        system.tick(time)
        return try await injector.begin(fault) {}
    }

    private func end(_ injector: FaultInjector, _ begun: FaultInjector.Begun, at time: Double) async throws {
        system.tick(time)
        try await injector.end(begun)
    }

    /// Affected times as `NAME FROM-UNTIL`, those that go on to 60 s.
    private func words(_ affected: [RunRecord.Affected]) -> [String] {
        affected.map { "\($0.name) \($0.from / 1_000_000_000)-\($0.until / 1_000_000_000)" }.sorted()
    }

    private var record: RunRecord { recorder.record(at: nanoseconds(60)) }
    private var regions: [String] { words(record.affectedRegions) }
    private var nodes: [String] { words(record.affectedNodes) }

    // MARK: - Whom

    @Test func sameIsWhomTheLastFaultWasAbout() async throws {
        let injector = injector()
        try await begin(injector, .kill([.leader("eu")]))
        system.lead("n2")
        try await begin(injector, .start([.same]))
        #expect(system.log == ["kill n1", "start n1", "ready n1"])
        let begun = try await begin(injector, .cut([.same], [.node("n3")], isOneWay: false))
        #expect(system.faults == [.cut(FaultTargets(nodes: ["n1"]), FaultTargets(nodes: ["n3"]), isOneWay: false)])
        #expect(begun.words == "cut: n1, n3")
        try await begin(injector, .pause([.same]))
        #expect(system.log.last == "pause n1 n3")
    }

    @Test func whoIsMeantIsKnownBeforeItIsDone() async throws {
        system.refuse("kill")
        let isPlaced = Gate()
        await #expect(throws: TestFailure.self) {
            _ = try await injector().begin(.kill([.node("n2")]), onPlaced: isPlaced.open)
        }
        #expect(isPlaced.isOpen)
        #expect(record.events.map(\.text) == ["kill n2"])
    }

    // MARK: - Undoing

    @Test(arguments: [Fault.kill([.node("n2")]), .end([.node("n2")]), .losePower([.node("n2")])])
    func whoIsDownStartsAgain(_ fault: Fault) async throws {
        let injector = injector()
        let begun = try await begin(injector, fault, at: 1)
        #expect(system.log.count == 1)
        try await end(injector, begun, at: 3)
        #expect(system.log.suffix(2) == ["start n2", "ready n2"])
        #expect(record.events.map(\.kind) == [.fault, .undone])
        #expect(record.events.map(\.text).last == "start n2")
        #expect(nodes == ["n2 1-3"])
        #expect(regions.isEmpty)
    }

    @Test func aFaultEndsForTheNodesThatAnotherItemBringsBack() async throws {
        let injector = injector()
        try await begin(injector, .kill([.node("n2"), .node("n3")]), at: 1)
        try await begin(injector, .pause([.node("n1")]), at: 2)
        try await begin(injector, .start([.node("n3")]), at: 4)
        try await begin(injector, .start([.node("n1")]), at: 5)
        try await begin(injector, .resume([.node("n1")]), at: 6)
        #expect(nodes.contains("n3 1-4"))
        #expect(nodes.contains("n2 1-60"))
        #expect(nodes.contains("n1 2-6"))
    }

    @Test func aLostRegionReturnsBeforeItsNodesStart() async throws {
        let injector = injector()
        let begun = try await begin(injector, .loseRegion(.region("region-n3")), at: 5)
        #expect(system.log == ["disturb", "kill n3"])
        #expect(
            system.faults == [
                .cut(
                    FaultTargets(nodes: ["n3"]),
                    FaultTargets(nodes: ["n1", "n2"], clients: ["region-n1", "region-n2", "region-n3"]),
                    isOneWay: false)
            ])
        try await end(injector, begun, at: 17)
        #expect(system.faults.isEmpty)
        #expect(system.log.suffix(2) == ["start n3", "ready n3"])
    }

    @Test func whatIsLeftIsUndoneAtTheEnd() async throws {
        let environment = try await MemoryFederation()
        let recorder = HistoryRecorder()
        let loads = LoadRunner(
            loads: [Load(.crypto, placement: "eu", rate: 10)], environment: environment, recorder: recorder, seed: 1)
        try await loads.prepare()
        let injector = injector(loads)
        try await begin(injector, .pause([.node("n1")]))
        try await begin(injector, .cut([.node("n2")], [.node("n3")], isOneWay: true))
        try await begin(injector, .disk([.node("n2")], .slow(.milliseconds(200))))
        try await begin(injector, .clockRate([.node("n3")], 1.2))
        try await begin(injector, .slowProcessor([.node("n1")], share: 0.05))
        try await begin(injector, .disableKey(placement: "eu"))
        try await begin(injector, .kill([.node("n3")]))
        let before = system.log.count
        await injector.undoAll(starting: system.nodes)
        #expect(
            Array(system.log[before...]) == [
                "processor n1 whole", "resume n1", "reset n2 n3", "start n1 n2 n3", "ready n1 n2 n3",
            ])
        #expect(system.faults.isEmpty)
        let changes = recorder.calls.map(\.request)
        #expect(changes == [.disable, .disable, .enable, .enable])
        #expect(recorder.calls.allSatisfy { $0.isDone })
        #expect(record.mishaps.isEmpty)
        await loads.close()
        try await environment.stop()
    }

    @Test func whatDoesNotComeBackIsAMishapAndHoldsNothingUp() async throws {
        let injector = injector()
        try await begin(injector, .pause([.node("n1")]))
        try await begin(injector, .disk([.node("n2")], .failing(once: false)))
        for what in ["processor", "resume", "reset", "start"] { system.refuse(what) }
        await injector.undoAll(starting: system.nodes)
        let beginnings = ["the processors", "pauses", "disks and clocks", "nodes"]
        #expect(record.mishaps.count == beginnings.count)
        for (mishap, beginning) in zip(record.mishaps, beginnings) {
            #expect(mishap.text.hasPrefix("\(beginning) did not come back: "))
        }
    }

    // MARK: - Whom it affects

    @Test func aLostRegionIsAffectedUntilItsNetworkIsBack() async throws {
        let injector = injector()
        let begun = try await begin(injector, .loseRegion(.node("n3")), at: 5)
        #expect(regions == ["region-n3 5-60"])
        try await end(injector, begun, at: 17)
        #expect(regions == ["region-n3 5-17"])
        #expect(nodes == ["n3 5-17"])
    }

    @Test func clientsThatAreCutOffAreAffectedAndNodesAreNoClients() async throws {
        let injector = injector()
        let clients = try await begin(
            injector, .cut([.clients("region-n1")], [.region("region-n1")], isOneWay: false), at: 2)
        let nodes = try await begin(injector, .cut([.node("n1")], [.node("n2")], isOneWay: false), at: 3)
        try await end(injector, nodes, at: 5)
        try await end(injector, clients, at: 9)
        #expect(regions == ["region-n1 2-9"])
        #expect(self.nodes == ["n1 2-9", "n1 3-5", "n2 3-5"])
    }

    @Test func ofASplitTheSmallerSideIsAffected() async throws {
        let injector = injector()
        let begun = try await begin(injector, .split([[.leader("eu")], [.followers("eu", count: 2)]]), at: 5)
        #expect(
            system.faults == [
                .split([
                    FaultTargets(nodes: ["n1"], clients: ["region-n1"]),
                    FaultTargets(nodes: ["n2", "n3"], clients: ["region-n2", "region-n3"]),
                ])
            ])
        try await end(injector, begun, at: 16)
        #expect(regions == ["region-n1 5-16"])
        #expect(record.withoutQuorum == [.init(name: "n1", from: 5_000_000_000, until: 16_000_000_000)])
    }

    @Test func twoFaultsOfOneRegionHaveTheirOwnTimes() async throws {
        let injector = injector()
        for time in [5.0, 30] {
            let begun = try await begin(injector, .loseRegion(.node("n2")), at: time)
            try await end(injector, begun, at: time + 3)
        }
        #expect(regions == ["region-n2 30-33", "region-n2 5-8"])
    }

    @Test func mendingTheNetworkEndsAllOfIt() async throws {
        let injector = injector()
        let cut = try await begin(
            injector, .cut([.clients("region-n1")], [.node("n1")], isOneWay: false), at: 2)
        try await begin(injector, .split([[.node("n3")], [.node("n1"), .node("n2")]]), at: 3)
        try await begin(injector, .mend, at: 6)
        #expect(system.faults.isEmpty)
        #expect(regions == ["region-n1 2-6", "region-n3 3-6"])
        try await end(injector, cut, at: 9)
        #expect(regions == ["region-n1 2-6", "region-n3 3-6"])
    }

    @Test func aLineThatFlapsAffectsWhileItIsCut() async throws {
        let injector = injector()
        let flap = Fault.flap([.clients("region-n1")], [.node("n1")], every: .milliseconds(20))
        let begun = try await begin(injector, flap, at: 1)
        for _ in 0..<1000 where system.log.count < 3 { try await Task.sleep(for: .milliseconds(10)) }
        try await end(injector, begun, at: 4)
        #expect(system.faults.isEmpty)
        let times = record.affectedRegions
        #expect(times.count > 1)
        #expect(times.allSatisfy { $0.name == "region-n1" && $0.until <= nanoseconds(4) })
    }

    @Test func aFaultThatCannotBeginAffectsNoRegion() async throws {
        system.refuse("disturb")
        let injector = injector()
        await #expect(throws: TestFailure.self) {
            _ = try await begin(injector, .cut([.clients("region-n1")], [.node("n1")], isOneWay: false))
        }
        #expect(regions.isEmpty)
    }

    // MARK: - Nodes

    @Test func aNodeThatStartsInsideASplitHasNoQuorumFromThenOn() async throws {
        let injector = injector()
        let split = try await begin(injector, .split([[.node("n1")], [.node("n2"), .node("n3")]]), at: 5)
        try await begin(injector, .kill([.node("n1")]), at: 7)
        try await begin(injector, .start([.node("n1")]), at: 9)
        try await end(injector, split, at: 12)
        #expect(
            record.withoutQuorum == [
                .init(name: "n1", from: 5_000_000_000, until: 7_000_000_000),
                .init(name: "n1", from: 9_000_000_000, until: 12_000_000_000),
            ])
    }

    @Test func whatTakesNoTimeAffectsItsNodesOnlyWhileItIsDone() async throws {
        let injector = injector()
        try await begin(injector, .kill([.node("n1")]), at: 2)
        try await begin(injector, .start([.same]), at: 4)
        try await begin(injector, .roll([.node("n2")]), at: 6)
        #expect(nodes == ["n1 2-4", "n1 4-4", "n2 6-6"])
    }

    @Test func faultsOfOneNodeAreDoneOneAfterTheOther() async throws {
        let injector = injector()
        let isReady = Gate()
        let first = try await begin(injector, .kill([.node("n1")]))
        system.state.withLock { $0.starting = isReady }
        let undoing = Task { try await injector.end(first) }
        while !system.log.contains("start n1") { try await Task.sleep(for: .milliseconds(2)) }
        let second = Task { _ = try await injector.begin(.kill([.node("n1")])) {} }
        _ = try await injector.begin(.kill([.node("n2")])) {}
        try await Task.sleep(for: .milliseconds(30))
        #expect(system.log == ["kill n1", "start n1", "kill n2"])
        isReady.open()
        try await undoing.value
        try await second.value
        #expect(system.log == ["kill n1", "start n1", "kill n2", "ready n1", "kill n1"])
    }
}
