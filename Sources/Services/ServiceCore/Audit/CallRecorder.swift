package import Audit
package import KeyModel
import Synchronization

/// Writes the records of calls to the audit log. While the log fails, every write throws `auditUnavailable`.
///
/// A plugin describes its key every two seconds. One record stands for many such calls, so that they do not fill the
/// disk.
package final class CallRecorder: Sendable {
    /// The time between two records of the same call, in nanoseconds.
    private static let repeatWindow: UInt64 = 120_000_000_000

    private let audit: AuditLog
    private let failures: FailureLog
    private let repeats = Mutex(RepeatedCalls(window: CallRecorder.repeatWindow))

    init(audit: AuditLog, failures: FailureLog) {
        self.audit = audit
        self.failures = failures
    }

    /// What a commit takes whatever its size, in nanoseconds.
    package var syncTime: Int64 { audit.syncNanoseconds }

    /// Throws while no record can be written, so that work which would leave one does not begin.
    package func requireWorking() throws(KMSError) {
        if audit.statistics.isFailing { throw KMSError(.auditUnavailable, "the audit log cannot be written") }
    }

    /// Returns when the records are durable, or a later record will stand for them.
    package func write(_ records: [AuditRecord]) async throws(KMSError) {
        do throws(AuditError) {
            if records.count == 1, maySumUp(records[0]) {
                try await writeSummedUp(records[0])
            } else {
                _ = try await audit.append(records)
            }
        } catch {
            throw Self.unavailable(error)
        }
    }

    /// Makes records durable without a task. The completion comes once, from any thread, with an error if none of
    /// their calls may be answered.
    package func write(_ records: [AuditRecord], completion: @escaping @Sendable (KMSError?) -> Void) {
        let action = records.first?.action ?? ""
        let requestID = records.first?.requestID ?? ""
        let traceParent = records.first?.traceParent
        audit.append(batch: records) { [failures] result in
            switch result {
            case .success: completion(nil)
            case .failure(let cause):
                let error = Self.unavailable(cause)
                failures.report(error, during: action, requestID: requestID, traceParent: traceParent)
                completion(error)
            }
        }
    }

    private static func unavailable(_ error: AuditError) -> KMSError {
        KMSError(
            .auditUnavailable, "the audit log cannot be written, and the node answers no call without a record",
            cause: error)
    }

    // MARK: Repeated calls

    private func maySumUp(_ record: AuditRecord) -> Bool {
        // A caller who gives a request id or a trace may search for its record.
        let isAnonymousRead =
            record.action == Action.describeKey.rawValue && record.requestID.first == RequestContext.ownMark
            && record.traceParent == nil
        // No sum can stand for an effect, such as the digest of a signed receipt. While the log fails, this call must
        // be refused like all others.
        return isAnonymousRead && record.effectText.isEmpty && !audit.statistics.isFailing
    }

    private func writeSummedUp(_ record: AuditRecord) async throws(AuditError) {
        let now = monotonicNow()
        guard let entry = repeats.withLock({ $0.take(record, now: now) }) else { return }
        do throws(AuditError) {
            _ = try await audit.append([entry.record])
        } catch {
            repeats.withLock { $0.putBack(entry) }
            throw error
        }
    }

    /// Writes down what was counted in series that have ended, and when it is cancelled everything that was counted.
    package func recordRepeats() async {
        var isLast = false
        while !isLast {
            try? await Task.sleep(for: .nanoseconds(Self.repeatWindow / 4))
            isLast = Task.isCancelled
            await recordRepeats(all: isLast)
        }
    }

    private func recordRepeats(all: Bool) async {
        let now = monotonicNow()
        let entries = repeats.withLock { $0.end(all: all, now: now) }
        guard !entries.isEmpty else { return }
        do {
            _ = try await audit.append(entries.map(\.record))
        } catch {
            repeats.withLock { repeats in
                for entry in entries { repeats.putBack(entry, isAnswered: true) }
            }
        }
    }
}
