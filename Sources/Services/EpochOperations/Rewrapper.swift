import Cluster
package import KeyModel
import KeyReplication
package import ServiceCore

/// Moves the wraps of a placement out from under old epochs. Only the group's leader runs it.
package struct Rewrapper {
    /// The most log entries that are proposed together.
    private static let maximumEntries = 4

    private let core: NodeCore
    private let runtime: PlacementRuntime
    private let observe: @Sendable (any Error, PlacementName) -> Void
    private var planner = RewrapPlanner(batchBytes: 6 * 1024)
    private var retryAt = ContinuousClock.now

    package init(
        core: NodeCore, runtime: PlacementRuntime, observe: @escaping @Sendable (any Error, PlacementName) -> Void
    ) {
        self.core = core
        self.runtime = runtime
        self.observe = observe
    }

    /// Works for some seconds. It rests after each few entries three times as long as they took, so calls come first.
    package mutating func pass() async throws -> NextPass {
        guard retryAt <= .now else { return .after(retryAt - .now) }
        let wrapper = KeyWrapper(core.materials, at: runtime)
        let end = ContinuousClock.now + .seconds(3)
        while runtime.status.isLeader, .now < end {
            let start = ContinuousClock.now
            let wrapGuard = runtime.view.wrapGuard
            guard runtime.view.placement?.restoreRefusal == nil else { return .settled }
            var entries: [KeyCommand.Body] = []
            // The next round has to see what this one wrote.
            repeat {
                let batch = planner.next(in: runtime.view, by: wrapper)
                if let failure = planner.failure { observe(failure, runtime.name) }
                if !batch.isEmpty { entries.append(.maintenance(.rewrap(batch))) }
            } while !planner.isAtEnd && entries.count < Self.maximumEntries
            // A damaged wrap makes each round read all keys of its tenant in vain.
            let endedWithDamage = planner.isAtEnd && planner.failure != nil
            if endedWithDamage { retryAt = .now + min((.now - start) * 20, .seconds(60)) }
            guard !entries.isEmpty else { break }
            try await core.proposer.proposeOnce(all: entries, at: runtime, wrapGuard: wrapGuard)
            if endedWithDamage { break }
            try await Task.sleep(for: min((.now - start) * 3, .milliseconds(500)))
        }
        return runtime.view.openEpochs.contains { $0.isSuperseded && $0.isNeeded } ? .soon : .settled
    }
}
