import AuditFormats
import KeyModel
package import ServiceCore
import Synchronization
package import Telemetry

/// Counts the requests whose credentials were refused, and writes one audit record a minute for each source.
package final class FailedAuthentications: Sendable {
    private static let interval = Duration.seconds(60)

    private let core: NodeCore
    private let counter: Counter?
    private let tally = Mutex(FailureTally())
    private let signals = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    /// `counter` is nil for a port that counts its refusals itself.
    package init(core: NodeCore, counter: Counter?) {
        self.core = core
        self.counter = counter
    }

    /// `cause` goes into the record, and must contain no text that the caller has chosen.
    package func note(from host: String, api: String, cause: String) {
        counter?.add()
        tally.withLock { $0.note(from: host, api: api, cause: cause) }
        signals.continuation.yield()
    }

    /// Works until cancelled, and then writes what is left. The first failure after a quiet minute is written at once.
    package func run() async {
        for await _ in signals.stream {
            await writeRecords()
            try? await Task.sleep(for: Self.interval)
        }
        await writeRecords()
    }

    private func writeRecords() async {
        let records = tally.withLock { $0.take() }.map(record(of:))
        guard !records.isEmpty else { return }
        do throws(KMSError) {
            try await core.recorder.write(records)
        } catch {
            core.failures.report(error, during: AuditVocabulary.failedAuthentication)
        }
    }

    private func record(of entry: FailureTally.Entry) -> AuditRecord {
        var record = AuditRecord(
            time: core.wallClock() * 1_000_000, action: AuditVocabulary.failedAuthentication, decision: .deny,
            outcome: AuditOutcome(.unauthenticated), node: core.node, region: core.region.name)
        record.source = entry.source
        record.door = entry.api
        record.effect = .node(
            .authenticationsRefused(
                count: entry.count, fromFurtherSources: entry.source.isEmpty, lastCause: entry.cause))
        return record
    }
}
