package import Audit
import Bytes
package import Cluster
import KeyModel
package import KeyReplication
package import Raft
import Storage
import Synchronization
import Telemetry

/// Writes the audit rows of the changes that this node's replicas apply. The record of a change is durable with its
/// entry, so no caller waits for these rows; the log keeps each entry until its row is on disk.
package final class ChangeAuditor: Sendable {
    /// Rows wait this long for others, since each commit is a sync.
    private static let linger = Duration.milliseconds(25)
    /// The time between two synced notes of how far the rows have come.
    private static let cursorInterval = Duration.seconds(1)
    /// Rows at the end of the audit log among which those behind the last note are looked for.
    private static let searchedRows = 20_000

    private let audit: AuditLog
    private let configuration: AuditConfiguration
    private let cursors = Mutex<[GroupID: ChangeCursor]>([:])
    private let signals = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    /// `configuration` is that of `audit`.
    package init(audit: AuditLog, configuration: AuditConfiguration) {
        self.audit = audit
        self.configuration = configuration
    }

    /// The observer for a replica that is about to be loaded.
    package func observer(of group: GroupID, placement: String) -> any ChangeObserver {
        let cursor = ChangeCursor(group: group, placement: placement) { [signals] in signals.continuation.yield() }
        cursors.withLock { $0[group] = cursor }
        return cursor
    }

    /// Works until cancelled, and then writes what is left. The shard must run until it returns.
    package func run(on cluster: ClusterNode) async {
        let tail = (try? AuditReader.tail(directory: configuration.directory, limit: Self.searchedRows)) ?? []
        let written = Set(tail.compactMap(\.record.change).filter { $0.term != 0 })
        var noted = ContinuousClock.now
        for await _ in signals.stream {
            var isDone = false
            while !isDone, (try? await Task.sleep(for: audit.isDegraded ? .milliseconds(250) : Self.linger)) != nil {
                let isNoting = .now - noted > Self.cursorInterval
                if isNoting { noted = .now }
                isDone = await pass(on: cluster, skipping: written, isNoting: isNoting)
            }
        }
        _ = await pass(on: cluster, skipping: written, isNoting: true)
    }

    /// Returns whether nothing is left to do.
    private func pass(on cluster: ClusterNode, skipping written: Set<AuditedChange>, isNoting: Bool) async -> Bool {
        var isDone = true
        for cursor in cursors.withLock({ Array($0.values) }) where cursor.hasWork {
            if cursor.isBehind { await cluster.inspect { cursor.catchUp(in: $0) } }
            if let batch = cursor.take() {
                let rows = rows(of: batch, cursor).filter { $0.change.map(written.contains) != true }
                do {
                    if !rows.isEmpty { _ = try await audit.append(rows) }
                    cursor.didWrite(through: batch.end)
                } catch {
                    cursor.rewind()
                }
            }
            if isNoting, cluster.space?.level != .full { await cluster.inspect { cursor.note(in: $0) } }
            isDone = isDone && !cursor.hasWork
        }
        return isDone
    }

    private func rows(of batch: ChangeCursor.Batch, _ cursor: ChangeCursor) -> [AuditRecord] {
        let own = { (action: String, effect: String) in
            var record = AuditRecord(
                time: Timestamp.now().nanoseconds, action: action, decision: .allow, outcome: .done,
                node: self.configuration.node, region: self.configuration.region)
            (record.placement, record.effect) = (cursor.placement, effect)
            return record
        }
        let gaps = batch.gaps.map { gap in
            own(
                "audit.gap",
                "entries \(gap.lowerBound) to \(gap.upperBound) of group \(cursor.group.rawValue) have no rows here: "
                    + "they came by a snapshot, or a recovery dropped them")
        }
        return gaps
            + batch.changes.map { change in
                var record =
                    AuditRecordCodec.decode(change.header.auditRecord)?.record
                    ?? own("audit.unreadable", "a change by \(change.header.principal)")
                let position = change.position
                record.change = AuditedChange(
                    group: cursor.group.rawValue, term: position.term.rawValue, index: position.index.rawValue)
                if let key = change.outcome?.key { record.keyID = key.id.bytes }
                if let refusal = change.outcome?.refusal { record.refuse(refusal) }
                if change.outcome == nil { record.outcome = AuditOutcome(.outcomeUnknown) }
                return record
            }
    }
}

/// How far the audit rows of one replica have come: noted ≤ written ≤ queued ≤ applied.
private final class ChangeCursor: ChangeObserver {
    struct Batch {
        var changes: [AppliedChange] = []
        var gaps: [ClosedRange<UInt64>] = []
        var end: UInt64 = 0
    }

    private struct State {
        /// Whether the note in the store was read.
        var isStarted = false
        var isRemoved = false
        var featureLevel: UInt32 = 0
        /// Where the replica was when this process first loaded it.
        var loaded: UInt64?
        var (noted, written, applied): (UInt64, UInt64, UInt64) = (0, 0, 0)
        var queued = Batch()
        /// Whether rows were written since the last note.
        var hasNewRows = false
    }

    /// Beyond this the changes stay in the log, and are read from there.
    private static let mostQueued = 4096
    /// Entries without records after which the note is renewed, so that the log can be compacted.
    private static let longestSilence: UInt64 = 1000

    let group: GroupID
    let placement: String
    private let wake: @Sendable () -> Void
    private let state = Mutex(State())
    private var key: [UInt8] { Array("audited/".utf8) + [UInt8](bigEndian: group.rawValue) }

    init(group: GroupID, placement: String, wake: @escaping @Sendable () -> Void) {
        self.group = group
        self.placement = placement
        self.wake = wake
    }

    var compactionLimit: LogIndex { LogIndex(state.withLock { $0.noted }) }
    var isBehind: Bool { state.withLock { !$0.isStarted || $0.queued.end < $0.applied } }

    var hasWork: Bool {
        state.withLock {
            $0.loaded != nil && !$0.isRemoved
                && (!$0.isStarted || $0.queued.end < $0.applied || !$0.queued.changes.isEmpty || $0.hasNewRows
                    || $0.applied >= $0.noted + Self.longestSilence)
        }
    }

    func didApply(_ changes: [AppliedChange], through index: LogIndex, featureLevel: UInt32) {
        state.withLock { state in
            if state.isStarted, state.queued.end == state.applied, state.queued.changes.count < Self.mostQueued {
                state.queued.changes += changes
                state.queued.end = index.rawValue
            }
            (state.applied, state.featureLevel) = (index.rawValue, featureLevel)
        }
        if hasWork { wake() }
    }

    func didLoad(at index: LogIndex, featureLevel: UInt32) {
        state.withLock {
            ($0.applied, $0.loaded, $0.featureLevel) = (index.rawValue, $0.loaded ?? index.rawValue, featureLevel)
        }
        wake()
    }

    /// Queues entries from the log. On the shard's thread, so that none is applied meanwhile.
    func catchUp(in store: any NodeStore) {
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
                (state.noted, state.written, state.queued.end) = (start, start, start)
                (state.isStarted, state.hasNewRows) = (true, fact != start)
            }
            let dropped = log.firstIndex.rawValue - 1
            if state.queued.end < dropped {
                if state.featureLevel >= FeatureLevel.keyLifecycle {
                    state.queued.gaps.append(state.queued.end + 1...dropped)
                }
                state.queued.end = dropped
            }
            let (first, last) = (LogIndex(state.queued.end + 1), LogIndex(state.applied))
            guard first <= last, let found = try? AppliedChange.read(of: group, from: first, to: last, in: store) else {
                return
            }
            state.queued.changes += found.changes
            state.queued.end = found.end.rawValue
        }
    }

    func take() -> Batch? {
        state.withLock { state in
            guard state.queued.end > state.written else { return nil }
            state.hasNewRows = state.hasNewRows || !state.queued.changes.isEmpty || !state.queued.gaps.isEmpty
            return exchange(&state.queued, with: Batch(end: state.queued.end))
        }
    }

    func didWrite(through index: UInt64) { state.withLock { $0.written = index } }
    /// Forgets what is queued after a failed write: the log still has it.
    func rewind() { state.withLock { $0.queued = Batch(end: $0.written) } }

    func note(in store: any NodeStore) {
        state.withLock { state in
            do {
                try store.setFact([UInt8](bigEndian: state.written), for: key)
                (state.noted, state.hasNewRows) = (state.written, false)
            } catch {
                // The next pass tries again; until then the log keeps its entries.
            }
        }
    }
}

extension AuditRecord {
    /// Notes how the call was refused.
    mutating func refuse(_ error: KMSError) {
        outcome = AuditOutcome(error.code)
        // The part before the advice names the request.
        guard error.code == .approvalRequired else { return }
        effect = "\(error.message.prefix { $0 != ":" })\(effect.isEmpty ? "" : ": ")\(effect)"
    }
}
