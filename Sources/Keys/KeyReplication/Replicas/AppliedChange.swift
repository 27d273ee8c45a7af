import Cluster
package import KeyModel
package import Raft
package import Storage

/// An applied entry that carries an audit record.
package struct AppliedChange: Sendable {
    package let position: LogPosition
    package let header: CommandHeader
    /// Nil for an entry that is read back from the log and whose outcome the rows no longer have.
    package let outcome: CommandOutcome?

    /// The changes among applied entries from `first` to at most `last`, and the last entry that was looked at.
    package static func read(
        of group: GroupID, from first: LogIndex, to last: LogIndex, in store: any NodeStore
    ) throws -> (changes: [AppliedChange], end: LogIndex) {
        let entries = try store.log(of: group).entries(
            from: first, to: LogIndex(last.rawValue + 1), maxBytes: 256 << 10)
        let table = try store.table(of: group)
        var changes: [AppliedChange] = []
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
            changes.append(AppliedChange(position: entry.position, header: header, outcome: outcome))
        }
        return (changes, entries.last?.index ?? last)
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
