import Cluster
import Raft
import Synchronization

/// Lets the control loops of all placements share their questions for the groups' conditions, since each question
/// costs work for every group.
final class SharedStatuses: Sendable {
    private struct State {
        var isAsking = false
        var waiting: [(group: GroupID, continuation: CheckedContinuation<GroupStatus?, Never>)] = []
    }

    private let cluster: ClusterNode
    private let state = Mutex(State())

    init(of cluster: ClusterNode) { self.cluster = cluster }

    /// The condition at a moment after the call began; nil if this node does not hold the group.
    func status(of group: GroupID) async -> GroupStatus? {
        await withCheckedContinuation { continuation in
            let isAsking = state.withLock { state in
                state.waiting.append((group, continuation))
                return exchange(&state.isAsking, with: true)
            }
            if !isAsking { Task { await answerAll() } }
        }
    }

    private func answerAll() async {
        while true {
            // Loops that woke together arrive meanwhile.
            try? await Task.sleep(for: .milliseconds(2))
            let waiting = state.withLock { exchange(&$0.waiting, with: []) }
            let statuses = Dictionary(await cluster.statuses().map { ($0.group, $0) }) { first, _ in first }
            for (group, continuation) in waiting { continuation.resume(returning: statuses[group]) }
            let isAsking = state.withLock { state in
                state.isAsking = !state.waiting.isEmpty
                return state.isAsking
            }
            guard isAsking else { return }
        }
    }
}
