import Audit
import Cluster
package import KeyModel
import KeyReplication
import Synchronization

/// Does for keys what nobody has to ask for: reports their use, rotates them, destroys them at their deadlines, and
/// moves them out from under old epochs.
package final class LifecycleController: Sendable {
    private let service: KeyService
    private let monotonicMilliseconds: @Sendable () -> Int64
    private let observe: @Sendable (any Error, PlacementName) -> Void
    private let reported = Mutex<[PlacementName: Set<KeyID>]>([:])

    /// Keys whose rotation one pass looks at.
    private static let page = 1000
    /// Versions of a key that are left for people, who may need one after a compromise.
    private static let spareVersions = 10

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
    package func run(every pause: Duration = .milliseconds(500)) async {
        // Rotation runs apart, since RSA keys take seconds each.
        async let rotating: Void = rotateKeys(every: pause)
        await service.placements.maintainEach(every: pause) { [self] runtime in
            var (timer, planner) = (DeadlineTimer(), RewrapPlanner(batchBytes: 6 * 1024))
            var reporter = UsageReporter(service: service, runtime: runtime)
            return { [self] in
                let view = runtime.view
                guard view.featureLevel >= FeatureLevel.keyLifecycle, view.damage == nil else { return }
                let due = timer.due(in: view, monotonic: monotonicMilliseconds(), now: service.wallClock())
                await attempt(at: runtime) {
                    let keys = try await reporter.reportDue()
                    if view.hasRotationPolicies { reported.withLock { $0[runtime.name, default: []].formUnion(keys) } }
                }
                guard runtime.status.isLeader else { return }
                await attempt(at: runtime) { for command in due { try await carryOut(command, at: runtime) } }
                await attempt(at: runtime) { try await rewrap(by: &planner, at: runtime) }
            }
        }
        await rotating
    }

    /// Every holder looks at the keys whose use it has reported, and the leader at all of them in turn.
    private func rotateKeys(every pause: Duration) async {
        await service.placements.maintainEach(every: pause) { [self] runtime in
            var cursor: KeyName?
            return { [self] in
                let view = runtime.view
                guard view.hasRotationPolicies, view.damage == nil else { return }
                let used = reported.withLock { $0.removeValue(forKey: runtime.name) } ?? []
                await rotateIfDue(used.compactMap { view.key($0) }, at: runtime)
                guard runtime.status.isLeader else { return }
                let keys = view.keys(after: cursor, limit: Self.page)
                cursor = keys.count == Self.page ? keys.last?.key.name : nil
                await rotateIfDue(keys, at: runtime)
            }
        }
    }

    /// A step that fails holds no other one up, and comes again.
    private func attempt(at runtime: PlacementRuntime, _ step: () async throws -> Void) async {
        do {
            try await step()
        } catch {
            observe(error, runtime.name)
        }
    }

    private func carryOut(_ command: MaintenanceCommand, at runtime: PlacementRuntime) async throws(KMSError) {
        guard case .destroyDue(let name) = command, let before = runtime.view.key(named: name)?.key else {
            try await service.maintain(runtime, by: .maintenance(command))
            return
        }
        try requireAudit()
        try await service.auditedByItself(.destroyKey, at: runtime) { record in
            record.describe(name)
            let written = try await service.write(
                .maintenance(command), at: runtime, request: "due", idempotencyKey: [], in: service.ownContext,
                record: &record)
            service.materials.forget(before.id)
            service.amend(&record, effect: written.value.changes(since: before) + " at the deadline")
        }
    }

    /// Works for some seconds, and rests after each entry three times as long as it took: calls come first.
    private func rewrap(by planner: inout RewrapPlanner, at runtime: PlacementRuntime) async throws {
        let (wrapper, end) = (KeyWrapper(service.materials, at: runtime), ContinuousClock.now + .seconds(3))
        while runtime.status.isLeader, .now < end {
            let start = ContinuousClock.now
            let batch = planner.next(in: runtime.view, by: wrapper)
            if let failure = planner.failure { observe(failure, runtime.name) }
            guard !batch.isEmpty else { return }
            try await service.maintain(runtime, by: .maintenance(.rewrap(batch)))
            if planner.isAtEnd, planner.failure != nil { return }
            try await Task.sleep(for: min((.now - start) * 3, .milliseconds(500)))
        }
    }

    /// Adds the version; `RotationController` activates it. Of two nodes that do so at once one is refused.
    private func rotateIfDue(_ entries: [KeyEntry], at runtime: PlacementRuntime) async {
        for key in entries.lazy.map(\.key) where !Task.isCancelled {
            var policy = RotationPolicy(of: key, tenant: runtime.view.tenant(key.tenant))
            // The leader's clock dates the activation. By another one that is far off, every version would be old.
            if !runtime.status.isLeader { policy.age = 0 }
            guard policy != RotationPolicy(),
                let bound = policy.reachedBound(
                    of: key, usage: runtime.view.usage(of: key.id), now: service.wallClock())
            else { continue }
            guard key.versions.count < Key.mostVersions - Self.spareVersions else {
                observe(
                    KMSError(.quotaExceeded, "key \(key.id) is due for rotation, and has too many versions"),
                    runtime.name
                )
                continue
            }
            do throws(KMSError) {
                try requireAudit()
                try await service.auditedByItself(.rotateKey, at: runtime) { record in
                    record.describe(key.name)
                    (record.keyVersion, record.effect) = (UInt32(key.versions.count) + 1, "rotated by \(bound)")
                    var context = service.ownContext
                    // An RSA key takes seconds.
                    context.deadline += key.algorithm == .aes256 ? .zero : .seconds(20)
                    _ = try await service.addVersion(
                        to: key, expected: 0, at: runtime, idempotencyKey: [], in: context, record: &record)
                }
            } catch {
                observe(error, runtime.name)
                // These would meet every further key too.
                if [.noLeader, .outcomeUnknown, .auditUnavailable, .sealed].contains(error.code) { return }
            }
        }
    }

    private func requireAudit() throws(KMSError) {
        if service.audit.statistics.isFailing { throw KMSError(.auditUnavailable, "the audit log cannot be written") }
    }
}
