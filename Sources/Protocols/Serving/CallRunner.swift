package import AuditFormats
package import KeyModel
package import ServiceCore
import Synchronization
package import Telemetry

/// When and where a call gets its task.
package enum CallScheduling: Sendable {
    /// At once, on the task pool or on the given executor. The call counts for its connection.
    case immediate(executor: (any TaskExecutor)? = nil)
    /// In the window of its tenant, where it stays until it has its reply. The call counts for its flow.
    case fair(tenant: Flow?, executor: (any TaskExecutor)? = nil)
    /// As `fair`, but the call leaves the window when it begins. It waits for primes or a quorum, and would keep its
    /// tenant's other calls out for seconds.
    case fairStart(tenant: Flow?)
}

/// Runs the calls of every protocol. It refuses them at a fenced node and during a drill, queues them fairly, limits
/// how many run at a time, and counts them. It also records the errors that no service has recorded.
package final class CallRunner: Sendable {
    /// Calls that run without a task, as Encrypt does, take their turns here too.
    package let scheduler: FairScheduler
    private let core: NodeCore
    private let fence: NodeFence
    private let isolation: NodeIsolation
    private let metrics: MetricsRegistry
    private let draining = Atomic(false)
    private let runningTasks = Atomic(0)

    /// - Parameter windowFactor: that of the fair windows; it follows the audit log's disk if nil.
    package init(
        core: NodeCore, fence: NodeFence, isolation: NodeIsolation, metrics: MetricsRegistry,
        windowFactor: Int? = nil
    ) {
        self.core = core
        self.fence = fence
        self.isolation = isolation
        self.metrics = metrics
        scheduler = FairScheduler(recorder: core.recorder, metrics: metrics, factor: windowFactor)
    }

    /// Declares an operation. Its metrics exist from now on.
    package func operation(named name: String, exemptFrom exemptions: ServedOperation.Exemptions = [])
        -> ServedOperation
    {
        ServedOperation(named: name, exemptions: exemptions, in: metrics)
    }

    /// Why this node does not serve the call now; nil if it does.
    package func refusal(of call: any IncomingCall, as operation: ServedOperation) -> CallFailure? {
        if !operation.exemptions.contains(.fence) {
            let outdated = call.knownHistory.flatMap {
                fence.refusal(byLineage: $0.lineage, incarnation: $0.incarnation)
            }
            if let refusal = fence.refusal ?? outdated { return .fenced(refusal) }
        }
        return isolation.isActive && !operation.exemptions.contains(.drill) ? .drill : nil
    }

    /// Why this node serves no operation without an exemption now; nil if it does.
    package var refusalOfAllCalls: KMSError? { fence.refusal ?? (isolation.isActive ? Self.drillRefusal : nil) }

    /// For a protocol that has no error of its own for a drill.
    package static let drillRefusal = KMSError(.stale, "this node is out of service for a drill: try another holder")

    /// Runs `body` in a task, which is cancelled when the caller leaves. A call that waits for its turn has no task.
    /// Call it on the call's event loop. The completion comes at most once, from any thread, and with an error only
    /// when the audit log has that.
    package func run<Reply: Sendable>(
        _ call: any IncomingCall, as operation: ServedOperation, limit: ConcurrencyLimit,
        scheduling: @autoclosure () -> CallScheduling, trail: CallTrail = CallTrail(),
        body: @escaping @Sendable () async throws(KMSError) -> Reply,
        completion: @escaping @Sendable (Result<Reply, CallFailure>) -> Void
    ) {
        if let refusal = refusal(of: call, as: operation) { return completion(.failure(refusal)) }
        let job = Job(call: call, operation: operation, limit: limit, trail: trail, body: body, completion: completion)
        switch scheduling() {
        case .immediate(let executor): startNow(job, on: executor)
        case .fair(let tenant, let executor): startInTurn(job, of: tenant, staysInWindow: true, on: executor)
        case .fairStart(let tenant): startInTurn(job, of: tenant, staysInWindow: false, on: nil)
        }
    }

    /// Records and counts an error that no service has seen. The completion comes once, from any thread, with the error
    /// that the caller is to get. `context` is nil where the call has not come as far as having one.
    package func fail(
        _ call: any IncomingCall, as operation: ServedOperation, with error: KMSError, in context: RequestContext?,
        effect: AuditEffect? = nil, completion: @escaping @Sendable (KMSError) -> Void
    ) {
        let started = context?.receivedAt ?? monotonicNow()
        record(error, of: call, as: operation, in: context, effect: effect) { error in
            operation.count(error, since: started)
            completion(error)
        }
    }

    // MARK: Draining

    /// Whether the node is leaving. It serves until its servers close, but asks load balancers to go elsewhere.
    package var isDraining: Bool { draining.load(ordering: .relaxed) }

    /// Notes that the node is leaving.
    package func beginDrain() { draining.store(true, ordering: .relaxed) }

    /// Waits until no call has a task, so that those whose caller has left still write their records. Call it when the
    /// servers have closed. Returns false if the time was not enough.
    @discardableResult
    package func finishDrain(within timeout: Duration) async -> Bool {
        let deadline = ContinuousClock.now + timeout
        while runningTasks.load(ordering: .acquiring) > 0 {
            guard .now < deadline, (try? await Task.sleep(for: .milliseconds(5))) != nil else { return false }
        }
        return true
    }

    // MARK: Steps

    private struct Job<Reply: Sendable>: Sendable {
        let call: any IncomingCall
        let operation: ServedOperation
        let limit: ConcurrencyLimit
        let trail: CallTrail
        let body: @Sendable () async throws(KMSError) -> Reply
        let completion: @Sendable (Result<Reply, CallFailure>) -> Void
    }

    private func startNow<Reply>(_ job: Job<Reply>, on executor: (any TaskExecutor)?) {
        let owner = ConcurrencyLimit.Owner.connection(job.call.connectionNumber)
        guard job.limit.begin(for: owner) else { return job.completion(.failure(.tooManyCalls)) }
        startTask(job, for: owner, on: executor) { job.completion($0.mapError(CallFailure.error)) }
    }

    private func startInTurn<Reply>(
        _ job: Job<Reply>, of tenant: Flow?, staysInWindow: Bool, on executor: (any TaskExecutor)?
    ) {
        let shed: @Sendable (KMSError) -> Void = { job.completion(.failure(.error($0))) }
        scheduler.submit(job.call, tenant: tenant, items: 1, shed: shed) { [self] ticket, _ in
            let item = [ticket.flow: 1]
            guard job.limit.begin(for: .flow(ticket.flow)) else {
                return scheduler.finish(item) { scheduler.refuse(by: shed) }
            }
            if !staysInWindow { scheduler.finish(item) {} }
            startTask(job, for: .flow(ticket.flow), on: executor) { [scheduler] result in
                if result.failure == nil { scheduler.learn(ticket, isAllowed: true) }
                if result.failure?.isDenial == true { scheduler.learn(ticket, isAllowed: false) }
                scheduler.finish(staysInWindow ? item : [:]) { job.completion(result.mapError(CallFailure.error)) }
            }
        }
    }

    private func startTask<Reply>(
        _ job: Job<Reply>, for owner: ConcurrencyLimit.Owner, on executor: (any TaskExecutor)?,
        then reply: @escaping @Sendable (Result<Reply, KMSError>) -> Void
    ) {
        runningTasks.add(1, ordering: .relaxed)
        let task = Task(executorPreference: executor) { [self] in
            let result = await outcome(of: job)
            job.limit.end(for: owner)
            reply(result)
            runningTasks.subtract(1, ordering: .releasing)
        }
        job.call.onCancel { task.cancel() }
    }

    private func outcome<Reply>(of job: Job<Reply>) async -> Result<Reply, KMSError> {
        let started = monotonicNow()
        let trail = job.trail
        var result = await trail.follow(job.body)
        if let error = result.failure, !trail.hasRecord(of: error) {
            let recorded: KMSError = await withCheckedContinuation { continuation in
                record(error, of: job.call, as: job.operation, in: trail.context) { continuation.resume(returning: $0) }
            }
            result = .failure(recorded)
        } else if let error = result.failure, error.code == .auditUnavailable {
            core.failures.report(error, during: job.operation.name, in: trail.context)
        }
        job.operation.count(result.failure, since: started)
        return result
    }

    private func record(
        _ error: KMSError, of call: any IncomingCall, as operation: ServedOperation, in context: RequestContext?,
        effect: AuditEffect? = nil, completion: @escaping @Sendable (KMSError) -> Void
    ) {
        let context = context ?? (try? call.callerContext())
        guard let context, let refused = call.refusedCall() else {
            core.failures.report(error, during: operation.name, in: context)
            return completion(error)
        }
        let effect = effect ?? .call(.refused(operation: operation.name))
        core.record(refused, as: effect, with: error, in: context, completion: completion)
    }
}

extension KMSError {
    fileprivate var isDenial: Bool { code == .permissionDenied || code == .sovereigntyViolation }
}
