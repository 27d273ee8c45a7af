import Cluster
package import KeyModel
package import Raft
package import Storage

/// An applied entry that carries an audit record.
package struct AppliedChange: Sendable {
    package let position: LogPosition
    package let command: KeyCommand
    /// Nil for an entry that is read back from the log and whose outcome the rows no longer have.
    package let outcome: CommandOutcome?
    /// Nil for an entry that is read back from the log.
    package let facts: ChangeFacts?
    /// Nil below feature level `markedHistories`.
    package let mark: ChangeMark?

    package var header: CommandHeader { command.header }

    /// The changes among applied entries from `first` to at most `last`, and the last entry that was looked at.
    package static func read(
        of group: GroupID, from first: LogIndex, to last: LogIndex, in store: any NodeStore
    ) throws -> (changes: [AppliedChange], end: LogIndex) {
        let entries = try store.log(of: group).entries(
            from: first, to: LogIndex(last.rawValue + 1), maxBytes: 256 << 10)
        let table = try store.table(of: group)
        var changes: [AppliedChange] = []
        var earlier: IdempotencyTable?
        var later = LaterRows(TableTransaction(table))
        for entry in entries where entry.kind == .normal {
            guard let (envelope, body) = ProposalEnvelope.decode(entry.payload), envelope.kind == .command else {
                continue
            }
            let command = try KeyCommandCodec.decode(Array(body))
            let header = command.header
            guard !header.auditRecord.isEmpty else { continue }
            let row = try table.value(for: RowKey.number(.idempotency, entry.index.rawValue))
            var outcome = try row.map(IdempotencyRecord.init(bytes:))?.outcome
            // A new key's id is in no other command, so its row tells the outcome.
            if outcome == nil, case .createKey(let creation) = command.body {
                outcome = try table.value(for: RowKey.id(.key, creation.id)).map { .created(try Key(bytes: $0)) }
            }
            // A repetition has no record of its own, and ended as the first entry did.
            if outcome == nil, let request = header.idempotency {
                let records = try earlier ?? Self.records(before: entries.last?.index ?? last, in: table)
                earlier = records
                let first = records.record(principal: header.principal, key: request.key)
                if let first, first.index < entry.index.rawValue {
                    let isSameRequest = first.requestDigest == request.requestDigest
                    outcome = isSameRequest ? first.outcome : .rejected(.coded(Refusal(.idempotencyKeyReused)))
                }
            }
            let mark = later.mark(of: command, at: entry.position)
            changes.append(
                AppliedChange(position: entry.position, command: command, outcome: outcome, facts: nil, mark: mark))
        }
        return (changes, entries.last?.index ?? last)
    }

    /// Old records go first, so a reader that is far behind finds only those that their principals' shares have kept.
    private static func records(before end: LogIndex, in table: any TableReader) throws -> IdempotencyTable {
        var records = IdempotencyTable(limit: .max)
        var after: [UInt8]?
        while true {
            let rows = try table.rows(withPrefix: [RowKey.Kind.idempotency.rawValue], after: after, limit: 256)
            for row in rows {
                let record = try IdempotencyRecord(bytes: row.value)
                guard record.index < end.rawValue else { return records }
                records.add(record, row: row.value)
            }
            guard let last = rows.last else { return records }
            after = last.key
        }
    }
}

/// Who writes the audit rows of one replica. Called on the shard's thread; each call must return at once.
package protocol ChangeObserver: Sendable {
    /// The entries up to `index` are applied; these are the changes since the last call.
    func didApply(_ changes: [AppliedChange], through index: LogIndex, featureLevel: UInt32)
    /// The rows were replaced as a whole: at start, or by a snapshot.
    func didLoad(at index: LogIndex, featureLevel: UInt32)
    /// The last entry that the log may drop.
    var compactionLimit: LogIndex { get }
}
