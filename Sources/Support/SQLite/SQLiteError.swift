import CSQLite

/// A call that SQLite refused. It may quote SQL and paths, but never a bound value.
package struct SQLiteError: Error, Hashable, Sendable, CustomStringConvertible {
    /// A result code, primary or extended. The numbers are those of `sqlite3.h`.
    package struct Code: Hashable, Sendable, CustomStringConvertible {
        let number: Int32

        package static let busy = Code(number: SQLITE_BUSY)
        package static let locked = Code(number: SQLITE_LOCKED)
        package static let full = Code(number: SQLITE_FULL)
        package static let corrupt = Code(number: SQLITE_CORRUPT)
        package static let notADatabase = Code(number: SQLITE_NOTADB)
        package static let misuse = Code(number: SQLITE_MISUSE)
        package static let ioError = Code(number: SQLITE_IOERR)
        package static let ioErrorInWrite = Code(number: SQLITE_IOERR | (3 << 8))
        package static let ioErrorInSync = Code(number: SQLITE_IOERR | (4 << 8))
        /// The shared memory file of a WAL cannot grow.
        package static let ioErrorInSharedMemorySize = Code(number: SQLITE_IOERR | (19 << 8))
        /// A hot journal must be rolled back, and the connection may not write.
        package static let readOnlyRollback = Code(number: SQLITE_READONLY | (3 << 8))

        /// The code without its extension: `ioError` for `ioErrorInWrite`.
        package var primary: Code { Code(number: number & 0xff) }
        package var description: String { "\(number) (\(meaning))" }

        fileprivate var meaning: String { String(cString: sqlite3_errstr(number)) }
    }

    /// The extended result code.
    package let code: Code
    package let message: String
    private let sql: String?

    /// Without a message, the error has SQLite's words for the code.
    package init(code: Code, message: String? = nil, sql: String? = nil) {
        self.code = code
        self.message = message ?? code.meaning
        self.sql = sql
    }

    /// The failure of the last call on a connection, which returned `result`.
    init(result: Int32, of connection: OpaquePointer?, sql: String? = nil) {
        let message = sqlite3_errmsg(connection).map { String(cString: $0) }
        self.init(code: Code(number: result), message: message, sql: sql)
    }

    package var description: String {
        let summary = "SQLite error \(code.primary.number): \(message)"
        return sql.map { "\(summary) - while executing `\($0)`" } ?? summary
    }
}
