import CSQLite

/// A value for a parameter of a statement. SQLite keeps a copy.
package enum SQLiteValue: Sendable {
    case integer(Int64)
    /// Ends at its first NUL, as a C string does.
    case text(String)
    case blob([UInt8])
}

/// A compiled statement and, after a step, its current row. Parameters count from 1 and columns from 0, as in SQLite.
///
/// A column is nil where it holds NULL or another type than the one asked for. SQLite would convert it, and so hide
/// that a file is damaged.
package final class SQLiteStatement {
    private let handle: OpaquePointer
    /// Keeps the connection open for as long as the statement lives.
    private let connection: SQLiteConnection

    init(handle: OpaquePointer, connection: SQLiteConnection) {
        self.handle = handle
        self.connection = connection
    }

    deinit { sqlite3_finalize(handle) }

    // MARK: - Parameters

    /// Gives a parameter its value.
    package func bind(_ value: SQLiteValue, to parameter: Int32) throws(SQLiteError) {
        let result =
            switch value {
            case .integer(let number): sqlite3_bind_int64(handle, parameter, number)
            case .text(let text): claviger_sqlite_bind_text_copy(handle, parameter, text)
            case .blob(let bytes): claviger_sqlite_bind_blob(handle, parameter, bytes, bytes.count, true)
            }
        guard result == SQLITE_OK else { throw failure(result) }
    }

    /// Binds a blob without a copy. Its bytes must stay valid until `clearBindings()`.
    package func bind(borrowing bytes: UnsafeRawBufferPointer, to parameter: Int32) throws(SQLiteError) {
        let result = claviger_sqlite_bind_blob(handle, parameter, bytes.baseAddress, bytes.count, false)
        guard result == SQLITE_OK else { throw failure(result) }
    }

    /// Sets all parameters to NULL.
    package func clearBindings() { sqlite3_clear_bindings(handle) }

    // MARK: - Running

    /// Goes to the next row. False where there is none.
    package func step() throws(SQLiteError) -> Bool {
        let result = sqlite3_step(handle)
        guard result == SQLITE_ROW || result == SQLITE_DONE else { throw failure(result) }
        return result == SQLITE_ROW
    }

    /// Runs the statement to its end, and leaves it ready to run again, also after a failure.
    package func run() throws(SQLiteError) {
        defer { sqlite3_reset(handle) }
        while try step() {}
    }

    /// Leaves the current row, so that the statement takes new values and runs again.
    package func reset() { sqlite3_reset(handle) }

    private func failure(_ result: Int32) -> SQLiteError {
        SQLiteError(result: result, of: sqlite3_db_handle(handle), sql: sqlite3_sql(handle).map { String(cString: $0) })
    }

    // MARK: - Columns

    /// An integer of the current row.
    package func integer(at column: Int32) -> Int64? {
        sqlite3_column_type(handle, column) == SQLITE_INTEGER ? sqlite3_column_int64(handle, column) : nil
    }

    /// A text of the current row, up to its first NUL. Invalid UTF-8 is repaired.
    package func text(at column: Int32) -> String? {
        guard sqlite3_column_type(handle, column) == SQLITE_TEXT else { return nil }
        return sqlite3_column_text(handle, column).map { String(cString: $0) }
    }

    /// A copy of a blob of the current row.
    package func blob(at column: Int32) -> [UInt8]? { borrowedBlob(at: column).map { Array($0) } }

    /// A blob of the current row in SQLite's memory. It is valid until the next step, while the statement lives.
    package func borrowedBlob(at column: Int32) -> UnsafeRawBufferPointer? {
        guard sqlite3_column_type(handle, column) == SQLITE_BLOB else { return nil }
        let start = sqlite3_column_blob(handle, column)
        let count = start == nil ? 0 : Int(sqlite3_column_bytes(handle, column))
        return UnsafeRawBufferPointer(start: start, count: count)
    }
}
