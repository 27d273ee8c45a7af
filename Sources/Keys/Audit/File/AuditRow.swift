import SQLite

/// One row of a file: the sequence, the record's canonical bytes, and the chain's value after it.
struct AuditRow {
    var sequence: Int64
    var record: [UInt8]
    var hash: [UInt8]
}

extension AuditRow {
    /// The current row of a query. Nil where its columns hold something else: anybody may have written to the file.
    init?(_ query: SQLiteStatement) {
        guard let sequence = query.integer(at: 0), let record = query.blob(at: 1), let hash = query.blob(at: 2) else {
            return nil
        }
        self.init(sequence: sequence, record: record, hash: hash)
    }

    /// A query for the rows from a sequence on, in their order.
    static func query(_ connection: SQLiteConnection, from sequence: Int64) throws -> SQLiteStatement {
        let sql = "SELECT seq, record, hash FROM record WHERE seq >= ? ORDER BY seq"
        return try connection.prepare(sql, with: [.integer(sequence)])
    }

    /// What is wrong with the row at its place in the chain; nil where nothing is.
    func fault(expecting expected: Int64, after previous: [UInt8]) -> AuditFault.Reason? {
        guard sequence == expected else { return .missing }
        guard hash == AuditChain.hash(after: previous, record) else { return .hashMismatch }
        guard let decoded = AuditRecordCodec.decode(record) else { return .undecodable }
        return decoded.sequence == sequence ? nil : .misplaced
    }
}
