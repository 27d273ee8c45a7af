import Glibc
import SQLite
import Synchronization

/// Tells a search which records of a log it need not read.
///
/// Each audit file has an index file beside it, which is derived from the records some time after their commit. So no
/// call waits for the index, the audit files keep their format, and an index file may be lost at any time. A search
/// reads all records that no sound index covers.
///
/// Every call blocks on the disk. Only one may run at a time, and no file may be pruned meanwhile.
package final class AuditIndex: Sendable {
    /// The sizes and times of an index. Tests have others than a node.
    package struct Limits: Sendable {
        /// The records that are indexed together, at most 65,536. So many at the end of the log may have no index.
        package var segmentLength: Int64 = 16_384
        /// Fewer records are read faster than an index is opened.
        package var fewestRecords: Int64 = 1024
        /// With fewer free bytes the index does not grow, so that it is never the reason why the log refuses records.
        package var reserve: UInt64 = 512 << 20
        /// How long a file is left alone after a failure, so that it does not keep the others from their turns.
        package var retryInterval = Duration.seconds(600)

        package init() {}
    }

    /// What this process has learned about one file. It only decides when the file is looked at again.
    private struct Progress {
        var indexedThrough: Int64
        var hasIndexFile = false
        var retryAt: ContinuousClock.Instant?
    }

    private struct State {
        /// By the number of the file's first record.
        var files: [Int64: Progress] = [:]
        var backlog: Int64?
    }

    let directory: AuditDirectory
    let limits: Limits
    private let state = Mutex(State())

    package init(directory: String, limits: Limits = Limits()) {
        self.directory = AuditDirectory(path: directory)
        self.limits = limits
    }

    /// How many records waited for the index when `extend` last began. Nil before the first time.
    package var backlog: Int64? { state.withLock { $0.backlog } }

    /// Indexes one segment of the newest file that has one waiting. Returns false if there was nothing to do, or no
    /// space for it. `last` is the number of the last durable record.
    package func extend(through last: Int64) throws(AuditError) -> Bool {
        let waiting = try survey(through: last)
        let now = ContinuousClock.now
        guard let next = waiting.last(where: { ($0.retryAt ?? now) <= now }),
            AuditDirectory.freeBytes(at: directory.path) ?? .max >= limits.reserve
        else { return false }
        let span = next.span
        do throws(AuditError) {
            let progress = try AuditReader.read(span.path) { try addSegment(to: span, from: $0) }
            state.withLock { $0.files[span.first] = progress }
            return true
        } catch {
            let failed = Progress(indexedThrough: next.indexedThrough, retryAt: now + limits.retryInterval)
            state.withLock { $0.files[span.first] = failed }
            throw error
        }
    }

    /// A file that has enough records without an index.
    private struct Waiting {
        let span: AuditDirectory.Span
        let indexedThrough: Int64
        let retryAt: ContinuousClock.Instant?
    }

    /// Returns the files that wait, the oldest first. Also removes the indexes of files that are gone: an operator may
    /// have moved one, or an earlier release may have pruned it.
    private func survey(through last: Int64) throws(AuditError) -> [Waiting] {
        let spans = try directory.spans(through: last)
        let indexed = Set(try directory.indexFiles().map(\.first))
        let present = Set(spans.map(\.first))
        for first in indexed.subtracting(present) { directory.removeIndex(first: first) }
        let known = state.withLock { $0.files }.filter { first, progress in
            present.contains(first) && (!progress.hasIndexFile || indexed.contains(first))
        }
        var waiting: [Waiting] = []
        var backlog: Int64 = 0
        for span in spans {
            let indexedThrough = known[span.first]?.indexedThrough ?? span.first - 1
            guard span.last - indexedThrough >= shortestSegment(of: span) else { continue }
            waiting.append(Waiting(span: span, indexedThrough: indexedThrough, retryAt: known[span.first]?.retryAt))
            backlog += span.last - indexedThrough
        }
        let surveyed = State(files: known, backlog: backlog)
        state.withLock { $0 = surveyed }
        return waiting
    }

    private func shortestSegment(of span: AuditDirectory.Span) -> Int64 {
        span.isOpen ? limits.segmentLength : limits.fewestRecords
    }

    private func addSegment(to span: AuditDirectory.Span, from log: SQLiteConnection) throws -> Progress {
        // The reader is closed after this line, so that it does not lock the writer out.
        let indexedThrough = open(span, of: log)?.segments.last?.last ?? span.first - 1
        let stored = try Self.lastRecord(in: log)
        let count = min(min(span.last, stored) - indexedThrough, limits.segmentLength)
        guard count >= shortestSegment(of: span) else {
            // A file ends early if the next one was moved away. Those records will never be here.
            let reached = stored < span.last ? span.last : indexedThrough
            return Progress(indexedThrough: reached, hasIndexFile: indexedThrough >= span.first)
        }
        let (segment, buckets) = try SegmentBuilder.build(
            from: indexedThrough + 1, through: indexedThrough + count, of: log, at: span.path)
        let path = directory.indexPath(first: span.first)
        try directory.prepare(path)
        do {
            try IndexFile.append(segment, buckets: buckets, to: path)
        } catch {
            // The file may be damaged where no reader looks, and would then fail each time.
            discard(span)
            throw error
        }
        return Progress(indexedThrough: segment.last, hasIndexFile: true)
    }

    /// Nil where the file has no index. One that cannot be used is removed, and `extend` builds it anew.
    func open(_ span: AuditDirectory.Span, of log: SQLiteConnection) -> IndexFile? {
        let path = directory.indexPath(first: span.first)
        guard access(path, F_OK) == 0 else { return nil }
        guard let index = try? IndexFile(path: path, of: log, first: span.first) else {
            discard(span)
            return nil
        }
        return index
    }

    func discard(_ span: AuditDirectory.Span) {
        directory.removeIndex(first: span.first)
        state.withLock { $0.files[span.first] = nil }
    }

    /// Zero for a file without records, or one that never got its tables.
    static func lastRecord(in log: SQLiteConnection) throws -> Int64 {
        guard try AuditFile.readHeader(log) != nil else { return 0 }
        return max(0, try log.firstRow("SELECT max(seq) FROM record")?.integer(at: 0) ?? 0)
    }
}
