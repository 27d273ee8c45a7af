import Audit
import KeyModel
import Synchronization

/// A plugin describes its key every two seconds. One record stands for many such calls, so that they do not fill the
/// disk.
extension KeyService {
    /// Time between two records of the same call, in nanoseconds.
    static let repeatWindow: UInt64 = 120_000_000_000

    /// Whether a call may be summed up with others: it only describes a key, and its caller gave it no request id by
    /// which to search for its record.
    func isSummedUp(_ action: Action, in context: RequestContext) -> Bool {
        action == .describeKey && context.requestID.first == RequestContext.ownMark
    }

    /// Makes the record durable, unless it is one of a series that a later record stands for.
    func writeSummedUp(_ record: AuditRecord) async throws(AuditError) {
        // While the log takes nothing this call is refused like all others. No sum can stand for an effect, such as the
        // digest of a signed receipt.
        guard !audit.statistics.isFailing, record.effect.isEmpty else {
            _ = try await audit.append([record])
            return
        }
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
