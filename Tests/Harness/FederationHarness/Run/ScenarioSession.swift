import TestSupport

/// A system under the loads of a scenario, what happens to it meanwhile, and the history of it all.
package final class ScenarioSession: Sendable {
    package let system: any SystemUnderTest
    package let loads: LoadRunner
    package let injector: FaultInjector
    let recorder: RunRecorder
    private let history = HistoryRecorder()

    /// Nothing is asked and nothing happens yet.
    ///
    /// - Parameter callers: calls beside those of the scenario's loads.
    package init(
        _ scenario: Scenario, on system: any SystemUnderTest, seed: UInt64 = 1, callers: [Callers] = [],
        sharesMachine: Bool = false
    ) {
        let recorder = RunRecorder(scenario: scenario, seed: seed)
        system.observe { recorder.note($0) }
        loads = LoadRunner(
            loads: scenario.loads, callers: callers, environment: system, recorder: history, seed: seed,
            sharesMachine: sharesMachine)
        injector = FaultInjector(
            system: system, loads: loads, recorder: recorder, placements: Set(scenario.loads.map(\.placement)).sorted())
        self.system = system
        self.recorder = recorder
    }

    /// The calls so far, by number.
    package var calls: [RecordedCall] { history.calls }

    /// Plays on a system that runs, and goes on running: the steps happen under load, then what they did is undone and
    /// all that was written is read back. Throws what the steps throw, and what did not come back.
    ///
    /// - Parameter earlier: keys of other sessions that are read back, too.
    package func play(
        reading earlier: Set<String> = [], _ steps: () async throws -> Void
    ) async throws -> RunRecord {
        do {
            try await loads.prepare()
            try await run(steps)
            let reads = await loads.finalReads(of: earlier)
            recorder.change { $0.finalReads = reads }
        } catch {
            await end()
            throw error
        }
        let record = record(until: system.now)
        await end()
        if let mishap = record.mishaps.first { throw TestFailure(mishap.text) }
        return record
    }

    /// Runs the steps under load, and undoes what they did.
    ///
    /// - Parameter nodes: are to run afterwards; those that a fault took down if absent.
    func run(starting nodes: @autoclosure () -> [String]? = nil, _ steps: () async throws -> Void) async throws {
        system.beginClock()
        loads.start()
        do {
            try await steps()
        } catch {
            await loads.stop()
            await injector.undoAll(starting: nodes())
            throw error
        }
        await loads.stop()
        await injector.undoAll(starting: nodes())
    }

    /// Ends all calls and the system.
    func end() async {
        await loads.stop()
        await loads.close()
        await system.end()
    }

    /// What is known; whatever goes on ends at `time`.
    func record(until time: Int64) -> RunRecord {
        var record = recorder.record(at: time)
        record.calls = history.calls
        return record
    }
}
