import SQLite

/// A record at its place.
package struct AuditEntry: Hashable, Sendable {
    package var sequence: Int64
    package var record: AuditRecord
    /// The chain's value after the record.
    package var hash: [UInt8]
}

/// Reads a log beside its writer, or when there is none.
package enum AuditReader {
    /// The last entries in the order of their sequence, at most `limit` of them.
    package static func tail(directory: String, limit: Int) throws(AuditError) -> [AuditEntry] {
        var entries: [AuditEntry] = []
        for file in try AuditDirectory(path: directory).files().reversed() where entries.count < limit {
            let wanted = Int64(limit - entries.count)
            let found = try rows(
                in: file.path, "SELECT seq, record, hash FROM record ORDER BY seq DESC LIMIT ?", [.integer(wanted)])
            entries.insert(contentsOf: found.reversed(), at: 0)
        }
        return entries
    }

    /// Entries after a sequence, in order, at most `limit` of them: what an exporter asks for with its cursor.
    package static func entries(directory: String, after sequence: Int64, limit: Int) throws(AuditError) -> [AuditEntry]
    {
        var entries: [AuditEntry] = []
        let files = try AuditDirectory(path: directory).files()
        for (index, file) in files.enumerated() where entries.count < limit {
            if index + 1 < files.count, files[index + 1].first <= sequence &+ 1 { continue }
            let wanted = Int64(limit - entries.count)
            entries += try rows(
                in: file.path, "SELECT seq, record, hash FROM record WHERE seq > ? ORDER BY seq LIMIT ?",
                [.integer(sequence), .integer(wanted)])
        }
        return entries
    }

    /// What a query finds in one file. A file that was just made has no tables yet.
    private static func rows(in path: String, _ sql: String, _ values: [SQLiteValue]) throws(AuditError) -> [AuditEntry]
    {
        try read(path) { connection in
            guard try AuditFile.readHeader(connection) != nil else { return [] }
            let query = try connection.prepare(sql, with: values)
            var entries: [AuditEntry] = []
            while try query.step() { entries.append(try entry(query, in: path)) }
            return entries
        }
    }

    /// Runs a reading block on one snapshot of a file.
    static func read<T>(_ path: String, _ body: (SQLiteConnection) throws -> T) throws(AuditError) -> T {
        do {
            do {
                return try readSnapshot(path, body)
            } catch let error as SQLiteError where error.code == .readOnlyRollback {
                try putBack(path)
                return try readSnapshot(path, body)
            }
        } catch let error as AuditError {
            throw error
        } catch let error as SQLiteError where error.code.primary == .full {
            throw .noSpace
        } catch {
            throw .cannotOpen(path: path, reason: "\(error)")
        }
    }

    private static func readSnapshot<T>(_ path: String, _ body: (SQLiteConnection) throws -> T) throws -> T {
        let connection = try SQLiteConnection(path: path, access: .readOnly)
        return try connection.transaction(.deferred) { try body(connection) }
    }

    /// Undoes what a process had under way in the file when it died. SQLite does that by itself for whoever may write.
    private static func putBack(_ path: String) throws {
        try SQLiteConnection(path: path, access: .readWrite).execute("PRAGMA schema_version")
    }

    private static func entry(_ query: SQLiteStatement, in path: String) throws(AuditError) -> AuditEntry {
        guard let row = AuditRow(query), let decoded = AuditRecordCodec.decode(row.record) else {
            throw .damaged(path: path, reason: "a row is not a record; verify the log")
        }
        return AuditEntry(sequence: row.sequence, record: decoded.record, hash: row.hash)
    }
}
