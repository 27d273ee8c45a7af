import GRDB
import GRDBSQLite

/// The prepared statements of a commit. They run on the connection itself, because GRDB's queue, its parsing of BEGIN
/// and COMMIT and its boxed arguments cost more than SQLite's own work.
///
/// Only the thread that uses the connection's queue may use it, and it must be released before the connection closes.
final class RowInserter {
    private let connection: OpaquePointer?
    private let begin: Statement
    private let insert: Statement
    private let commit: Statement

    init(_ db: Database) throws {
        connection = db.sqliteConnection
        // GRDB's hooks expect its queue. They serve observers of transactions, and there are none.
        sqlite3_commit_hook(connection, nil, nil)
        sqlite3_rollback_hook(connection, nil, nil)
        begin = try db.makeStatement(sql: "BEGIN IMMEDIATE")
        insert = try db.makeStatement(sql: "INSERT INTO record (seq, record, hash) VALUES (?, ?, ?)")
        commit = try db.makeStatement(sql: "COMMIT")
    }

    /// Inserts the rows in one transaction, which is rolled back where a step or the hook throws.
    func append(_ rows: AuditRows, hook: (@Sendable () throws -> Void)?) throws {
        try AuditFile.judged(connection) {
            do {
                try run(begin.sqliteStatement)
                try insertAll(rows)
                try hook?()
                try run(commit.sqliteStatement)
            } catch {
                // The first error counts: after any, the log opens its file anew.
                if sqlite3_get_autocommit(connection) == 0 { sqlite3_exec(connection, "ROLLBACK", nil, nil, nil) }
                throw error
            }
        }
    }

    private func insertAll(_ rows: AuditRows) throws {
        let statement = insert.sqliteStatement
        // SAFETY: SQLite does not copy the blobs, and forgets them here, while the rows still live.
        defer { sqlite3_clear_bindings(statement) }
        try rows.visit { row in
            guard sqlite3_bind_int64(statement, 1, row.sequence) == SQLITE_OK,
                sqlite3_bind_blob(statement, 2, row.record.baseAddress, Int32(row.record.count), nil) == SQLITE_OK,
                sqlite3_bind_blob(statement, 3, row.hash.baseAddress, Int32(row.hash.count), nil) == SQLITE_OK
            else { throw DatabaseError(lastOf: connection) }
            try run(statement)
        }
    }

    private func run(_ statement: OpaquePointer) throws {
        defer { sqlite3_reset(statement) }
        guard sqlite3_step(statement) == SQLITE_DONE else { throw DatabaseError(lastOf: connection) }
    }
}

extension DatabaseError {
    /// Why the last call on a connection failed.
    init(lastOf connection: OpaquePointer?) {
        self.init(
            resultCode: ResultCode(rawValue: sqlite3_extended_errcode(connection)),
            message: sqlite3_errmsg(connection).map { String(cString: $0) })
    }
}
