import Audit
import Cluster
package import KeyModel
import KeyReplication

/// Does for keys what nobody has to ask for: reports their use, rotates them, destroys them at their deadlines, and
/// moves them out from under old epochs.
package final class LifecycleController: Sendable {
    private let service: KeyService
    private let monotonicMilliseconds: @Sendable () -> Int64
    private let observe: @Sendable (any Error, PlacementName) -> Void

    /// Most keys that are destroyed at a time, and most entries of a rewrap that are proposed together.
    private static let most = (destructions: 64, rewraps: 4)

    /// `monotonicMilliseconds` is the clock that deadlines are counted by.
    package init(
        service: KeyService,
        monotonicMilliseconds: @escaping @Sendable () -> Int64 = { Int64(monotonicNow() / 1_000_000) },
        observe: @escaping @Sendable (any Error, PlacementName) -> Void
    ) {
        self.service = service
        self.monotonicMilliseconds = monotonicMilliseconds
        self.observe = observe
        UsageReporter.serve(at: service)
    }

    /// Works for all placements of this node until cancelled.
    package func run(every pause: Duration = .milliseconds(500), resync: Duration = Trigger.resync) async {
        // Rotation runs apart, since RSA keys take seconds each.
        async let rotating: Void = service.controlEach(pause: pause, resync: resync) { [service, observe] runtime, _ in
            var scheduler = RotationScheduler(service: service, runtime: runtime, observe: observe)
            return { await scheduler.pass() }
        }
        await service.controlEach(pause: pause, resync: resync) { [self] runtime, trigger in
            var (timer, planner) = (DeadlineTimer(), RewrapPlanner(batchBytes: 6 * 1024))
            var reporter = UsageReporter(service: service, runtime: runtime)
            // The log's counted time, and this node's clock when it was first seen.
            var tick = (elapsed: Int64(-1), seenAt: Int64(0))
            var retryAt = ContinuousClock.now
            service.usage.watch(runtime.name, by: trigger)
            return { [self] in
                let view = runtime.view
                guard view.featureLevel >= FeatureLevel.keyLifecycle, view.damage == nil else { return .settled }
                let stage = view.rules.stage
                // Uses of rows that were given up say nothing of those that take their place.
                if stage == .loading || stage == .discarding { service.usage.clear(runtime.name) }
                guard stage == nil || stage == .held else { return .settled }
                let (monotonic, elapsed) = (monotonicMilliseconds(), view.lifecycle.elapsed)
                let due = timer.due(in: view, monotonic: monotonic, now: service.wallClock())
                if tick.elapsed != elapsed { tick = (elapsed, monotonic) }
                var next = await attempt(at: runtime) { try await reporter.reportDue() }
                guard runtime.status.isLeader else { return next }
                let untilTick = tick.seenAt + Deadline.longestTick / 2 - monotonic
                if untilTick > 0 { next = next.or(.after(.milliseconds(untilTick))) }
                if !due.isEmpty, stage == nil { next = await carryOut(due, at: runtime) }
                guard retryAt <= .now else { return next.or(.after(retryAt - .now)) }
                return next.or(await attempt(at: runtime) { try await rewrap(by: &planner, at: runtime, &retryAt) })
            }
        }
        await rotating
    }

    /// A step that fails holds no other one up, and comes again.
    private func attempt(at runtime: PlacementRuntime, _ step: () async throws -> NextPass) async -> NextPass {
        do {
            return try await step()
        } catch {
            observe(error, runtime.name)
            return .soon
        }
    }

    private func carryOut(_ commands: [MaintenanceCommand], at runtime: PlacementRuntime) async -> NextPass {
        _ = await runConcurrently(commands, width: Self.most.destructions) { [self] command in
            do {
                try await carryOut(command, at: runtime)
                return true
            } catch {
                observe(error, runtime.name)
                return false
            }
        }
        return .soon
    }

    private func carryOut(_ command: MaintenanceCommand, at runtime: PlacementRuntime) async throws(KMSError) {
        guard case .destroyDue(let name) = command, let before = runtime.view.key(named: name)?.key else {
            try await service.maintain(runtime, by: .maintenance(command))
            return
        }
        try service.requireAudit()
        try await service.auditedByItself(.destroyKey, at: runtime) { record in
            record.describe(name)
            let written = try await service.write(
                .maintenance(command), at: runtime, request: "due", idempotencyKey: [], in: service.ownContext,
                record: &record)
            service.materials.forget(before.id)
            service.amend(&record, effect: written.value.changes(since: before) + " at the deadline")
        }
    }

    /// Works for some seconds, and rests after each few entries three times as long as they took: calls come first.
    private func rewrap(
        by planner: inout RewrapPlanner, at runtime: PlacementRuntime, _ retryAt: inout ContinuousClock.Instant
    ) async throws -> NextPass {
        let (wrapper, end) = (KeyWrapper(service.materials, at: runtime), ContinuousClock.now + .seconds(3))
        while runtime.status.isLeader, .now < end {
            let start = ContinuousClock.now
            let wrapGuard = runtime.view.wrapGuard
            guard runtime.view.placement?.restoreRefusal == nil else { return .settled }
            var entries: [KeyCommand.Body] = []
            // The next round has to see what this one wrote.
            repeat {
                let batch = planner.next(in: runtime.view, by: wrapper)
                if let failure = planner.failure { observe(failure, runtime.name) }
                if !batch.isEmpty { entries.append(.maintenance(.rewrap(batch))) }
            } while !planner.isAtEnd && entries.count < Self.most.rewraps
            // A damaged wrap makes each round read all keys of its tenant in vain.
            if planner.isAtEnd, planner.failure != nil { retryAt = .now + min((.now - start) * 20, .seconds(60)) }
            guard !entries.isEmpty else { break }
            try await service.maintain(runtime, byAll: entries, wrapGuard: wrapGuard)
            if planner.isAtEnd, planner.failure != nil { break }
            try await Task.sleep(for: min((.now - start) * 3, .milliseconds(500)))
        }
        return runtime.view.openEpochs.contains { $0.isSuperseded && $0.isNeeded } ? .soon : .settled
    }
}
