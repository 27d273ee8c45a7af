import KeyModel
import Storage

/// The rows that only apply reads, decoded. A view does not have them.
struct ApplyRows: Sendable {
    var clock: Int64 = 0
    /// As it stands in the table, so that the store need not read it for its digest.
    var clockRow: [UInt8]?
    var idempotency: IdempotencyTable
    /// Why they could not be read.
    private(set) var damage: String?

    init(idempotencyLimit: Int) { idempotency = IdempotencyTable(limit: idempotencyLimit) }

    init(reading table: any TableReader, idempotencyLimit: Int) {
        self.init(idempotencyLimit: idempotencyLimit)
        do throws(CodecError) {
            if let row = try Self.read({ () throws(StorageError) in try table.value(for: RowKey.single(.clock)) }) {
                clock = try Counter(bytes: row).value
                clockRow = row
            }
            let prefix = [RowKey.Kind.idempotency.rawValue]
            var after: [UInt8]?
            while true {
                let rows = try Self.read { () throws(StorageError) in
                    try table.rows(withPrefix: prefix, after: after, limit: 1024)
                }
                for row in rows { idempotency.add(try IdempotencyRecord(bytes: row.value), row: row.value) }
                guard rows.count == 1024, let last = rows.last else { break }
                after = last.key
            }
        } catch {
            damage = "a stored row cannot be read: \(error.reason)"
        }
    }

    private static func read<Value>(_ body: () throws(StorageError) -> Value) throws(CodecError) -> Value {
        do {
            return try body()
        } catch {
            throw CodecError("the table cannot be read")
        }
    }
}
