import SQLite

/// One SQLite file of a log. Used by one thread.
final class AuditFile {
    let path: String
    let header: AuditFileHeader
    private let connection: SQLiteConnection
    /// Made for the first rows, and dropped before the connection is closed.
    private var inserter: RowInserter?

    /// Makes the tables and the header in an empty file.
    static func make(_ path: String, _ header: AuditFileHeader) throws -> AuditFile {
        let connection = try open(path)
        try connection.reportingQuota { try create(header, in: connection) }
        return AuditFile(path: path, header: header, connection: connection)
    }

    /// Opens a file for writing. Nil where it was made and never got its header.
    static func open(existing path: String) throws -> AuditFile? {
        let connection = try open(path)
        let header = try connection.reportingQuota { try readHeader(connection) }
        guard let header else {
            try connection.close()
            return nil
        }
        return AuditFile(path: path, header: header, connection: connection)
    }

    private init(path: String, header: AuditFileHeader, connection: SQLiteConnection) {
        self.path = path
        self.header = header
        self.connection = connection
    }

    /// Writes are in WAL mode with `synchronous=FULL`: in NORMAL a committed transaction may vanish on power loss. The
    /// log moves the WAL into the file itself, because SQLite ignores the failures of its automatic checkpoints.
    ///
    /// A process may have died while it changed the journal mode. Only a connection that may write can put the file
    /// back then, so a writer must not look at it with any other first.
    private static func open(_ path: String) throws -> SQLiteConnection {
        let connection = try SQLiteConnection(path: path, access: .readWrite)
        try connection.reportingQuota {
            try connection.execute("PRAGMA cell_size_check = ON")
            try connection.execute("PRAGMA synchronous = FULL")
            try connection.execute("PRAGMA journal_mode = WAL")
            try connection.execute("PRAGMA wal_autocheckpoint = 0")
            try connection.execute("PRAGMA trusted_schema = OFF")
        }
        return connection
    }

    /// Appends rows in one transaction. When it returns they are durable; when it throws none of them counts.
    func append(_ rows: AuditRows, hook: (@Sendable () throws -> Void)?) throws {
        try connection.reportingQuota {
            if inserter == nil { inserter = try RowInserter(connection) }
            try inserter?.append(rows, hook: hook)
        }
    }

    /// Makes a transaction as durable as that of a record, which leaves no trace but the file's user version.
    func touch(hook: (@Sendable () throws -> Void)?) throws {
        try connection.reportingQuota {
            try connection.transaction(.immediate) {
                // Not an update of a row with what it holds already: SQLite writes and syncs nothing for that.
                try connection.execute("PRAGMA user_version = 1")
                try hook?()
            }
        }
    }

    /// Moves what the WAL holds into the file, as far as readers allow.
    func checkpoint() throws {
        try connection.reportingQuota { try connection.checkpoint(.passive) }
    }

    /// Ends writing: the file stands alone afterwards, where no reader is in the way.
    func finish() throws {
        inserter = nil
        do {
            try connection.reportingQuota {
                try connection.checkpoint(.truncate)
                try connection.execute("PRAGMA journal_mode = DELETE")
            }
        } catch let error as SQLiteError where error.code.primary == .busy || error.code.primary == .locked {
            // A reader is in the file: the WAL stays beside it and is read with it.
        }
        try connection.close()
    }

    /// Closes without a checkpoint, after a failure.
    func abandon() {
        inserter = nil
        try? connection.close()
    }

    /// Runs SQLite's own check and then checks the end of the chain. Returns the head.
    func verifyTail(rows limit: Int) throws -> AuditHead {
        try connection.reportingQuota {
            let verdict = try connection.firstRow("PRAGMA quick_check(1)")?.text(at: 0)
            guard verdict == "ok" else { throw damage(verdict ?? "quick_check is silent") }
            let last = try connection.firstRow("SELECT max(seq) FROM record")?.integer(at: 0) ?? header.first - 1
            // The sums below would overflow for numbers that no log reaches.
            guard last >= header.first - 1, last < .max else { throw damage("its last record has the number \(last)") }
            var expected = max(header.first, last - Int64(limit) + 1)
            guard var previous = try hash(at: expected - 1) else { throw damage("record \(expected - 1) is missing") }
            let query = try AuditRow.query(connection, from: expected)
            while try query.step() {
                guard let row = AuditRow(query) else { throw damage("record \(expected) is not readable") }
                if let fault = row.fault(expecting: expected, after: previous) {
                    throw damage("record \(expected): \(fault)")
                }
                previous = row.hash
                expected += 1
            }
            guard expected == last + 1 else { throw damage("record \(expected) is missing") }
            return AuditHead(sequence: last, hash: previous)
        }
    }

    /// The chain's value after a record of this file; nil where it is not here.
    func hash(at sequence: Int64) throws -> [UInt8]? {
        if sequence == header.first - 1 { return header.previous }
        return try connection.reportingQuota {
            try connection.firstRow("SELECT hash FROM record WHERE seq = ?", with: [.integer(sequence)])?.blob(at: 0)
        }
    }

    private func damage(_ reason: String) -> AuditError { .damaged(path: path, reason: reason) }
}
