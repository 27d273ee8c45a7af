import CSQLite
import Glibc

/// A connection to one SQLite file. It takes no mutex, so it and its statements belong to one thread at a time.
package final class SQLiteConnection {
    /// What a connection may do with its file.
    package enum Access: Sendable {
        case readOnly
        /// Makes the file where it is missing.
        case readWrite
    }

    /// When a transaction takes its lock.
    package enum TransactionKind: String, Sendable {
        /// At its first statement. All its reads see one snapshot.
        case deferred = "DEFERRED"
        /// At once, for writing.
        case immediate = "IMMEDIATE"
    }

    /// How far a checkpoint goes.
    package enum CheckpointMode: Sendable {
        /// As far as readers allow, without waiting for them.
        case passive
        /// Waits for readers, moves everything and empties the WAL.
        case truncate
    }

    /// How long a call waits for the locks of other connections before it fails as `busy`.
    private static let busyTimeoutMilliseconds: Int32 = 5_000
    /// Nil after `close()`.
    private var handle: OpaquePointer?

    /// Opens a file without reading it: one that is no database fails at the first statement.
    package init(path: String, access: Access) throws(SQLiteError) {
        let mode = access == .readOnly ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
        // A failed call leaves a handle too, which `deinit` closes.
        let result = sqlite3_open_v2(path, &handle, mode | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, nil)
        try check(result)
        try check(sqlite3_busy_timeout(handle, Self.busyTimeoutMilliseconds))
        try check(claviger_sqlite_refuse_double_quoted_strings(handle))
    }

    deinit { sqlite3_close_v2(handle) }

    /// Closes the file now; later calls fail as `misuse`. Fails as `busy` while a statement of the connection lives.
    package func close() throws(SQLiteError) {
        try check(sqlite3_close(handle))
        handle = nil
    }

    /// Runs statements that have no parameters, with semicolons between them, and drops their rows.
    package func execute(_ sql: String) throws(SQLiteError) {
        try check(sqlite3_exec(try openHandle(), sql, nil, nil, nil), sql: sql)
    }

    /// Compiles one statement, and binds values to its parameters from the first one on.
    package func prepare(_ sql: String, with values: [SQLiteValue] = []) throws(SQLiteError) -> SQLiteStatement {
        var compiled: OpaquePointer?
        try check(sqlite3_prepare_v2(try openHandle(), sql, -1, &compiled, nil), sql: sql)
        guard let compiled else { throw SQLiteError(code: .misuse, message: "the text has no statement", sql: sql) }
        let statement = SQLiteStatement(handle: compiled, connection: self)
        for (parameter, value) in zip(Int32(1)..., values) { try statement.bind(value, to: parameter) }
        return statement
    }

    /// A query that stands at its first row; nil where it finds none.
    package func firstRow(_ sql: String, with values: [SQLiteValue] = []) throws(SQLiteError) -> SQLiteStatement? {
        let query = try prepare(sql, with: values)
        return try query.step() ? query : nil
    }

    /// Runs a block in a transaction, which is rolled back where the block or the commit fails.
    package func transaction<Value>(_ kind: TransactionKind, _ body: () throws -> Value) throws -> Value {
        try execute("BEGIN \(kind.rawValue)")
        do {
            let value = try body()
            try execute("COMMIT")
            return value
        } catch {
            rollBack()
            throw error
        }
    }

    /// Ends the transaction after an error, unless SQLite has done so by itself. It does not throw, because the first
    /// error is the one that says what happened.
    package func rollBack() {
        guard let handle, sqlite3_get_autocommit(handle) == 0 else { return }
        sqlite3_exec(handle, "ROLLBACK", nil, nil, nil)
    }

    /// Moves what the WAL holds into the file.
    package func checkpoint(_ mode: CheckpointMode) throws(SQLiteError) {
        let number = mode == .passive ? SQLITE_CHECKPOINT_PASSIVE : SQLITE_CHECKPOINT_TRUNCATE
        try check(sqlite3_wal_checkpoint_v2(try openHandle(), "main", number, nil, nil))
    }

    /// Whether the last error of the file, or of its journal or WAL, was a used-up disk quota. A success since then
    /// does not clear it.
    package var isOverQuota: Bool {
        guard let handle else { return false }
        return [SQLITE_FCNTL_JOURNAL_POINTER, SQLITE_FCNTL_FILE_POINTER].contains { operation in
            var file: UnsafeMutablePointer<sqlite3_file>?
            guard sqlite3_file_control(handle, "main", operation, &file) == SQLITE_OK, let file,
                let control = file.pointee.pMethods?.pointee.xFileControl
            else { return false }
            var code: Int32 = 0
            return control(file, SQLITE_FCNTL_LAST_ERRNO, &code) == SQLITE_OK && code == EDQUOT
        }
    }

    /// Some functions of SQLite crash on a null handle, so none gets one.
    private func openHandle() throws(SQLiteError) -> OpaquePointer {
        guard let handle else { throw SQLiteError(code: .misuse, message: "the connection is closed") }
        return handle
    }

    private func check(_ result: Int32, sql: String? = nil) throws(SQLiteError) {
        guard result == SQLITE_OK else { throw SQLiteError(result: result, of: handle, sql: sql) }
    }
}
