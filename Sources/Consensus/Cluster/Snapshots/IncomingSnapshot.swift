import Raft
import Storage

/// A snapshot of which something is staged in the store.
struct IncomingSnapshot {
    typealias Completion = @Sendable (Result<UInt64, ClusterError>) -> Void

    enum Stage {
        /// No sender is known: an earlier process has staged it, or consensus did not take it.
        case abandoned
        case receiving(SnapshotOffer, any SnapshotStaging)
        /// All chunks are here. The sender of the last one waits for its answer.
        case reading(SnapshotRead, Completion)
        /// Consensus has it, within one turn. Without a loader its rows are still to be read.
        case installing((any TableLoader)?)
    }

    let index: LogIndex
    var stage: Stage
    /// When it last made progress. Nil until the first look at one that an earlier process has staged.
    var activeAt: UInt64?

    var read: SnapshotRead? { if case .reading(let read, _) = stage { read } else { nil } }
}
