package import Audit
package import Cluster
package import KeyModel
package import KeyReplication
package import Raft
import Storage
import Synchronization
import Telemetry

/// Writes the audit rows of the changes that this node's replicas apply. The record of a change is durable with its
/// entry, so no caller waits for these rows; the log keeps each entry until its row is on disk.
package final class ChangeAuditor: Sendable {
    /// Rows wait for others, since each commit is a sync: longer while changes keep coming, longest for a slow log.
    private static let quietLinger = Duration.milliseconds(25)
    private static let busyLinger = Duration.milliseconds(100)
    private static let degradedLinger = Duration.milliseconds(250)
    /// After a pass with so many rows, changes count as coming on.
    private static let busyRows = 4
    /// A commit takes no further changes beyond this many: replies to calls wait behind it.
    private static let commitRows = 2048
    /// The time between two synced notes of how far the rows have come, unless the log grows fast.
    private static let cursorInterval = Duration.seconds(1)
    /// Rows at the end of the audit log among which those behind the last note are looked for.
    private static let searchedRows: Int64 = 20_000

    /// The rows of several replicas for one commit, and the entries with which they end.
    private struct Commit {
        var rows: [EncodedRecord] = []
        var ends: [(cursor: ChangeCursor, index: UInt64)] = []
    }

    private let audit: AuditLog
    private let configuration: AuditConfiguration
    private let provenance: @Sendable () -> Provenance?
    private let cursors = Mutex<[GroupID: ChangeCursor]>([:])
    private let signals = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    /// `configuration` is that of `audit`. `provenance` returns that of the federation.
    package init(
        audit: AuditLog, configuration: AuditConfiguration, provenance: @escaping @Sendable () -> Provenance? = { nil }
    ) {
        self.provenance = provenance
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
        let written = await lastWritten()
        var noted = (time: ContinuousClock.now, sequence: audit.statistics.sequence)
        var busyUntil = noted.time
        var timer: Task<Void, Never>?
        for await _ in signals.stream where !working.isEmpty {
            var hasMore = false
            repeat {
                let linger = .now < busyUntil ? Self.busyLinger : Self.quietLinger
                let pause = audit.isDegraded ? Self.degradedLinger : linger
                if !hasMore { try? await Task.sleep(for: pause) }
                guard !Task.isCancelled else { break }
                let pass = await pass(on: cluster, skipping: written)
                if pass.rows >= Self.busyRows { busyUntil = .now + Self.busyLinger }
                hasMore = pass.hasMore
                let sequence = audit.statistics.sequence
                if .now - noted.time >= Self.cursorInterval || sequence - noted.sequence > Self.searchedRows / 2 {
                    noted = (.now, sequence)
                    await note(on: cluster)
                    timer.take()?.cancel()
                }
            } while hasMore || working.contains(where: \.isBehind)
            if timer == nil, !working.isEmpty { timer = signal(at: noted.time + Self.cursorInterval) }
        }
        timer?.cancel()
        // Bounded, since the shard still applies entries. The next start takes what is left from the log.
        for _ in 0..<16 {
            guard await pass(on: cluster, skipping: written).hasMore else { break }
        }
        await note(on: cluster)
    }

    private var working: [ChangeCursor] { cursors.withLock { Array($0.values) }.filter(\.hasWork) }

    private func signal(at time: ContinuousClock.Instant) -> Task<Void, Never> {
        Task { [signals] in
            if (try? await Task.sleep(until: time)) != nil { signals.continuation.yield() }
        }
    }

    /// The changes that have a row near the end of the log: a crash may have come before their note.
    private func lastWritten() async -> Set<AuditedChange> {
        let last = audit.statistics.sequence
        let found = try? await AuditArchive(directory: configuration.directory).perform { archive in
            var changes = Set<AuditedChange>()
            try archive.visitRows(after: last - Self.searchedRows, through: last) { row in
                if let change = RecordLayout.change(of: row.record), change.term != 0 { changes.insert(change) }
            }
            return changes
        }
        return found ?? []
    }

    /// Writes what waits in all replicas, in one commit unless it is much. `hasMore` says that it succeeded, and had to
    /// leave changes for the next pass.
    private func pass(
        on cluster: ClusterNode, skipping written: Set<AuditedChange>
    ) async -> (rows: Int, hasMore: Bool) {
        var commit = Commit()
        var rows = 0
        var hasMore = false
        var hasFailed = false
        for cursor in working {
            if cursor.isBehind {
                await cluster.inspect(cursor.group) { cursor.catchUp(in: $0, limit: Self.commitRows) }
            }
            guard let taken = cursor.take(limit: Self.commitRows) else { continue }
            hasMore = hasMore || !taken.isAll
            for batch in taken.batches { add(batch, of: cursor, to: &commit.rows, skipping: written) }
            commit.ends.append((cursor, taken.end))
            guard commit.rows.count >= Self.commitRows else { continue }
            rows += commit.rows.count
            if await !write(exchange(&commit, with: Commit())) { hasFailed = true }
        }
        if await !write(commit) { hasFailed = true }
        return (rows + commit.rows.count, hasMore && !hasFailed)
    }

    private func write(_ commit: Commit) async -> Bool {
        do {
            if !commit.rows.isEmpty { _ = try await audit.append(encoded: commit.rows) }
            for (cursor, index) in commit.ends { cursor.didWrite(through: index) }
            return true
        } catch {
            for (cursor, _) in commit.ends { cursor.rewind() }
            return false
        }
    }

    private func note(on cluster: ClusterNode) async {
        guard cluster.space?.level != .full else { return }
        for cursor in working where cursor.wantsNote { await cluster.inspect(cursor.group) { cursor.note(in: $0) } }
    }

    private func add(
        _ batch: ChangeCursor.Batch, of cursor: ChangeCursor, to rows: inout [EncodedRecord],
        skipping written: Set<AuditedChange>
    ) {
        if let gap = batch.gap {
            let effect = AuditEffect.node(.gap(entries: gap, group: cursor.group.rawValue))
            rows.append(EncodedRecord(ownRecord("audit.gap", in: cursor.placement, effect: effect)))
        }
        for change in batch.changes {
            let place = AuditedChange(
                group: cursor.group.rawValue, term: change.position.term.rawValue, index: change.position.index.rawValue
            )
            if !written.contains(place) { rows += self.rows(of: change, at: place, in: cursor.placement) }
        }
    }

    /// The row of a change, followed by those of its details.
    private func rows(of change: AppliedChange, at place: AuditedChange, in placement: String) -> [EncodedRecord] {
        let keyID = change.outcome?.key?.id.bytes
        let body = change.command.body
        let mark = change.mark?.made(in: provenance())
        let notes = change.facts?.auditNotes ?? body.auditNotesWithoutFacts
        let details = body.auditDetails
        let lacksNotes = AuditRecord.mayLackNotes(carried: change.header.auditRecord)
        let isComplete = notes.isEmpty && details.isEmpty && !lacksNotes
        if isComplete, let outcome = change.outcome, outcome.refusal == nil, outcome.secretVersion == nil,
            let patched = EncodedRecord(
                patching: change.header.auditRecord, change: place, keyID: keyID, mark: mark)
        {
            return [patched]
        }
        var record =
            AuditRecordCodec.decode(change.header.auditRecord)?.record
            ?? ownRecord(
                "audit.unreadable", in: placement, effect: .node(.unreadableChange(principal: change.header.principal)))
        record.change = place
        record.mark = mark
        // A caller's reason may end like the mark of missing notes, but the notes of such a command always fit.
        if lacksNotes, !body.mayHaveReason { record.restoreNotes(body.auditNotes) }
        if change.outcome?.refusal == nil { record.notes += notes }
        record.details = details
        if let keyID { record.keyID = keyID }
        if let version = change.outcome?.secretVersion { record.keyVersion = UInt32(clamping: version.number) }
        if let refusal = change.outcome?.refusal { record.refuse(refusal) }
        if change.outcome == nil { record.outcome = AuditOutcome(.outcomeUnknown) }
        return record.expanded.map { EncodedRecord($0) }
    }

    private func ownRecord(_ action: String, in placement: String, effect: AuditEffect) -> AuditRecord {
        var record = AuditRecord(
            time: Timestamp.now().nanoseconds, action: action, decision: .allow, outcome: .done,
            node: configuration.node, region: configuration.region)
        record.placement = placement
        record.effect = effect
        return record
    }
}

extension AuditRecord {
    /// Notes how the call was refused.
    mutating func refuse(_ error: KMSError) {
        outcome = AuditOutcome(error.code)
        if let wait = wait(after: error) { markAsWaiting(wait) }
    }

    /// What a record says of the approval that a call waits for. Records keep these words when messages change.
    private func wait(after error: KMSError) -> AuditEffect? {
        switch error.reason {
        case .approvalPending(let requests):
            guard let request = requests.first else { return nil }
            let wait = CallEffect.Wait.request(request.id, approvals: request.approvals, required: request.required)
            return .call(.awaiting(wait, leadsIn: false))
        case .recoveryApprovalPending(let approvals, let required):
            return .call(.awaiting(.recovery(approvals: approvals, required: required), leadsIn: false))
        default:
            // At the feature levels of release 0.2, the outcome is only a sentence. That sentence is frozen in
            // `ReleasedSentences`, and has the words of the record before its first colon.
            guard error.code == .approvalRequired else { return nil }
            return AuditEffect(parsing: String(error.message.prefix { $0 != ":" }), action: action)
        }
    }
}
