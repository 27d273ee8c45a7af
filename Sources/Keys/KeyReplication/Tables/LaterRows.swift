import KeyModel
import Raft
import Storage

/// The stored rows of a placement some time after an entry was applied. They tell what the entry has done, as far as
/// that can still be told.
struct LaterRows: FinalKeyRows {
    private var rows = StoredRows()
    private let trail: Trail
    private let clock: Int64
    /// Read only when an entry lacks its idempotency record.
    private var areRecordsComplete: Bool?

    init(_ transaction: TableTransaction) {
        rows.transaction = transaction
        let head: TrailHead? = rows.row(RowKey.single(.trailHead))
        trail = (rows.row(RowKey.single(.earlierMarks)) ?? Trail()).continued(by: head)
        clock = rows.counter(.clock)
    }

    /// Why a row could not be read.
    var damage: String? { rows.damage ?? rows.transaction.failure.map { _ in "the table cannot be read" } }

    mutating func key(_ id: KeyID) -> Key? { rows.row(RowKey.id(.key, id)) }

    mutating func key(named name: KeyName) -> Key? {
        let bucket: [NamedKey] = rows.bucket(RowKey.digest(.keyNames, name.description.utf8))
        return bucket.first { $0.name == name }.flatMap { key($0.id) }
    }

    mutating func resource(_ id: ResourceID) -> Resource? { rows.row(RowKey.resource(id)) }

    mutating func tenant(_ name: TenantName) -> Tenant? {
        let bucket: [Tenant] = rows.bucket(RowKey.digest(.tenants, name.rawValue.utf8))
        return bucket.first { $0.name == name }
    }

    mutating func grants(on key: KeyID) -> [Grant] { rows.bucket(RowKey.id(.grants, key)) }

    /// The mark of an applied entry. Nil if it came before the first mark, and so perhaps below the feature level.
    mutating func mark(of command: KeyCommand, at position: LogPosition) -> ChangeMark? {
        guard let first = trail.marks.first,
            (first.term, first.first) <= (position.term.rawValue, position.index.rawValue)
        else { return nil }
        return place(of: command, at: position).map { ChangeMark(at: $0, redo(of: command, at: position)) }
            ?? .unwritten
    }

    /// Nil unless the entry is a write on the trail that may have been carried out.
    mutating func place(of command: KeyCommand, at position: LogPosition) -> TrailPlace? {
        let index = position.index.rawValue
        guard command.body.isWrite, let place = trail.place(ofTerm: position.term.rawValue, index: index) else {
            return nil
        }
        return wasRefused(command, at: index) ? nil : place
    }

    /// What an entry asks for that was not refused. If its outcome is forgotten, the rows must show each step.
    mutating func redo(of command: KeyCommand, at position: LogPosition) -> Redo {
        let record = record(at: position.index.rawValue)
        var redo = Redo(of: command, key: record?.outcome.key, clock: record?.at, in: &self)
        if record == nil { redo.steps = redo.steps.filter { $0.isShown(in: &self) } }
        return redo
    }

    private mutating func record(at index: UInt64) -> IdempotencyRecord? {
        rows.row(RowKey.number(.idempotency, index))
    }

    /// False in doubt. A repetition leaves no record, nor does a command that waits for its approval.
    private mutating func wasRefused(_ command: KeyCommand, at index: UInt64) -> Bool {
        guard command.header.idempotency != nil else { return false }
        if let record = record(at: index) { return record.outcome.isRejection }
        guard clock - min(clock, command.header.proposedAt) < KeyStateMachine.idempotencyRetention else { return false }
        // A record that has not expired is pushed out only when the group has its full number.
        let limit = KeyStateMachine.maximumIdempotencyRecords
        let isComplete =
            areRecordsComplete
            ?? (rows.transaction.rows(withPrefix: [RowKey.Kind.idempotency.rawValue], limit: limit).count < limit)
        areRecordsComplete = isComplete
        return isComplete
    }
}
