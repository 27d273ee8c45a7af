import Bytes
import SQLite

/// Records of one file that follow each other, and that were indexed together.
struct IndexSegment {
    /// A run names its records with 16 bits.
    static let maximumLength = 1 << 16
    /// Part of every checksum, so that an index of another format is built anew.
    private static let format = Array("claviger audit index 1\n".utf8)

    let first: Int64
    let last: Int64
    /// The earliest and the latest time of a record, in milliseconds since 1970. Times need not rise with the numbers.
    let earliest: Int64
    let latest: Int64
    /// The chain's value after the last record. It ties the index to the log that it was built from.
    let hash: [UInt8]

    /// SQLite does not notice a changed value, and a changed value in an index would hide records.
    var checksum: [UInt8] {
        var bytes = hash
        for number in [first, last, earliest, latest] { bytes.append(bigEndian: number) }
        return AuditChain.hash(after: Self.format, bytes)
    }

    func checksum(ofBucket bucket: Int, runs: UnsafeRawBufferPointer) -> [UInt8] {
        var value = hash
        value.append(bigEndian: UInt16(bucket))
        AuditChain.advance(&value, by: runs)
        return value
    }
}

/// Reads the records of one segment, and sorts their values into buckets.
struct SegmentBuilder {
    private struct OpenRun {
        let code: ValueCode
        let first: UInt16
    }

    /// The runs of each bucket in the order of their records, each big-endian.
    private var buckets = [[UInt64]](repeating: [], count: ValueCode.bucketCount)
    /// For each field, the run that the next record may continue.
    private var open = [OpenRun?](repeating: nil, count: ValueCode.fields.count)
    private var count = 0

    /// Throws if a record is missing or unreadable, because the index would go on hiding it after a repair.
    static func build(
        from first: Int64, through last: Int64, of log: SQLiteConnection, at path: String
    ) throws -> (segment: IndexSegment, buckets: [[UInt64]]) {
        var builder = SegmentBuilder()
        var earliest = Int64.max
        var latest = Int64.min
        let sql = "SELECT seq, record, hash FROM record WHERE seq BETWEEN ? AND ? ORDER BY seq"
        let query = try log.prepare(sql, with: [.integer(first), .integer(last)])
        for sequence in first...last {
            guard try query.step(), query.integer(at: 0) == sequence, let record = query.borrowedBlob(at: 1),
                let fields = SearchedFields(record)
            else { throw AuditError.damaged(path: path, reason: "record \(sequence) is not readable; verify the log") }
            earliest = min(earliest, fields.time)
            latest = max(latest, fields.time)
            builder.add(fields)
        }
        for position in builder.open.indices { builder.closeRun(at: position) }
        let hash = query.blob(at: 2) ?? []
        return (IndexSegment(first: first, last: last, earliest: earliest, latest: latest, hash: hash), builder.buckets)
    }

    private mutating func add(_ fields: SearchedFields) {
        for (position, field) in ValueCode.fields.enumerated() {
            let code = ValueCode(fields.value(of: field), inFieldAt: position)
            guard open[position]?.code != code else { continue }
            closeRun(at: position)
            open[position] = OpenRun(code: code, first: UInt16(count))
        }
        count += 1
    }

    private mutating func closeRun(at position: Int) {
        guard let run = open[position] else { return }
        let closed = RecordRun(tag: run.code.tag, first: run.first, last: UInt16(count - 1))
        buckets[run.code.bucket].append(closed.bits.bigEndian)
    }
}
