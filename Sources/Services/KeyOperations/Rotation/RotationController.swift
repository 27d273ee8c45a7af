import Audit
import Cluster
package import KeyModel
import KeyReplication
import Peering
import Raft
import ServiceCore

/// Completes rotations that a caller could not wait for, or whose node died in between: the leader of a placement's
/// group activates what waits, once every holder has it or cannot be fresh without it, and every partner with a
/// lease has it.
package final class RotationController: Sendable {
    private let rotations: RotationService
    private var core: NodeCore { rotations.core }
    private let observe: @Sendable (any Error, PlacementName) -> Void

    /// A call that rotates completes what it began; this long nobody else needs to, in nanoseconds.
    private static let grace: UInt64 = 1_000_000_000
    /// Most versions that are activated at a time.
    private static let width = 64

    package init(rotations: RotationService, observe: @escaping @Sendable (any Error, PlacementName) -> Void) {
        self.rotations = rotations
        self.observe = observe
        core.cluster.network.serve(.applied) { [weak core] peer, body in
            guard let core else { throw KMSError(.overloaded, "the node is shutting down") }
            return try await AppliedIndexQuery.answer(body, to: peer, at: core)
        }
    }

    /// Works for all placements of this node until cancelled.
    package func run() async {
        await core.controlEach(pause: .milliseconds(250)) { [self] runtime, _ in
            { await self.maintain(runtime) }
        }
    }

    private func maintain(_ runtime: PlacementRuntime) async -> NextPass {
        guard let record = runtime.view.placement else { return .settled }
        // In this order: what is seen to wait was written at an earlier time and up to the position read after it.
        let keys = runtime.view.pendingKeys
        let index = runtime.view.position.index.rawValue
        let now = monotonicNow()
        rotations.pending.note(maxStaleness: record.placement.maxStaleness, of: runtime.name, now: now)
        rotations.pending.keep(keys.map(\.id), of: runtime.name)
        var waiting: [(key: Key, pending: PendingVersion)] = []
        for key in keys {
            guard let version = key.pendingVersion?.number else { continue }
            let pending = rotations.pending.observe(version, of: key.id, in: runtime.name, index: index, now: now)
            if key.mayActivate, pending.age(at: now) >= Self.grace { waiting.append((key, pending)) }
        }
        guard runtime.status.isLeader, record.restoreRefusal == nil, !record.refusesNewKeys,
            keys.contains(where: \.mayActivate)
        else {
            return .settled
        }
        if !waiting.isEmpty { await complete(waiting, at: runtime) }
        // Many that wait for a holder are read less often.
        return .after(.microseconds(100) * keys.count)
    }

    private func complete(_ waiting: [(key: Key, pending: PendingVersion)], at runtime: PlacementRuntime) async {
        let index = waiting.map(\.pending.index).max() ?? 0
        let question = AppliedIndexQuery(placement: runtime.name, index: index, core: core)
        let left = await question.unanswered(of: runtime.view.holders, timeout: .seconds(1))
        let now = monotonicNow()
        let ready = waiting.filter { left.isEmpty || now >= rotations.pending.expiry(of: $0.pending, in: runtime.name) }
        _ = await runConcurrently(ready, width: Self.width) { [self] version in
            do {
                try await activate(version.pending.version, of: version.key, at: runtime)
                return true
            } catch {
                observe(error, runtime.name)
                return false
            }
        }
    }

    private func activate(_ version: KeyVersionNumber, of key: Key, at runtime: PlacementRuntime)
        async throws(KMSError)
    {
        var context = core.ownContext
        context.requestID = RequestContext.ownID("rotation")
        context.door = "keeper"
        try await core.serveOwnStep(.rotateKey, at: runtime, rule: "rotation", in: context) { call in
            call.record.describe(key.name)
            call.record.keyID = key.id.bytes
            call.record.keyVersion = version.rawValue
            call.record.effect = .key(.versionActivatedLater(version))
            _ = try await rotations.activate(version, of: key.name, call: &call)
        }
    }
}

extension Key {
    /// Whether the pending version waits for nothing but holders. Only a log entry changes that.
    fileprivate var mayActivate: Bool { isEnabled && awaitedPartners.isEmpty }
}
