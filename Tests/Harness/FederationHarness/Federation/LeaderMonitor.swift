import Synchronization

/// Asks every node ten times a second which groups it leads, and reports what is new.
package final class LeaderMonitor: Sendable {
    private let client: NodeStatusClient
    private let clock: RunClock
    private let seen: Mutex<Set<NodeStatusClient.Claim>>
    private let tasks = Mutex<[Task<Void, Never>]>([])
    private static let interval = Duration.milliseconds(100)

    /// Begins at once. What an `earlier` one has reported is not new.
    package init(_ client: NodeStatusClient, clock: RunClock, after earlier: LeaderMonitor? = nil) {
        self.client = client
        self.clock = clock
        seen = Mutex(earlier?.seen.withLock { $0 } ?? [])
        // Each node by itself: one that does not answer delays no other.
        let watching = client.names.map { node in Task { [self] in await watch(node) } }
        tasks.withLock { $0 = watching }
    }

    private func watch(_ node: String) async {
        while !Task.isCancelled {
            let next = ContinuousClock.now + Self.interval
            for claim in await client.claims(of: node) ?? [] {
                let isNew = seen.withLock { $0.insert(claim).inserted }
                if isNew {
                    clock.tell(
                        .leader, "\(node) leads \(claim.group) in term \(claim.term)", nodes: [node],
                        group: claim.group, term: claim.term)
                }
            }
            try? await Task.sleep(until: next, clock: .continuous)
        }
    }

    /// Returns when nobody is asked any more.
    package func stop() async {
        let watching = tasks.withLock { tasks in
            let taken = tasks
            tasks = []
            return taken
        }
        for task in watching { task.cancel() }
        for task in watching { await task.value }
    }
}
