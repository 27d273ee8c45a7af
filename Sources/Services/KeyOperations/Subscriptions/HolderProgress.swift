import KeyModel
import KeyReplication
import ServiceCore
import Synchronization

/// Finds out how far every holder of a placement that can still serve has applied its log. A subscriber confirms
/// nothing to an owner before that, because the owner encrypts and writes receipts on its word.
final class HolderProgress: Sendable {
    private struct State {
        var settledIndex: UInt64 = 0
        /// Indexes that a holder has not confirmed, each with the monotonic time at which this node first had it.
        var waiting: [(index: UInt64, seenAt: UInt64)] = []
    }

    private let rotations: RotationService
    private let runtime: PlacementRuntime
    private let state = Mutex(State())

    init(of runtime: PlacementRuntime, rotations: RotationService) {
        self.rotations = rotations
        self.runtime = runtime
    }

    /// The highest index that is known to be settled. Asks the holders for up to a second if that is below `index`,
    /// which this node must have applied.
    func settledIndex(towards index: UInt64) async -> UInt64 {
        let known = settleByStaleness(noting: index)
        guard known < index else { return known }
        let question = AppliedIndexQuery(placement: runtime.name, index: index, core: rotations.core)
        let left = await question.unanswered(of: runtime.view.holders, timeout: .seconds(1))
        return state.withLock { state in
            if left.isEmpty { state.settledIndex = max(state.settledIndex, index) }
            return state.settledIndex
        }
    }

    /// A holder that lacks an entry stops serving once the placement's `maxStaleness` has passed.
    private func settleByStaleness(noting index: UInt64) -> UInt64 {
        let now = monotonicNow()
        if let record = runtime.view.placement {
            rotations.pending.note(maxStaleness: record.placement.maxStaleness, of: runtime.name, now: now)
        }
        return state.withLock { state in
            if index > max(state.settledIndex, state.waiting.last?.index ?? 0) { state.waiting.append((index, now)) }
            let expired = state.waiting.last {
                now >= rotations.pending.expiry(ofEntrySeenAt: $0.seenAt, in: runtime.name)
            }
            let settled = max(state.settledIndex, expired?.index ?? 0)
            state.settledIndex = settled
            state.waiting.removeAll { $0.index <= settled }
            return settled
        }
    }
}
