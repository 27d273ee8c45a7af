import Administration
package import ClientAPI
package import NIOCore
import ProgramSupport

/// Makes the keys of a file, a few batches at a time. A key that exists as it is asked for is left alone, so that a run
/// can be repeated.
package struct BulkCreation: Sendable {
    /// What came of a run.
    package struct Summary: Encodable {
        /// A key that was not created.
        package struct Failure: Encodable {
            let line: Int
            let name: String
            let code: String
            let message: String
        }

        package var created = 0
        package var existing = 0
        /// Keys that were not sent, because a whole batch of their placement had failed.
        package var skipped = 0
        package var failures: [Failure] = []

        package var text: String {
            let counts =
                "\(created) created, \(existing) existing, \(failures.count) failed"
                + (skipped > 0 ? ", \(skipped) skipped" : "")
            return (failures.map { "line \($0.line): \($0.name): \($0.code): \($0.message)" } + [counts])
                .joined(separator: "\n")
        }

        fileprivate mutating func add(_ entry: KeyNameFile.Entry, _ error: ClientError) {
            failures.append(
                Failure(line: entry.line, name: entry.name, code: error.code.rawValue, message: error.message))
        }
    }

    private struct Batch: Sendable {
        let placement: Int
        let entries: ArraySlice<KeyNameFile.Entry>
    }

    private typealias Answer = Result<[Claviger_V1_CreateKeysResponse.Result], ClientError>

    private static let batchesAtOnce = 4

    private let client: FailoverClient
    /// Every key's request, but for the name.
    private let template: Claviger_V1_CreateKeyRequest
    /// For each batch.
    private let timeout: TimeAmount

    package init(client: FailoverClient, template: Claviger_V1_CreateKeyRequest, timeout: TimeAmount) {
        self.client = client
        self.template = template
        self.timeout = timeout
    }

    /// Sends the batches. After one has failed as a whole, the rest of its placement is skipped.
    package func run(_ file: KeyNameFile) async -> Summary {
        let size = template.batchSize
        let total = file.count
        let batches = file.placements.enumerated().flatMap { placement, entries in
            stride(from: 0, to: entries.count, by: size).map {
                Batch(placement: placement, entries: entries[$0...].prefix(size))
            }
        }
        return await withTaskGroup(of: (Batch, Answer).self) { group in
            var summary = Summary()
            var waiting = batches[...]
            var running = 0
            var abandoned: Set<Int> = []
            var shown = ContinuousClock.now
            while true {
                while running < Self.batchesAtOnce, let batch = waiting.popFirst() {
                    if abandoned.contains(batch.placement) {
                        summary.skipped += batch.entries.count
                    } else {
                        group.addTask {
                            let answer = await send(batch)
                            return (batch, answer)
                        }
                        running += 1
                    }
                }
                guard let (batch, answer) = await group.next() else { break }
                running -= 1
                if case .failure = answer { abandoned.insert(batch.placement) }
                Self.count(answer, to: batch, in: &summary)
                guard .now - shown > .seconds(1) else { continue }
                shown = .now
                Console.progress(
                    "\(summary.created + summary.existing + summary.failures.count) of \(total.counted("key"))")
            }
            summary.failures.sort { $0.line < $1.line }
            return summary
        }
    }

    private func send(_ batch: Batch) async -> Answer {
        let items = batch.entries.map { entry in
            var item = template
            item.name = entry.name
            return item
        }
        do throws(ClientError) {
            return .success(try await client.createKeys(items, addsIdempotencyKeys: false, timeout: timeout))
        } catch {
            guard error.code == .unsupported else { return .failure(error) }
            return .failure(
                ClientError(.unsupported, "the node runs an older release, which cannot create keys in batches"))
        }
    }

    private static func count(_ answer: Answer, to batch: Batch, in summary: inout Summary) {
        switch answer {
        case .failure(let error):
            for entry in batch.entries { summary.add(entry, error) }
        case .success(let results):
            for (entry, result) in zip(batch.entries, results) {
                if !result.hasStatus {
                    summary.created += 1
                } else if result.status.reason == ClientError.Code.alreadyExists.rawValue, !result.differs {
                    summary.existing += 1
                } else {
                    summary.add(entry, ClientError(result.status))
                }
            }
        }
    }
}
