package import KeyModel
import ServiceCore
import Synchronization

/// The exporters from which policies hide records, by the reads that this node has seen since it started.
///
/// `ExportProgress` leaves them out, because a part does not show that a placement's records are kept elsewhere.
package final class PartialExports: Sendable {
    /// The reads of one identity in one placement. Times are monotonic nanoseconds.
    package struct Reader: Sendable {
        package let principal: String
        /// What became of its last read.
        package let outcome: PartialAnswer.Outcome
        package let lastReadAt: UInt64
        package let longestPause: UInt64
    }

    /// The most identities that are kept for a placement.
    private static let maximumReaders = 64

    /// The readers by placement, and then by principal.
    private let readers = Mutex<[String: [String: Reader]]>([:])

    package init() {}

    /// The readers of a placement, by name.
    package func readers(of placement: String) -> [Reader] {
        let found = readers.withLock { Array($0[placement, default: [:]].values) }
        return found.sorted { $0.principal < $1.principal }
    }

    /// Notes a read of an export that was partial, or was refused for that.
    package func note(
        _ outcome: PartialAnswer.Outcome, of placement: String, by principal: String, now: UInt64 = monotonicNow()
    ) {
        readers.withLock { all in
            var known = all[placement] ?? [:]
            let before = known[principal]?.lastReadAt ?? now
            let time = max(now, before)
            let longestPause = max(known[principal]?.longestPause ?? 0, time - before)
            known[principal] = Reader(
                principal: principal, outcome: outcome, lastReadAt: time, longestPause: longestPause)
            if known.count > Self.maximumReaders, let least = known.values.min(by: Self.mattersLess) {
                known[least.principal] = nil
            }
            all[placement] = known
        }
    }

    /// Forgets an exporter from which nothing is hidden any more.
    package func forget(_ principal: String, in placement: String) {
        readers.withLock { all in all[placement]?[principal] = nil }
    }

    /// Exporters that know what they get must not push out one that loses records unawares.
    private static func mattersLess(_ one: Reader, _ other: Reader) -> Bool {
        let isNoticed = one.outcome == .noticed
        return isNoticed == (other.outcome == .noticed) ? one.lastReadAt < other.lastReadAt : isNoticed
    }
}
