/// Plays a scenario once: loads go on, faults come and go, and then everything is read back.
package struct ScenarioRun: Sendable {
    package let scenario: Scenario
    package let seed: UInt64
    /// Lies on the disk that the nodes use.
    private let folder: String
    private let sharesMachine: Bool
    /// Told one line for each step.
    private let progress: @Sendable (String) -> Void
    /// How late it may be known whom a fault is about: later it is another scenario.
    private static let latest = Duration.seconds(2)
    /// How long the load goes on at least with what a change has left.
    private static let afterChange = Duration.seconds(1)
    /// A node that has a successor stops within this time. The next one is not kept waiting for longer.
    private static let handOverTime = Duration.milliseconds(300)

    /// - Parameter sharesMachine: whether the machine has other work. A fault then lasts until the doctor has
    ///   answered, even beyond its time, and crypto calls have as much time as writes.
    package init(
        _ scenario: Scenario, seed: UInt64, folder: String, sharesMachine: Bool = false,
        progress: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        self.scenario = scenario
        self.seed = seed
        self.folder = folder
        self.sharesMachine = sharesMachine
        self.progress = progress
    }

    /// Plays on a system that was not started, and ends it. What goes wrong stands in the record.
    package func play(on system: any SystemUnderTest) async -> RunRecord {
        let session = ScenarioSession(scenario, on: system, seed: seed, sharesMachine: sharesMachine)
        do {
            progress("start")
            try await system.start()
            progress("prepare the loads")
            try await session.loads.prepare()
            for case .storm(let placement, _, let seeds) in scenario.schedule.map(\.fault) {
                try await session.loads.prepareStorm(placement: placement, seeds: seeds)
            }
            try await system.preparePartnerLoad()
            progress("load begins")
            try await session.run(starting: system.nodes) { try await performSchedule(session) }
            await inspect(session)
        } catch {
            session.recorder.mishap(.failedStep, "\(error)")
        }
        let end = system.now
        progress("close connections")
        await session.end()
        var record = session.record(until: end)
        record.operations = system.operations
        record.mishaps += record.unexpectedEnds.map { Mishap(.unexpectedEnd, $0) }
        record.mishaps += record.overtakenDoctorRuns.map { Mishap(.overtakenDoctor, $0) }
        record.mishaps += record.untriedFences.map { Mishap(.untriedFence, $0) }
        return record
    }

    // MARK: - Faults

    private func performSchedule(_ session: ScenarioSession) async throws {
        let monitor = MachineMonitor()
        let order = StepOrder(scenario.schedule, awaitsDoctors: sharesMachine)
        let began = ContinuousClock.now
        monitor.start(folder: folder)
        await withDiscardingTaskGroup { group in
            group.addTask { await performChanges(from: began, session, order) }
            for (place, step) in scenario.schedule.enumerated() {
                if case .change = step.fault { continue }
                try? await Task.sleep(until: began + step.at, clock: .continuous)
                await order.wait(before: step.at)
                if Task.isCancelled { return }
                let isReady = Gate()
                group.addTask { await perform(stepAt: place, from: began, session, order, begun: isReady) }
                // The next fault may be about the same: whom this one means must be known by then.
                await isReady.wait(atMost: .seconds(2))
            }
        }
        try await Task.sleep(until: began + scenario.length, clock: .continuous)
        progress("load ends")
        // The last calls count, and so does what the machine did to them.
        await session.loads.stop()
        monitor.stop()
        session.recorder.change { $0.stalls = monitor.stalls }
    }

    /// Makes one change after the other, and none after one that failed. The load lasts until all are through.
    private func performChanges(
        from began: ContinuousClock.Instant, _ session: ScenarioSession, _ order: StepOrder
    ) async {
        for step in scenario.schedule {
            guard case .change = step.fault else { continue }
            do {
                try await Task.sleep(until: began + step.at, clock: .continuous)
                await order.wait(before: step.at)
                let words = try await session.injector.begin(step.fault).words
                session.recorder.note(RunRecord.Event(at: session.system.now, .note, "done: \(words)"))
                progress(words)
                try await Task.sleep(for: Self.afterChange)
            } catch {
                return session.recorder.mishap(.failedStep, "at \(step.at): \(error)")
            }
            session.recorder.change { $0.scenario.length = max($0.scenario.length, .now - began) }
        }
    }

    private func perform(
        stepAt place: Int, from began: ContinuousClock.Instant, _ session: ScenarioSession, _ order: StepOrder,
        begun gate: Gate
    ) async {
        let step = scenario.schedule[place]
        do {
            let begun = try await session.injector.begin(step.fault, onPlaced: gate.open)
            order.complete(stepAt: place)
            progress(begun.words)
            // Whom it is about may take a while to find out; it lasts as long all the same.
            let late = ContinuousClock.now - (began + step.at)
            if gate.openedLate(by: Self.latest, after: began + step.at) {
                session.recorder.mishap(.lateFault, "at \(step.at): began \(late) late")
            }
            guard let time = step.lasting else { return }
            try? await Task.sleep(until: began + step.at + max(.zero, late) + time, clock: .continuous)
            await order.wait(before: step.at + time)
            try await session.injector.end(begun)
        } catch {
            gate.open()
            order.complete(stepAt: place)
            session.recorder.mishap(.failedStep, "at \(step.at): \(error)")
        }
    }

    // MARK: - What is there at the end

    private func inspect(_ session: ScenarioSession) async {
        progress("read back")
        let (system, recorder) = (session.system, session.recorder)
        for load in session.loads.turnovers {
            let (turnovers, problems) = await load.inspect()
            recorder.change { record in
                record.turnovers = min(turnovers, record.turnovers ?? .max)
                record.waitingEpochs = min(load.waitingEpochs, record.waitingEpochs ?? .max)
                record.turnoverProblems += problems
            }
        }
        let reads = await session.loads.finalReads()
        progress("open the ciphertexts again")
        let (reopened, unopened) = await session.loads.reopen()
        recorder.change { record in
            record.finalReads = reads
            record.reopened = reopened
            record.unopened = unopened
        }
        do {
            if let partner = try await system.finishPartnerLoad() {
                recorder.change { record in
                    record.partner = partner
                    record.leaks += partner.leaks
                }
            }
            progress("search for leaks")
            let found = try await system.leakScan(patterns: session.loads.plaintexts)
            recorder.change { $0.leaks += found }
            progress("compare the replicas")
            let replicas = try await system.replicaDigests()
            recorder.change { $0.replicas = replicas }
            progress("stop the nodes")
            try await stopInTurn(system)
            progress("read the audit logs")
            let (rows, unreadable) = try await system.auditRows()
            recorder.change { record in
                record.auditRows = rows
                record.unreadableAudits.formUnion(unreadable)
            }
        } catch {
            recorder.mishap(.failedStep, "\(error)")
        }
    }

    /// Leaders that stop together keep each other's quorum, find no successor, and wait for all of their five seconds.
    /// In turn they hand over at once, and only the last one of a group waits until it notices that it is alone.
    private func stopInTurn(_ system: any SystemUnderTest) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for node in system.nodes {
                let hasStopped = Gate()
                group.addTask {
                    defer { hasStopped.open() }
                    try await system.stop([node])
                }
                await hasStopped.wait(atMost: Self.handOverTime)
            }
        }
    }
}
