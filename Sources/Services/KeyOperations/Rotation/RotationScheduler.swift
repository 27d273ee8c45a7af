import Audit
import Cluster
import KeyCrypto
import KeyModel
import KeyReplication
import ServiceCore

/// Adds a version to each key of a placement that has reached a bound; `RotationController` activates it.
///
/// Only the leader does so, since its clock dates the activation. It reads all keys once when it begins to lead, and a
/// tenant's when that gets another default. Otherwise it looks at the keys that were written or whose time has come.
struct RotationScheduler {
    /// Keys that are read at once.
    private static let page = 512
    /// Most versions that wait for their activation: each pass of `RotationController` reads all of them.
    private static let maximumPending = 4096
    /// Versions of a key that are left for people, who may need one after a compromise.
    private static let spareVersions = 10

    private let rotations: RotationService
    private var core: NodeCore { rotations.core }
    private let runtime: PlacementRuntime
    private let observe: @Sendable (any Error, PlacementName) -> Void
    private var work = Work()

    private struct Work {
        /// The tenants' defaults, as their keys were judged by.
        var defaults: [TenantName: RotationPolicy] = [:]
        /// Tenants whose keys have to be read, the next one last, and how far that one is.
        var tenants: [TenantName] = []
        var cursor: KeyName?
        var readsTenant = false
        /// Keys to look at, the next one last. Those that were only used are in the schedule already.
        var keys: [KeyID] = []
        var used: Set<KeyID> = []
        var schedule = RotationSchedule()
        var lastTime: Int64 = 0
    }

    private struct Due: Sendable {
        let key: Key
        let bound: String
    }

    init(
        rotations: RotationService, runtime: PlacementRuntime,
        observe: @escaping @Sendable (any Error, PlacementName) -> Void
    ) {
        self.rotations = rotations
        self.runtime = runtime
        self.observe = observe
    }

    /// Works for some seconds at most.
    mutating func pass() async -> NextPass {
        // A version that only one region has is a risk that nobody has asked for.
        let isOpen = runtime.view.rules.stage == nil && runtime.view.placement?.isAlone == false
        guard runtime.status.isLeader, isOpen, runtime.view.hasRotationPolicies, runtime.view.damage == nil else {
            runtime.changedRows.stop()
            work = Work()
            return .settled
        }
        takeChanges()
        let end = ContinuousClock.now + .seconds(2)
        var room: Int?
        while let due = nextPage() {
            if !due.isEmpty {
                let left = room ?? Self.maximumPending - runtime.view.pendingKeys.count(where: \.isEnabled)
                let rest = left > 0 ? await rotate(due, until: end) : due
                // Behind the others, so that slow keys hold up no quick ones.
                work.keys.insert(contentsOf: rest.map(\.key.id), at: 0)
                guard rest.isEmpty else { return .soon }
                room = left - due.count
            }
            guard .now < end, runtime.status.isLeader, !Task.isCancelled else { return .soon }
            await Task.yield()
        }
        return work.schedule.earliest.map { .after(.milliseconds($0 - core.wallClock())) } ?? .settled
    }

    // MARK: Finding

    private mutating func takeChanges() {
        let view = runtime.view
        let now = core.wallClock()
        defer { work.lastTime = now }
        // Times from before the clock was set back would put rotations off. Each write of a key adds it to the
        // schedule once more, so that is made anew before it grows without bound.
        guard let batch = runtime.changedRows.take(), now >= work.lastTime - Milliseconds.minute,
            work.schedule.count + work.keys.count <= 4 * view.keyCount + 1024
        else {
            let tenants = view.tenants
            work = Work(tenants: tenants.map(\.name).reversed())
            for tenant in tenants { work.defaults[tenant.name] = tenant.rotation }
            return
        }
        work.keys += batch.keys
        work.used.formUnion(batch.used)
        for tenant in batch.tenants.flatMap(Self.tenants(in:)) where work.defaults[tenant.name] != tenant.rotation {
            work.defaults[tenant.name] = tenant.rotation
            // The last one may be half read.
            if !work.tenants.dropLast().contains(tenant.name) { work.tenants.insert(tenant.name, at: 0) }
        }
    }

    /// A row that cannot be read is the view's damage.
    @inline(never)
    private static func tenants(in bucket: [UInt8]) -> [Tenant] {
        (try? Bucket(bytes: bucket).rows.map(Tenant.init(bytes:))) ?? []
    }

    /// Looks at some keys, and returns those that have reached a bound. Nil when there are none to look at.
    private mutating func nextPage() -> [Due]? {
        let view = runtime.view
        let now = core.wallClock()
        if !work.used.isEmpty {
            let used = exchange(&work.used, with: [])
            work.keys += used.filter { id in view.key(id).flatMap { bound(of: $0.key, now: now) } != nil }
        }
        if work.keys.isEmpty {
            // They take turns, or keys that fail again and again would keep tenants from being read.
            work.readsTenant = !work.tenants.isEmpty && !work.readsTenant
            if !work.readsTenant { work.keys = work.schedule.takeDue(now: now) }
        }
        let entries: [KeyEntry]
        if !work.keys.isEmpty {
            entries = Set(work.keys.suffix(Self.page)).compactMap { view.key($0) }
            work.keys.removeLast(min(Self.page, work.keys.count))
        } else if let tenant = work.tenants.last {
            entries = view.keys(of: tenant, after: work.cursor, limit: Self.page)
            work.cursor = entries.count == Self.page ? entries.last?.key.name : nil
            if work.cursor == nil { work.tenants.removeLast() }
        } else {
            return nil
        }
        return entries.compactMap { judge($0.key, now: now) }
    }

    private func policy(of key: Key) -> RotationPolicy {
        RotationPolicy(of: key, tenant: runtime.view.tenant(key.tenant))
    }

    private func bound(of key: Key, now: Int64) -> String? {
        let policy = policy(of: key)
        let usage = policy.uses > 0 || policy.bytes > 0 ? runtime.view.usage(of: key.id) : nil
        return policy.reachedBound(of: key, usage: usage, now: now)
    }

    /// Schedules a key that is not due. One that cannot rotate now comes up again with the write that changes this.
    private mutating func judge(_ key: Key, now: Int64) -> Due? {
        guard let bound = bound(of: key, now: now) else {
            if let since = key.rotationAgeStart, key.pendingVersion == nil {
                let (due, isEndless) = since.addingReportingOverflow(Int64(clamping: policy(of: key).age))
                if !isEndless, due > max(since, now) { work.schedule.add(key.id, due: due, now: now) }
            }
            return nil
        }
        guard key.versions.count >= Key.maximumVersions - Self.spareVersions else { return Due(key: key, bound: bound) }
        observe(KMSError(.quotaExceeded, "key \(key.id) is due for rotation, and has too many versions"), runtime.name)
        work.schedule.add(key.id, due: now + Milliseconds.minute, now: now)
        return nil
    }

    // MARK: Rotating

    /// Returns the keys that are left at `end`, or after a failure which would meet every further one too. A key that
    /// fails for a reason of its own comes up again in a second.
    private mutating func rotate(_ due: [Due], until end: ContinuousClock.Instant) async -> [Due] {

        var rest: [Due] = []
        for (width, keys) in Dictionary(grouping: due, by: { Self.width(for: $0.key) }).sorted(by: { $0.key > $1.key })
        {
            guard rest.isEmpty else {
                rest += keys
                continue
            }
            rest = await runConcurrently(keys, width: width) { [rotations, runtime, observe] due in
                guard .now < end, runtime.status.isLeader else { return false }
                do throws(KMSError) {
                    try await Self.addVersion(to: due.key, by: due.bound, at: runtime, with: rotations)
                } catch {
                    observe(error, runtime.name)
                    return ![.noLeader, .outcomeUnknown, .auditUnavailable, .sealed, .overloaded].contains(error.code)
                }
                return true
            }
        }
        let now = core.wallClock()
        let left = Set(rest.map(\.key.id))
        for key in due.map(\.key) where !left.contains(key.id) {
            guard runtime.view.key(key.id)?.key.versions.count == key.versions.count else { continue }
            work.schedule.add(key.id, due: now + 1000, now: now)
        }
        return rest
    }

    /// How many such keys rotate at a time. Asymmetric ones are made by the pools that callers use, too.
    private static func width(for key: Key) -> Int {
        if case .rsa = key.algorithm.keyType { return 1 }
        return key.algorithm.keyType.isSymmetric ? 64 : 8
    }

    private static func addVersion(
        to key: Key, by bound: String, at runtime: PlacementRuntime, with rotations: RotationService
    ) async throws(KMSError) {
        let core = rotations.core
        try core.recorder.requireWorking()
        var context = core.ownContext
        // An RSA key takes seconds.
        context.deadline += key.algorithm == .aes256 ? .zero : .seconds(20)
        try await core.serveOwnStep(.rotateKey, at: runtime, in: context) { call in
            call.record.describe(key.name)
            call.record.keyID = key.id.bytes
            call.record.keyVersion = UInt32(key.versions.count) + 1
            call.record.effect = .key(.rotatedBy(bound: bound))
            _ = try await rotations.addVersion(
                to: key, expected: 0, cause: .policy, at: runtime, idempotencyKey: [], call: &call)
        }
    }
}
