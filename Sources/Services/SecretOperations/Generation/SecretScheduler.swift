import Cluster
package import KeyModel
import KeyReplication
import Raft
package import ServiceCore

/// Makes the versions that the schedules of secrets ask for. It runs at every holder whose region may see plaintext,
/// because the leader's may not. The state machine accepts one version for each period, whoever proposes.
package struct SecretScheduler: Sendable {
    private struct Failure: Sendable {
        let due: ScheduleTimer.Due
        let error: KMSError
    }

    /// The versions that are made at a time, which share the syncs of the log.
    private static let versionsInPass = 32

    private let service: SecretService
    private let observe: @Sendable (any Error, PlacementName) -> Void
    private var core: NodeCore { service.core }

    package init(core: NodeCore, observe: @escaping @Sendable (any Error, PlacementName) -> Void) {
        service = SecretService(core: core)
        self.observe = observe
    }

    /// Works for all placements of this node until cancelled.
    package func run() async {
        await core.controlEach(pause: .milliseconds(500)) { runtime, _ in
            var timer = ScheduleTimer()
            return { await pass(at: runtime, &timer) }
        }
    }

    private func pass(at runtime: PlacementRuntime, _ timer: inout ScheduleTimer) async -> NextPass {
        guard let turn = turn(at: runtime) else { return .settled }
        let found = timer.look(at: runtime.view, turn: turn, monotonic: Self.monotonic, now: core.wallClock())
        guard !found.due.isEmpty else { return found.wait.map { .after(.milliseconds($0)) } ?? .settled }
        // Holders that work through the same backlog must not meet at every secret.
        let chosen = Array(found.due.shuffled().prefix(Self.versionsInPass))
        for failure in await renew(chosen, at: runtime) {
            timer.noteFailure(of: failure.due, monotonic: Self.monotonic)
            observe(failure.error, runtime.name)
        }
        return .soon
    }

    /// Nil unless this node may make the placement's values.
    private func turn(at runtime: PlacementRuntime) -> Int? {
        guard runtime.view.damage == nil, let record = runtime.view.placement else { return nil }
        // Each holder waits for those before it, and no voter may wait for a non-voter.
        let holders = runtime.view.holders
        return ScheduleTimer.turn(
            of: core.cluster.replica.rawValue, leader: runtime.status.leader.rawValue,
            among: record.voters(among: holders) + record.nonVoters(among: holders), under: record.placement)
    }

    private func renew(_ schedules: [ScheduleTimer.Due], at runtime: PlacementRuntime) async -> [Failure] {
        await withTaskGroup(of: Failure?.self) { group in
            for due in schedules {
                group.addTask { await failure(renewing: due, at: runtime) }
            }
            var failures: [Failure] = []
            for await result in group {
                if let result { failures.append(result) }
            }
            return failures
        }
    }

    private func failure(renewing due: ScheduleTimer.Due, at runtime: PlacementRuntime) async -> Failure? {
        do throws(KMSError) {
            try await service.renew(due, at: runtime)
            return nil
        } catch {
            return Failure(due: due, error: error)
        }
    }

    private static var monotonic: Int64 { Int64(monotonicNow() / 1_000_000) }
}
