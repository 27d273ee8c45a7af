import Bytes
import KeyModel
package import Raft
package import Storage
import Synchronization

/// How far the audit rows of one replica have come: noted ≤ written ≤ queued ≤ applied.
package final class ChangeCursor: ChangeObserver {
    /// What the entries up to `end` ask for, since the batch before.
    package struct Batch {
        package var changes: [AppliedChange] = []
        package var gap: ClosedRange<UInt64>?
        var end: UInt64
    }

    private struct State {
        /// Whether the note in the store was read.
        var isStarted = false
        var isRemoved = false
        var featureLevel: UInt32 = 0
        /// Where the replica was when this process first loaded it.
        var loaded: UInt64?
        var noted: UInt64 = 0
        var written: UInt64 = 0
        var queued: UInt64 = 0
        var applied: UInt64 = 0
        var batches: [Batch] = []
        /// The changes in `batches`.
        var count = 0
        /// Whether rows were written since the last note.
        var hasNewRows = false

        var isBehind: Bool { !isStarted || queued < applied }
        var isSilent: Bool { applied >= noted + ChangeCursor.longestSilence }
        var hasWork: Bool { loaded != nil && !isRemoved && (isBehind || !batches.isEmpty || hasNewRows || isSilent) }

        mutating func enqueue(_ batch: Batch) {
            if !batch.changes.isEmpty || batch.gap != nil { batches.append(batch) }
            count += batch.changes.count
            queued = batch.end
        }
    }

    /// Beyond this the changes stay in the log, and are read from there.
    private static let maximumQueued = 16_384
    /// Reads of the log for which the shard is held up at a time.
    private static let maximumReads = 4
    /// Entries without records after which the note is renewed, so that the log can be compacted.
    private static let longestSilence: UInt64 = 1000

    package let group: GroupID
    package let placement: String
    private let wake: @Sendable () -> Void
    private let state = Mutex(State())
    private var key: [UInt8] { Array("audited/".utf8) + [UInt8](bigEndian: group.rawValue) }

    /// `wake` is called whenever there is work for the writer of the rows.
    package init(group: GroupID, placement: String, wake: @escaping @Sendable () -> Void) {
        self.group = group
        self.placement = placement
        self.wake = wake
    }

    package var compactionLimit: LogIndex { LogIndex(state.withLock { $0.noted }) }
    /// Whether applied entries are in the log only.
    package var isBehind: Bool { state.withLock { $0.isBehind } }
    package var hasWork: Bool { state.withLock { $0.hasWork } }
    /// Whether `note(in:)` would let the log be compacted further.
    package var wantsNote: Bool {
        state.withLock { $0.isStarted && ($0.hasNewRows || $0.isSilent && $0.written > $0.noted) }
    }

    package func didApply(_ changes: [AppliedChange], through index: LogIndex, featureLevel: UInt32) {
        let hasWork = state.withLock { state in
            if !state.isBehind, state.count < Self.maximumQueued {
                state.enqueue(Batch(changes: changes, end: index.rawValue))
            }
            state.applied = index.rawValue
            state.featureLevel = featureLevel
            return state.hasWork
        }
        if hasWork { wake() }
    }

    package func didLoad(at index: LogIndex, featureLevel: UInt32) {
        state.withLock {
            $0.applied = index.rawValue
            $0.loaded = $0.loaded ?? index.rawValue
            $0.featureLevel = featureLevel
        }
        wake()
    }

    /// Queues entries from the log until `limit` changes wait. On the shard's thread, so none is applied meanwhile.
    @inline(never)
    package func catchUp(in store: any NodeStore, limit: Int) {
        state.withLock { state in
            guard let log = try? store.log(of: group) else {
                state.isRemoved = true
                return
            }
            if !state.isStarted {
                let fact = (try? store.fact(for: key)).flatMap {
                    $0.count == 8 ? $0.bigEndian(at: 0, as: UInt64.self) : nil
                }
                // A note beyond the replica is of an earlier one. The log of a founder begins after entry 1.
                let start = fact.flatMap { $0 <= state.loaded ?? 0 ? $0 : nil } ?? min(1, state.applied)
                state.noted = start
                state.written = start
                state.queued = start
                state.isStarted = true
                state.hasNewRows = fact != start
            }
            let dropped = log.firstIndex.rawValue - 1
            if state.queued < dropped {
                let hasRows = state.featureLevel >= FeatureLevel.keyLifecycle
                state.enqueue(Batch(gap: hasRows ? state.queued + 1...dropped : nil, end: dropped))
            }
            for _ in 0..<Self.maximumReads where state.queued < state.applied && state.count < limit {
                let first = LogIndex(state.queued + 1)
                let last = LogIndex(state.applied)
                guard let found = try? AppliedChange.read(of: group, from: first, to: last, in: store) else { return }
                state.enqueue(Batch(changes: found.changes, end: found.end.rawValue))
            }
        }
    }

    /// The first batches that have `limit` changes, the entry with which they end, and whether no more wait.
    package func take(limit: Int) -> (batches: [Batch], end: UInt64, isAll: Bool)? {
        state.withLock { state in
            guard state.queued > state.written else { return nil }
            var length = 0
            var count = 0
            while length < state.batches.count, count < limit {
                count += state.batches[length].changes.count
                length += 1
            }
            let taken = Array(state.batches.prefix(length))
            state.batches.removeFirst(length)
            state.count -= count
            state.hasNewRows = state.hasNewRows || length > 0
            if !state.batches.isEmpty, let last = taken.last { return (taken, last.end, false) }
            return (taken, state.queued, !state.isBehind)
        }
    }

    /// The rows of the entries up to `index` are on disk.
    package func didWrite(through index: UInt64) { state.withLock { $0.written = index } }
    /// Forgets what is queued after a failed write: the log still has it.
    package func rewind() {
        state.withLock {
            $0.batches = []
            $0.count = 0
            $0.queued = $0.written
        }
    }

    /// Stores how far the rows have come. On the shard's thread.
    @inline(never)
    package func note(in store: any NodeStore) {
        state.withLock { state in
            do {
                try store.setFact([UInt8](bigEndian: state.written), for: key)
                state.noted = state.written
                state.hasNewRows = false
            } catch {
                // The next pass tries again; until then the log keeps its entries.
            }
        }
    }
}
