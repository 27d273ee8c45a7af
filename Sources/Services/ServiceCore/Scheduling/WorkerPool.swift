import Dispatch
import Glibc
package import KeyModel
import Synchronization

/// Threads for work that would hold up an event loop or the cooperative pool. Tenants take turns by cost.
package final class WorkerPool: Sendable {
    /// For work of milliseconds. A pool is of the process, as the processors are.
    package static let operations = WorkerPool(threads: processors, tenantLimit: 96, limit: 1024)
    /// For finding and testing the primes of RSA, which takes seconds: no signature waits behind that.
    package static let primes = WorkerPool(threads: processors / 2, tenantLimit: 8, limit: 64)
    /// For walks over all rows of a placement, which take seconds.
    package static let walks = WorkerPool(threads: processors / 2, tenantLimit: 64, limit: 256)

    private static var processors: Int { min(sysconf(Int32(_SC_NPROCESSORS_ONLN)), 16) }

    /// Tells running work whether its caller has left.
    package final class Cancellation: Sendable {
        fileprivate let flag = Atomic(false)
        package var isCancelled: Bool { flag.load(ordering: .relaxed) }
    }

    private struct State {
        var waiting = FairQueue<String, @Sendable () -> Void>(quantum: 4)
        /// A serial queue has a thread of its own while it works, outside of the cooperative pool.
        var idle: [DispatchQueue]
    }

    private let state: Mutex<State>
    private let tenantLimit: Int
    private let limit: Int

    /// At most `limit` jobs wait, `tenantLimit` of one tenant.
    package init(threads: Int, tenantLimit: Int, limit: Int) {
        state = Mutex(State(idle: (0..<max(threads, 1)).map { _ in DispatchQueue(label: "claviger.crypto") }))
        self.tenantLimit = tenantLimit
        self.limit = limit
    }

    package var waitingCount: Int { state.withLock { $0.waiting.count } }

    /// Runs `work` in the turn of the key's tenant, unless the task is cancelled by then. Throws `overloaded` when the
    /// queue is full.
    package func run<Value: Sendable>(
        for key: KeyName, cost: Int = 1, _ work: @escaping @Sendable (Cancellation) throws -> Value
    ) async throws(KMSError) -> Value {
        try await run(for: key.tenant, in: key.placement, cost: cost, work)
    }

    /// As above for work that is about no key.
    package func run<Value: Sendable>(
        for tenant: TenantName?, in placement: PlacementName, cost: Int = 1,
        _ work: @escaping @Sendable (Cancellation) throws -> Value
    ) async throws(KMSError) -> Value {
        let cancellation = Cancellation()
        let result: Result<Value, KMSError> = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let isQueued = submit(for: "\(placement)/\(tenant?.rawValue ?? "")", cost: cost) {
                    guard !cancellation.isCancelled else { return continuation.resume(returning: .failure(.abandoned)) }
                    continuation.resume(
                        returning: Result { try work(cancellation) }.mapError { KMSError(fromCrypto: $0) })
                }
                if isQueued { return }
                continuation.resume(returning: .failure(KMSError(.overloaded, "too many slow operations are waiting")))
            }
        } onCancel: {
            cancellation.flag.store(true, ordering: .relaxed)
        }
        return try result.get()
    }

    private func submit(for tenant: String, cost: Int, _ job: @escaping @Sendable () -> Void) -> Bool {
        state.withLock { state in
            guard state.waiting.count < limit, state.waiting.count(of: tenant) < tenantLimit else { return false }
            state.waiting.push(job, for: tenant, cost: cost)
            if let worker = state.idle.popLast() { worker.async { while let job = self.next(for: worker) { job() } } }
            return true
        }
    }

    private func next(for worker: DispatchQueue) -> (@Sendable () -> Void)? {
        state.withLock { state in
            if state.waiting.isEmpty { state.idle.append(worker) }
            return state.waiting.pop()
        }
    }
}

extension KMSError {
    package static let abandoned = KMSError(.deadlineExceeded, "the caller has stopped waiting")
}
