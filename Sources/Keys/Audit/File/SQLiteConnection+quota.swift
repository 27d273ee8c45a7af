import SQLite

extension SQLiteConnection {
    /// Runs a block that writes. A disk quota that is used up is a disk without space: SQLite knows that of full disks
    /// only, and reports it as a write that failed for no known reason.
    ///
    /// A quota of the past cannot be taken for the cause, because a log opens its file anew after each error.
    func reportingQuota<Value>(_ body: () throws -> Value) throws -> Value {
        do {
            return try body()
        } catch let error as SQLiteError where error.code == .ioErrorInWrite && isOverQuota {
            throw AuditError.noSpace
        }
    }
}
