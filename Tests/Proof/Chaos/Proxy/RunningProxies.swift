import FederationHarness
import LocalDeployment
import Synchronization
import TestSupport

/// The proxies of a run, and the loads that call them.
final class RunningProxies: Sendable {
    private let processes = Mutex<[DetachedProcess]>([])
    private let loads = Mutex<[ProxyLoad]>([])
    private let runs = Mutex<[Task<[RecordedCall], Never>]>([])

    func add(_ process: DetachedProcess) { processes.withLock { $0.append(process) } }

    func add(_ load: ProxyLoad) { loads.withLock { $0.append(load) } }

    func beginLoads(for length: Duration, in environment: any LoadEnvironment) {
        let begun = loads.withLock { $0 }.map { load in Task { await load.run(for: length, in: environment) } }
        runs.withLock { $0 = begun }
    }

    /// Waits for the loads to end. Returns their calls, numbered from `first`.
    @discardableResult
    func finishLoads(numberingFrom first: Int = 0) async -> [RecordedCall] {
        var calls: [RecordedCall] = []
        for run in runs.withLock({ $0 }) { calls += await run.value }
        for index in calls.indices { calls[index].number = first + index }
        return calls
    }

    /// Ends the loads and the processes.
    func stop() async {
        for run in runs.withLock({ $0 }) { run.cancel() }
        await finishLoads()
        for process in processes.withLock({ exchange(&$0, with: []) }) { try? await blocking { process.stop() } }
    }
}
