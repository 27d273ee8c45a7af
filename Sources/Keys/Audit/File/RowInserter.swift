import SQLite

/// The statements of a commit, compiled once for all commits. It must be released before its connection closes.
final class RowInserter {
    private let connection: SQLiteConnection
    private let begin: SQLiteStatement
    private let insert: SQLiteStatement
    private let commit: SQLiteStatement

    init(_ connection: SQLiteConnection) throws {
        self.connection = connection
        begin = try connection.prepare("BEGIN IMMEDIATE")
        insert = try connection.prepare("INSERT INTO record (seq, record, hash) VALUES (?, ?, ?)")
        commit = try connection.prepare("COMMIT")
    }

    /// Inserts the rows in one transaction, which is rolled back where a step or the hook throws.
    func append(_ rows: AuditRows, hook: (@Sendable () throws -> Void)?) throws {
        do {
            try begin.run()
            try insertAll(rows)
            try hook?()
            try commit.run()
        } catch {
            connection.rollBack()
            throw error
        }
    }

    private func insertAll(_ rows: AuditRows) throws {
        // SAFETY: SQLite does not copy the blobs, and forgets them here, while the rows still live.
        defer { insert.clearBindings() }
        try rows.visit { row in
            try insert.bind(.integer(row.sequence), to: 1)
            try insert.bind(borrowing: row.record, to: 2)
            try insert.bind(borrowing: row.hash, to: 3)
            try insert.run()
        }
    }
}
