import Audit
import KeyModel
import ServiceCore

/// The index that searches use, which is built beside the calls.
extension AuditService {
    /// The time between two looks at a log whose index has caught up.
    private static let indexInterval = Duration.seconds(5)

    /// How many records wait for the index. Nil until the node has looked.
    package var indexBacklog: Int64? { index.backlog }

    /// Indexes new records, and those of files without an index, until cancelled.
    package func keepIndexed() async {
        var pause = Duration.zero
        var idleAt: Int64?
        while (try? await Task.sleep(for: pause)) != nil {
            pause = Self.indexInterval
            let last = core.audit.statistics.sequence
            // A disk that is slow or full is needed for the records themselves.
            guard last != idleAt, !core.audit.isDegraded else { continue }
            let began = ContinuousClock.now
            do throws(KMSError) {
                // Resting for as long as a segment took leaves the calls at least half of that core.
                if try await extendIndex(through: last) { pause = ContinuousClock.now - began } else { idleAt = last }
            } catch {
                core.failures.report(error, during: "audit indexing")
            }
        }
    }

    private func extendIndex(through last: Int64) async throws(KMSError) -> Bool {
        try await archive.perform { [index] _ in
            do {
                return try index.extend(through: last)
            } catch {
                throw KMSError(
                    .internalError, "an audit file cannot be indexed, so its searches are slow", cause: error)
            }
        }
    }
}
