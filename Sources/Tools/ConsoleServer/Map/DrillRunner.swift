import Administration
import ClientAPI
import Synchronization
import Verification

/// Runs one drill at a time. A drill goes on when its tab is closed, and ends with the console.
final class DrillRunner: Sendable {
    struct Progress: Encodable, Sendable {
        enum Phase: String, Encodable { case running, stopping, passed, failed, stopped }

        let region: String
        let isHard: Bool
        /// In milliseconds, as are the ages of the map.
        let began: Int64
        let expectedLength: Int64
        var phase = Phase.running
        var steps: [String] = []
        var probes: [DrillOutcome.Row] = []
        var written: [DrillOutcome.Written] = []
        var problems: [String] = []
    }

    private struct State {
        var isBusy = false
        var isClosed = false
        var progress: Progress?
        var result: DrillResult?
        var task: Task<Void, Never>?
    }

    private let settings: ConsoleSettings
    private let state = Mutex(State())

    init(_ settings: ConsoleSettings) { self.settings = settings }

    /// Of the latest drill.
    var progress: Progress? { state.withLock { $0.progress } }
    var result: DrillResult? { state.withLock { $0.result } }

    /// Returns when the probes begin. Throws if the drill is refused.
    func start(_ order: DrillOrder, region: String, isHard: Bool) async throws {
        guard !state.withLock({ exchange(&$0.isBusy, with: true) }) else {
            throw ClientError(.alreadyExists, "this console already runs a drill; wait for its end, or stop it")
        }
        let drill: RegionLossDrill
        do {
            drill = try await order.prepare(
                by: settings.client, announce: { step in self.state.withLock { $0.progress?.steps.append(step) } },
                connect: settings.connect)
        } catch {
            state.withLock { $0.isBusy = false }
            throw error
        }
        state.withLock { state in
            state.progress = Progress(
                region: region, isHard: isHard, began: MapClock.now,
                expectedLength: Int64(drill.length / .milliseconds(1)))
            state.result = nil
            state.task = Task { await self.run(drill) }
        }
    }

    /// Returns the nodes to service at once.
    func stop() {
        state.withLock { if $0.progress?.phase == .running { $0.progress?.phase = .stopping } }
    }

    func shutdown() async {
        let task = state.withLock { state in
            state.isClosed = true
            return state.task
        }
        await task?.value
    }

    private func run(_ drill: RegionLossDrill) async {
        do {
            let result = try await drill.run { self.state.withLock { $0.isClosed || $0.progress?.phase == .stopping } }
            state.withLock { state in
                state.result = result
                state.progress?.phase = result.outcome.isGood ? .passed : .failed
                state.progress?.probes = result.outcome.rows
                state.progress?.written = result.outcome.written
                state.progress?.problems = result.outcome.problems
                state.isBusy = false
            }
        } catch {
            state.withLock { state in
                let wasStopped = state.progress?.phase == .stopping
                state.progress?.phase = wasStopped ? .stopped : .failed
                state.progress?.problems = ["\(error)"]
                state.isBusy = false
            }
        }
    }
}
