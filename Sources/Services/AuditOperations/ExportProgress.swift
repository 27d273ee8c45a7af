import ServiceCore
import Synchronization

/// How far exporters have come in this node's audit log, by the reads that it has answered since it started.
package final class ExportProgress: Sendable {
    /// The reads of one identity in one placement. Times are monotonic nanoseconds.
    package struct Reader: Sendable {
        /// The record after which it last asked to go on.
        package var position: Int64
        package let firstReadAt: UInt64
        package var lastReadAt: UInt64
        package var longestPause: UInt64 = 0
        /// It has delivered every record that was written before this time.
        package var deliveredUntil: UInt64 = 0
        /// How many reads in a row have come soon after the one before, and reached the end of the log.
        var promptReads = 0
        /// When it was first given records from this position, and how often since.
        var offered: (since: UInt64, count: Int)?

        /// Whether it has ever been seen to follow the log. A single export reads to the end only once.
        package var isFollowing: Bool { promptReads >= ExportProgress.readsOfFollower }

        /// For how many nanoseconds it has been given the same records. Two reads may be two exports by hand.
        package var stall: UInt64 {
            guard let offered, offered.count > 2 else { return 0 }
            return lastReadAt - offered.since
        }
    }

    /// The most identities that are kept for a placement. One more replaces the one that was silent longest.
    private static let maximumReaders = 16
    /// A reader follows the log once it has read to its end so often in a row, without a longer pause.
    private static let readsOfFollower = 5
    private static let pauseOfFollower: UInt64 = 2_000_000_000

    /// The readers by placement, and then by principal.
    private let readers = Mutex<[String: [String: Reader]]>([:])

    package init() {}

    /// The readers of a placement. An empty name stands for the records of no placement.
    package func readers(of placement: String) -> [Reader] {
        readers.withLock { Array($0[placement, default: [:]].values) }
    }

    /// How many nanoseconds back the loss of the node would take records of the placement along, and whether a reader
    /// has followed the log. Nil if nobody has read them.
    package func lag(of placement: String, now: UInt64 = monotonicNow()) -> (nanoseconds: UInt64, isFollowed: Bool)? {
        let readers = readers(of: placement)
        guard let delivered = readers.map(\.deliveredUntil).max() else { return nil }
        return (now - min(now, delivered), readers.contains(where: \.isFollowing))
    }

    /// Notes an answered read, if it is that of an export.
    ///
    /// - Parameters:
    ///   - waited: how long the first record of the answer has waited, in nanoseconds.
    ///   - hasMore: whether the answer ends before the log does.
    package func note(
        _ query: AuditQuery, by principal: String, hasRecords: Bool, waited: UInt64 = 0, hasMore: Bool = false,
        now: UInt64 = monotonicNow()
    ) {
        guard query.isExport, !query.newestFirst else { return }
        readers.withLock { all in
            var known = all[query.placement] ?? [:]
            var reader = known[principal] ?? Reader(position: query.after, firstReadAt: now, lastReadAt: now)
            let time = max(now, reader.lastReadAt)
            let earlier = reader.position == query.after ? reader.offered : nil
            reader.offered = hasRecords ? (earlier?.since ?? time, (earlier?.count ?? 0) + 1) : nil
            reader.longestPause = max(reader.longestPause, time - reader.lastReadAt)
            if hasRecords || !hasMore {
                reader.deliveredUntil = max(reader.deliveredUntil, time - min(time, waited))
            }
            if !reader.isFollowing {
                let isPrompt = !hasMore && time - reader.lastReadAt <= Self.pauseOfFollower
                reader.promptReads = isPrompt ? reader.promptReads + 1 : 0
            }
            reader.lastReadAt = time
            reader.position = query.after
            known[principal] = reader
            if known.count > Self.maximumReaders,
                let oldest = known.min(by: { $0.value.lastReadAt < $1.value.lastReadAt })
            {
                known[oldest.key] = nil
            }
            all[query.placement] = known
        }
    }
}
