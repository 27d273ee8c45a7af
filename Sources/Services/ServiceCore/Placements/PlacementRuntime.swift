package import Cluster
package import KeyModel
package import KeyReplication
package import Raft
import Storage
import Synchronization

/// One placement that this node holds: its group, its rows in memory, how fresh they are.
package final class PlacementRuntime: Sendable {
    package let name: PlacementName
    package let group: GroupID
    package let view: KeyView
    package let status: PublishedGroupStatus
    package let changedRows: ChangedRows
    package let pulls = PullLog()
    let limiter = Mutex(RateLimiter())
    /// Reads stored bodies beside the shard's thread. Nil until the first one is read.
    let rowReader = Mutex<(any ConcurrentRowReader)?>(nil)
    private let isHeld = Mutex(true)

    /// `changedRows` is where the group's `TrackedReplica` notes its writes.
    package init(
        name: PlacementName, group: GroupID, view: KeyView, status: PublishedGroupStatus,
        changedRows: ChangedRows = ChangedRows()
    ) {
        self.changedRows = changedRows
        self.name = name
        self.group = group
        self.view = view
        self.status = status
    }

    /// Runs what stores material of the placement, unless the node has let go of it: nothing may follow the wipe.
    package func whileHeld<Value: Sendable>(_ store: () throws -> Value) throws -> Value {
        try isHeld.withLock { isHeld in
            guard isHeld else { throw KMSError(.stale, "this node no longer holds placement \(name)") }
            return try store()
        }
    }

    /// Makes `whileHeld` refuse from now on.
    package func release() { isHeld.withLock { $0 = false } }

    /// The token of what this replica has applied.
    package var appliedToken: ConsistencyToken {
        ConsistencyToken(group: group.rawValue, index: view.position.index.rawValue)
    }

    /// Puts a principal under the rate limit of scope `flagged` until `end`, in monotonic nanoseconds.
    package func flag(_ principal: String, until end: UInt64) {
        limiter.withLock { $0.flag(principal, until: end, now: monotonicNow()) }
    }

    /// Uses that rate limits refused at this node.
    package var throttled: [RateLimit.Scope: UInt64] { limiter.withLock { $0.refusals } }

    /// How long ago the rows were confirmed, in nanoseconds; nil if never or if the replica stopped.
    package func age(now: UInt64) -> UInt64? {
        guard !status.isStopped, status.freshAt != 0 else { return nil }
        return now > status.freshAt ? now - status.freshAt : 0
    }
}

/// The placements of this node by name. Read on every call, changed almost never.
package final class PlacementTable: Sendable {
    private struct State {
        var byName: [PlacementName: PlacementRuntime] = [:]
        /// Nil after a change, until somebody asks.
        var sorted: [PlacementRuntime]?
        var triggers: [Trigger] = []
    }

    private let state = Mutex(State())

    package init() {}

    package subscript(name: PlacementName) -> PlacementRuntime? { state.withLock { $0.byName[name] } }

    /// By name.
    package var all: [PlacementRuntime] {
        state.withLock { state in
            let sorted = state.sorted ?? state.byName.values.sorted { $0.name < $1.name }
            state.sorted = sorted
            return sorted
        }
    }

    /// Adds or replaces a placement.
    package func insert(_ runtime: PlacementRuntime) { set(runtime, for: runtime.name) }
    package func remove(_ name: PlacementName) { set(nil, for: name) }

    /// A trigger that fires when a placement comes or goes.
    func watch() -> Trigger {
        let trigger = Trigger()
        state.withLock { $0.triggers.append(trigger) }
        return trigger
    }

    private func set(_ runtime: PlacementRuntime?, for name: PlacementName) {
        let triggers = state.withLock { state in
            state.byName[name] = runtime
            state.sorted = nil
            return state.triggers
        }
        for trigger in triggers { trigger.fire() }
    }
}
