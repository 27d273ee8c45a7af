import SQLite

/// The index of one audit file, opened for reading. Every function throws for what its checksums do not confirm.
final class IndexFile {
    /// From the file's first record on, without a gap. There is at least one.
    let segments: [IndexSegment]
    private let path: String
    private let bucketQuery: SQLiteStatement

    /// The ids of a segment's buckets begin at its first record's number times this, so rows are only ever appended.
    private static let idsPerRecord: Int64 = 256
    /// So few records are read faster than a further bucket.
    private static let fewRecords = 16

    /// Opens the index at `path`, if it belongs to the audit file `log`, which begins with the record `first`.
    init(path: String, of log: SQLiteConnection, first: Int64) throws {
        let connection = try SQLiteConnection(path: path, access: .readOnly)
        // One transaction for all reads saves locking the file for each. It ends with the connection.
        try connection.execute("BEGIN")
        let query = try connection.prepare(
            "SELECT first, last, earliest, latest, hash, sum FROM segment ORDER BY first")
        var segments: [IndexSegment] = []
        while try query.step() {
            let expected = (segments.last?.last ?? first - 1) &+ 1
            guard let segment = Self.segment(in: query), segment.first == expected else {
                throw AuditError.damaged(path: path, reason: "the segment from record \(expected) on is not readable")
            }
            segments.append(segment)
        }
        // The chain's value depends on every earlier record, so the last one speaks for all segments.
        guard let newest = segments.last,
            let row = try log.firstRow("SELECT hash FROM record WHERE seq = ?", with: [.integer(newest.last)]),
            row.blob(at: 0) == newest.hash
        else { throw AuditError.damaged(path: path, reason: "it was built from other records") }
        self.segments = segments
        self.path = path
        bucketQuery = try connection.prepare("SELECT runs, sum FROM bucket WHERE id = ?")
    }

    private static func segment(in row: SQLiteStatement) -> IndexSegment? {
        guard let first = row.integer(at: 0), let last = row.integer(at: 1), let earliest = row.integer(at: 2),
            let latest = row.integer(at: 3), let hash = row.blob(at: 4), first > 0, first <= last,
            last - first < IndexSegment.maximumLength
        else { return nil }
        let segment = IndexSegment(first: first, last: last, earliest: earliest, latest: latest, hash: hash)
        return row.blob(at: 5) == segment.checksum ? segment : nil
    }

    private static func id(ofBucket bucket: Int, in segment: IndexSegment) -> Int64 {
        segment.first &* idsPerRecord &+ Int64(bucket)
    }

    // MARK: - Searching

    /// The records of a segment that may pass the conditions, in their order.
    func candidates(in segment: IndexSegment, for conditions: RowConditions) throws -> [ClosedRange<Int64>] {
        guard conditions.admitsTime(from: segment.earliest, through: segment.latest) else { return [] }
        var candidates = [segment.first...segment.last]
        for term in conditions.terms {
            guard let position = ValueCode.fields.firstIndex(of: term.field) else { continue }
            var tags: [Int: [UInt32]] = [:]
            for value in term.values {
                let code = value.withUnsafeBytes { ValueCode($0, inFieldAt: position) }
                tags[code.bucket, default: []].append(code.tag)
            }
            var found: [ClosedRange<Int64>] = []
            for (bucket, wanted) in tags { found += try records(withTags: wanted, inBucket: bucket, of: segment) }
            found.sort { $0.lowerBound < $1.lowerBound }
            candidates = Self.intersection(candidates, found)
            if candidates.reduce(0, { $0 + $1.count }) <= Self.fewRecords { break }
        }
        return candidates
    }

    private func records(
        withTags tags: [UInt32], inBucket bucket: Int, of segment: IndexSegment
    ) throws -> [ClosedRange<Int64>] {
        defer { bucketQuery.reset() }
        try bucketQuery.bind(.integer(Self.id(ofBucket: bucket, in: segment)), to: 1)
        // Empty buckets are stored too, so that a lost row cannot pass for one.
        guard try bucketQuery.step(), let checksum = bucketQuery.blob(at: 1),
            let runs = bucketQuery.borrowedBlob(at: 0),
            checksum == segment.checksum(ofBucket: bucket, runs: runs)
        else { throw AuditError.damaged(path: path, reason: "a bucket of record \(segment.first) is not readable") }
        var found: [ClosedRange<Int64>] = []
        for number in 0..<runs.count / 8 {
            let stored = runs.loadUnaligned(fromByteOffset: 8 * number, as: UInt64.self)
            let run = RecordRun(bits: UInt64(bigEndian: stored))
            guard tags.contains(run.tag) else { continue }
            guard run.first <= run.last, Int64(run.last) <= segment.last - segment.first else {
                throw AuditError.damaged(path: path, reason: "a run leaves the segment of record \(segment.first)")
            }
            found.append((segment.first + Int64(run.first))...(segment.first + Int64(run.last)))
        }
        return found
    }

    /// Each list is in order, and its ranges do not overlap.
    private static func intersection(_ a: [ClosedRange<Int64>], _ b: [ClosedRange<Int64>]) -> [ClosedRange<Int64>] {
        var common: [ClosedRange<Int64>] = []
        var left = a[...]
        var right = b[...]
        while let one = left.first, let other = right.first {
            if one.overlaps(other) { common.append(one.clamped(to: other)) }
            if one.upperBound < other.upperBound { left.removeFirst() } else { right.removeFirst() }
        }
        return common
    }

    // MARK: - Writing

    /// Adds a segment in one transaction. Nothing is synced, because a sync would delay the log's own commits, and an
    /// index that a power failure has damaged is built anew.
    static func append(_ segment: IndexSegment, buckets: [[UInt64]], to path: String) throws {
        let connection = try SQLiteConnection(path: path, access: .readWrite)
        try connection.execute("PRAGMA synchronous = OFF; PRAGMA trusted_schema = OFF")
        try connection.transaction(.immediate) {
            try connection.execute(
                """
                CREATE TABLE IF NOT EXISTS segment (
                    first INTEGER PRIMARY KEY, last INTEGER NOT NULL, earliest INTEGER NOT NULL,
                    latest INTEGER NOT NULL, hash BLOB NOT NULL, sum BLOB NOT NULL
                ) STRICT;
                CREATE TABLE IF NOT EXISTS bucket (
                    id INTEGER PRIMARY KEY, runs BLOB NOT NULL, sum BLOB NOT NULL
                ) STRICT;
                """)
            let values: [SQLiteValue] = [
                .integer(segment.first), .integer(segment.last), .integer(segment.earliest), .integer(segment.latest),
                .blob(segment.hash), .blob(segment.checksum),
            ]
            try connection.prepare("INSERT INTO segment VALUES (?, ?, ?, ?, ?, ?)", with: values).run()
            let insert = try connection.prepare("INSERT INTO bucket VALUES (?, ?, ?)")
            for (bucket, runs) in buckets.enumerated() {
                let bytes = runs.withUnsafeBytes { [UInt8]($0) }
                let checksum = bytes.withUnsafeBytes { segment.checksum(ofBucket: bucket, runs: $0) }
                try insert.bind(.integer(id(ofBucket: bucket, in: segment)), to: 1)
                try insert.bind(.blob(bytes), to: 2)
                try insert.bind(.blob(checksum), to: 3)
                try insert.run()
            }
        }
    }
}
