import SQLite

/// The files of a log beside its writer: their rows as they are stored, and the removal of closed ones. Every call
/// blocks on the disk.
package struct AuditArchive: Sendable {
    /// What a file says of itself.
    package struct File: Hashable, Sendable {
        package let log: [UInt8]
        /// The chain before its first record.
        package let start: AuditHead
        /// The number of its last record; nil while it is open.
        package let last: Int64?
    }

    private let directory: AuditDirectory

    package init(directory: String) { self.directory = AuditDirectory(path: directory) }

    /// The file with the first record that is left.
    package func oldest() throws(AuditError) -> File {
        let files = try directory.files()
        guard let file = files.first, let header = try AuditReader.read(file.path, AuditFile.readHeader) else {
            throw .damaged(path: directory.path, reason: "its first file has no header")
        }
        return File(
            log: header.log, start: AuditHead(sequence: file.first - 1, hash: header.previous),
            last: files.dropFirst().first.map { $0.first - 1 })
    }

    /// The number that the first record of the open file has, or will have.
    package func firstOfOpenFile() throws(AuditError) -> Int64 { try directory.files().last?.first ?? 1 }

    /// At most `limit` rows with numbers above `after` up to `through`, from the one end or the other.
    package func rows(
        after: Int64, through: Int64, limit: Int, newestFirst: Bool = false
    ) throws(AuditError) -> [StoredRecord] {
        let files = try paths(after: after, through: through)
        let order = newestFirst ? "DESC" : "ASC"
        let sql = "SELECT seq, record, hash FROM record WHERE seq > ? AND seq <= ? ORDER BY seq \(order) LIMIT ?"
        var rows: [StoredRecord] = []
        for path in newestFirst ? files.reversed() : files where rows.count < limit {
            try AuditReader.read(path) { connection in
                guard try AuditFile.readHeader(connection) != nil else { return }
                let wanted = Int64(limit - rows.count)
                let query = try connection.prepare(sql, with: [.integer(after), .integer(through), .integer(wanted)])
                while try query.step() {
                    guard let row = AuditRow(query) else {
                        throw AuditError.damaged(path: path, reason: "a row is not a record; verify the log")
                    }
                    rows.append(StoredRecord(sequence: row.sequence, bytes: row.record, hash: row.hash))
                }
            }
        }
        return rows
    }

    /// Shows the rows with numbers above `after` up to `through` in their order, without a copy of any.
    package func visitRows(after: Int64, through: Int64, _ body: (BorrowedRow) -> Void) throws(AuditError) {
        for path in try paths(after: after, through: through) {
            try AuditReader.read(path) { connection in
                guard try AuditFile.readHeader(connection) != nil else { return }
                let sql = "SELECT seq, record, hash FROM record WHERE seq > ? AND seq <= ? ORDER BY seq"
                let query = try connection.prepare(sql, with: [.integer(after), .integer(through)])
                while try query.step() {
                    guard let sequence = query.integer(at: 0), let record = query.borrowedBlob(at: 1),
                        let hash = query.borrowedBlob(at: 2)
                    else { throw AuditError.damaged(path: path, reason: "a row is not a record; verify the log") }
                    body(BorrowedRow(sequence: sequence, record: record, hash: hash))
                }
            }
        }
    }

    /// The files that may have such rows.
    private func paths(after: Int64, through: Int64) throws(AuditError) -> [String] {
        guard after < through else { return [] }
        let files = try directory.files()
        let lasts = files.dropFirst().map { $0.first - 1 } + [.max]
        return zip(files, lasts).filter { $0.first <= through && $1 > after }.map(\.0.path)
    }

    /// The row with this number, if it is here.
    package func row(_ sequence: Int64) throws(AuditError) -> StoredRecord? {
        sequence > 0 ? try rows(after: sequence - 1, through: sequence, limit: 1).first : nil
    }

    /// Removes the oldest file for good, if it is this one and closed.
    package func remove(_ file: File) throws(AuditError) {
        let path = directory.path(first: file.start.sequence + 1)
        guard file.last != nil, try oldest() == file else { throw .cannotOpen(path: path, reason: "it may not go") }
        directory.removeIndex(first: file.start.sequence + 1)
        directory.remove(path)
        guard try oldest() != file else { throw .cannotOpen(path: path, reason: "it cannot be removed") }
        try directory.sync()
    }
}
