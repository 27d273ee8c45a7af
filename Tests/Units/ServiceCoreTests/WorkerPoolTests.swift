import Dispatch
import KeyModel
import ServiceCore
import Synchronization
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(1))) struct WorkerPoolTests {
    private final class Log: Sendable { let tenants = Mutex<[String]>([]) }

    @Test("Tenants take turns within bounds, and cancelled work does not run") func turns() async throws {
        let (pool, gate, log) = (WorkerPool(threads: 1, tenantLimit: 3, limit: 5), DispatchSemaphore(value: 0), Log())
        func start(_ tenant: String) -> Task<Void, any Error> {
            Task {
                try await pool.run(for: KeyName(parsing: "eu/\(tenant)/key"), cost: 4) { _ in
                    log.tenants.withLock { $0.append(tenant) }
                    if tenant == "first" { _ = gate.wait(timeout: .now() + 60) }
                }
            }
        }
        var tasks = [start("first")]
        try await eventually("the thread is busy") { log.tenants.withLock { !$0.isEmpty } }
        for (index, tenant) in ["loud", "loud", "loud", "quiet", "gone"].enumerated() {
            if tenant == "quiet" { await #expect(throws: KMSError(.overloaded, "")) { try await start("loud").value } }
            tasks.append(start(tenant))
            try await eventually("it waits") { pool.waitingCount == index + 1 }
        }
        await #expect(throws: KMSError(.overloaded, "")) { try await start("late").value }
        tasks.last?.cancel()
        gate.signal()
        for task in tasks { _ = await task.result }
        #expect(log.tenants.withLock { $0 } == ["first", "loud", "quiet", "loud", "loud"])
    }
}
