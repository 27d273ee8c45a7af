import SQLite

extension AuditFile {
    /// The header of a file; nil for one that was made and never got its tables.
    static func readHeader(_ connection: SQLiteConnection) throws -> AuditFileHeader? {
        // A writer removes a file without tables. So this finds every name that SQLite itself accepts, also one that a
        // flipped bit has put into another case or made a blob.
        let findTable = "SELECT 1 FROM sqlite_master WHERE lower(type) = 'table' AND lower(name) = 'chain'"
        guard try connection.firstRow(findTable) != nil else { return nil }
        let sql = "SELECT format, log, CAST(node AS TEXT), first, previous FROM chain WHERE id = 1"
        guard let row = try connection.firstRow(sql) else { return nil }
        guard row.integer(at: 0) == AuditFileHeader.format, let log = row.blob(at: 1), let node = row.text(at: 2),
            let first = row.integer(at: 3), let previous = row.blob(at: 4)
        else { throw SQLiteError(code: .corrupt, message: "the header is not of format 1") }
        return AuditFileHeader(log: log, node: node, first: first, previous: previous)
    }

    /// Makes the tables and the header in one synced transaction.
    static func create(_ header: AuditFileHeader, in connection: SQLiteConnection) throws {
        try connection.transaction(.immediate) {
            try connection.execute(
                """
                CREATE TABLE chain (
                    id INTEGER PRIMARY KEY CHECK (id = 1), format INTEGER NOT NULL, log BLOB NOT NULL,
                    node TEXT NOT NULL, first INTEGER NOT NULL, previous BLOB NOT NULL
                ) STRICT;
                CREATE TABLE record (seq INTEGER PRIMARY KEY, record BLOB NOT NULL, hash BLOB NOT NULL) STRICT;
                """)
            let insert = try connection.prepare(
                "INSERT INTO chain (id, format, log, node, first, previous) VALUES (1, ?, ?, ?, ?, ?)",
                with: [
                    .integer(AuditFileHeader.format), .blob(header.log), .text(header.node), .integer(header.first),
                    .blob(header.previous),
                ])
            try insert.run()
        }
    }
}

/// The one row that says which log a file belongs to and where it continues.
struct AuditFileHeader: Hashable, Sendable {
    static let format: Int64 = 1

    /// 16 random bytes, the same in all files of a log.
    var log: [UInt8]
    var node: String
    /// The sequence of the file's first record.
    var first: Int64
    /// The chain's value before that record.
    var previous: [UInt8]
}
