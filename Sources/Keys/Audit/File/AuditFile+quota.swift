import GRDB
import GRDBSQLite
import Glibc

extension AuditFile {
    /// Runs a block on its connection. A disk quota that is used up is a disk without space: SQLite knows that of full
    /// disks only, and reports it as a write that failed for no known reason.
    static func judged<Value>(_ db: Database, _ body: () throws -> Value) throws -> Value {
        try judged(db.sqliteConnection, body)
    }

    static func judged<Value>(_ db: OpaquePointer?, _ body: () throws -> Value) throws -> Value {
        do {
            return try body()
        } catch let error as DatabaseError where error.extendedResultCode == .SQLITE_IOERR_WRITE && isOverQuota(db) {
            throw AuditError.noSpace
        }
    }

    /// Whether a file of the connection was refused room by a quota. Its files remember the last error only, and a log
    /// opens them anew after each.
    private static func isOverQuota(_ db: OpaquePointer?) -> Bool {
        [SQLITE_FCNTL_JOURNAL_POINTER, SQLITE_FCNTL_FILE_POINTER].contains { operation in
            var file: UnsafeMutablePointer<sqlite3_file>?
            guard sqlite3_file_control(db, "main", operation, &file) == SQLITE_OK, let file,
                let control = file.pointee.pMethods?.pointee.xFileControl
            else { return false }
            var code: Int32 = 0
            return control(file, SQLITE_FCNTL_LAST_ERRNO, &code) == SQLITE_OK && code == EDQUOT
        }
    }
}
