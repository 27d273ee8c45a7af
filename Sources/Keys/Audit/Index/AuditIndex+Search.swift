import SQLite

/// Which rows of a log are wanted, and for how long they are looked for.
package struct RowSearch: Sendable {
    package var conditions: RowConditions
    /// The rows have numbers above `after` up to `through`.
    package var after: Int64
    package var through: Int64
    package var newestFirst = false
    /// After this time, the search stops at the end of a segment. It always gets through one.
    package var deadline: ContinuousClock.Instant?

    package init(_ filter: AuditFilter, after: Int64, through: Int64) {
        conditions = RowConditions(filter)
        self.after = after
        self.through = through
    }
}

/// How far a search has come.
package struct RowSearchProgress: Sendable {
    /// The last row that the search has dealt with, if it was stopped. Nil if it has dealt with all.
    package internal(set) var stoppedAt: Int64?
    /// How many rows it had to read.
    package internal(set) var rowsRead = 0
    /// The wanted rows that should follow a file which the search has opened, and that no file has.
    package internal(set) var missing: [ClosedRange<Int64>] = []
}

extension AuditIndex {
    /// Shows the rows that pass the conditions in the order of the search, for as long as the body returns true.
    ///
    /// Without conditions no index is opened, so that what an export or a verification reads depends on the log alone.
    package func search(
        _ search: RowSearch, _ body: (BorrowedRow, SearchedFields) -> Bool
    ) throws(AuditError) -> RowSearchProgress {
        var progress = RowSearchProgress()
        guard search.after < search.through else { return progress }
        var spans = try directory.spans(through: search.through)
        spans.removeAll { $0.first > search.through || $0.last <= search.after }
        if search.newestFirst { spans.reverse() }
        for span in spans where progress.stoppedAt == nil {
            try AuditReader.read(span.path) { log in
                try searchFile(span, in: log, for: search, progress: &progress, body)
            }
        }
        return progress
    }

    private func searchFile(
        _ span: AuditDirectory.Span, in log: SQLiteConnection, for search: RowSearch,
        progress: inout RowSearchProgress, _ body: (BorrowedRow, SearchedFields) -> Bool
    ) throws {
        let first = max(span.first, search.after + 1)
        let end = min(span.last, search.through)
        let last = min(end, try Self.lastRecord(in: log))
        if last < end, first <= end { progress.missing.append(max(first, last + 1)...end) }
        guard first <= last else { return }
        let usesIndex = !search.conditions.isEmpty && last - first + 1 >= limits.fewestRecords
        var index = usesIndex ? open(span, of: log) : nil
        let reader = try RangeReader(log, at: span.path, for: search)
        var parts = self.parts(of: first...last, among: index?.segments ?? [])
        if search.newestFirst { parts.reverse() }
        for part in parts {
            var ranges = [part.rows]
            if let sound = index, let segment = part.segment {
                if let found = try? sound.candidates(in: segment, for: search.conditions) {
                    ranges = found.filter { $0.overlaps(part.rows) }.map { $0.clamped(to: part.rows) }
                } else {
                    discard(span)
                    index = nil
                }
            }
            if search.newestFirst { ranges.reverse() }
            for range in ranges {
                try reader.read(range, progress: &progress, body)
                guard progress.stoppedAt == nil else { return }
            }
            guard let deadline = search.deadline, deadline <= ContinuousClock.now else { continue }
            progress.stoppedAt = search.newestFirst ? part.rows.lowerBound : part.rows.upperBound
            return
        }
    }

    /// Rows between two looks at the clock, with their segment if they have one.
    private struct Part {
        let rows: ClosedRange<Int64>
        let segment: IndexSegment?
    }

    private func parts(of rows: ClosedRange<Int64>, among segments: [IndexSegment]) -> [Part] {
        var parts: [Part] = []
        for segment in segments where rows.overlaps(segment.first...segment.last) {
            parts.append(Part(rows: rows.clamped(to: segment.first...segment.last), segment: segment))
        }
        var covered = parts.last?.rows.upperBound ?? rows.lowerBound - 1
        while covered < rows.upperBound {
            let end = covered + min(limits.segmentLength, rows.upperBound - covered)
            parts.append(Part(rows: (covered + 1)...end, segment: nil))
            covered = end
        }
        return parts
    }
}

/// Reads ranges of one file with one statement.
private struct RangeReader {
    private let query: SQLiteStatement
    private let path: String
    private let conditions: RowConditions

    init(_ log: SQLiteConnection, at path: String, for search: RowSearch) throws {
        let order = search.newestFirst ? "DESC" : "ASC"
        query = try log.prepare("SELECT seq, record, hash FROM record WHERE seq BETWEEN ? AND ? ORDER BY seq \(order)")
        self.path = path
        conditions = search.conditions
    }

    func read(
        _ rows: ClosedRange<Int64>, progress: inout RowSearchProgress, _ body: (BorrowedRow, SearchedFields) -> Bool
    ) throws {
        defer { query.reset() }
        try query.bind(.integer(rows.lowerBound), to: 1)
        try query.bind(.integer(rows.upperBound), to: 2)
        while try query.step() {
            guard let sequence = query.integer(at: 0), let record = query.borrowedBlob(at: 1),
                let hash = query.borrowedBlob(at: 2)
            else { throw AuditError.damaged(path: path, reason: "a row is not a record; verify the log") }
            progress.rowsRead += 1
            guard let fields = SearchedFields(record), conditions.admits(fields) else { continue }
            guard !body(BorrowedRow(sequence: sequence, record: record, hash: hash), fields) else { continue }
            progress.stoppedAt = sequence
            return
        }
    }
}
