import Cluster
import Raft
import Synchronization

/// Quorum reads for callers who have not proved who they are. All that wait share the next read of their placement, so
/// a flood of them causes little work at other nodes.
package final class SharedQuorumReads: Sendable {
    private static let pause = Duration.milliseconds(50)
    private static let timeout = Duration.seconds(1)

    private let core: NodeCore
    /// The reads that have not begun. One that has begun may miss what was acknowledged before a later caller came.
    private let planned = Mutex<[GroupID: Task<Bool, Never>]>([:])

    package init(core: NodeCore) { self.core = core }

    /// Returns whether a quorum has confirmed this replica after the call began.
    package func confirm(_ runtime: PlacementRuntime) async -> Bool {
        let group = runtime.group
        let read = planned.withLock { planned in
            let read = planned[group] ?? Task { await self.readAfterPause(group) }
            planned[group] = read
            return read
        }
        return await read.value
    }

    private func readAfterPause(_ group: GroupID) async -> Bool {
        try? await Task.sleep(for: Self.pause)
        planned.withLock { $0[group] = nil }
        return (try? await core.cluster.barrier(group, timeout: Self.timeout)) != nil
    }
}
