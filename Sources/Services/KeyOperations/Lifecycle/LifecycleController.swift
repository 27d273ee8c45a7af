import Audit
import Cluster
import EpochOperations
package import KeyModel
import KeyReplication
import ServiceCore

/// Does for keys what nobody has to ask for: reports their use, rotates them, destroys them at their deadlines, and
/// moves them out from under old epochs.
package final class LifecycleController: Sendable {
    private let rotations: RotationService
    private var core: NodeCore { rotations.core }
    private let monotonicMilliseconds: @Sendable () -> Int64
    private let observe: @Sendable (any Error, PlacementName) -> Void

    /// The most keys that are destroyed at a time.
    private static let maximumDestructions = 64

    /// `monotonicMilliseconds` is the clock that deadlines are counted by.
    package init(
        rotations: RotationService,
        monotonicMilliseconds: @escaping @Sendable () -> Int64 = { Int64(monotonicNow() / 1_000_000) },
        observe: @escaping @Sendable (any Error, PlacementName) -> Void
    ) {
        self.rotations = rotations
        self.monotonicMilliseconds = monotonicMilliseconds
        self.observe = observe
        UsageReporter.serve(at: core)
    }

    /// Works for all placements of this node until cancelled.
    package func run(every pause: Duration = .milliseconds(500), resync: Duration = Trigger.resync) async {
        // Rotation runs apart, since RSA keys take seconds each.
        async let rotating: Void = core.controlEach(pause: pause, resync: resync) { [rotations, observe] runtime, _ in
            var scheduler = RotationScheduler(rotations: rotations, runtime: runtime, observe: observe)
            return { await scheduler.pass() }
        }
        await core.controlEach(pause: pause, resync: resync) { [self] runtime, trigger in
            var timer = DeadlineTimer()
            var rewrapper = Rewrapper(core: core, runtime: runtime, observe: observe)
            var reporter = UsageReporter(core: core, runtime: runtime)
            // The log's counted time, and this node's clock when it was first seen.
            var tick = (elapsed: Int64(-1), seenAt: Int64(0))

            core.usage.watch(runtime.name, by: trigger)
            return { [self] in
                let view = runtime.view
                guard view.featureLevel >= FeatureLevel.keyLifecycle, view.damage == nil else { return .settled }
                let stage = view.rules.stage
                // Uses of rows that were given up say nothing of those that take their place.
                if stage == .loading || stage == .discarding { core.usage.clear(runtime.name) }
                guard stage == nil || stage == .held else { return .settled }
                let monotonic = monotonicMilliseconds()
                let elapsed = view.lifecycle.elapsed
                let due = timer.due(in: view, monotonic: monotonic, now: core.wallClock())
                if tick.elapsed != elapsed { tick = (elapsed, monotonic) }
                var next = await attempt(at: runtime) { try await reporter.reportDue() }
                guard runtime.status.isLeader else { return next }
                let untilTick = tick.seenAt + Deadline.longestTick / 2 - monotonic
                if untilTick > 0 { next = next.or(.after(.milliseconds(untilTick))) }
                if !due.isEmpty, stage == nil { next = await carryOut(due, at: runtime) }

                return next.or(await attempt(at: runtime) { try await rewrapper.pass() })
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
        _ = await runConcurrently(commands, width: Self.maximumDestructions) { [self] command in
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
        if case .endLeases(let id) = command, let copy = runtime.view.key(id)?.key,
            copy.isDueForWipe(now: core.wallClock(), elapsed: runtime.view.lifecycle.elapsed)
        {
            return try await wipe(copy, at: runtime)
        }
        guard case .destroyDue(let name) = command, let before = runtime.view.key(named: name)?.key else {
            try await core.proposer.proposeOnce(.maintenance(command), at: runtime)
            return
        }
        try core.recorder.requireWorking()
        try await core.serveOwnStep(.destroyKey, at: runtime) { call in
            call.record.describe(name)
            let written = try await KeyWriter(core: core).write(
                .maintenance(command), request: "due", idempotencyKey: [], call: &call)
            core.materials.forget(before.id)
            let changes = KeyEffect.VersionChanges(from: before, to: written.value)
            core.amend(&call, effect: .key(.versionsChanged(changes, atDeadline: true)))
        }
    }

    /// The record has the key's ID only in its effect, so that no redo destroys a later copy with that ID.
    private func wipe(_ copy: Key, at runtime: PlacementRuntime) async throws(KMSError) {
        try core.recorder.requireWorking()
        try await core.serveOwnStep(.destroyKey, at: runtime) { call in
            call.record.describe(copy.name)
            call.record.effect = .partner(.copyWipedAfterLease(copy.id))
            try await core.proposer.propose(.maintenance(.endLeases(copy.id)), idempotencyKey: [], call: &call)
            core.materials.forget(copy.id)
        }
    }
}
