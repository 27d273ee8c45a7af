import Retrying

/// Decides how the delivery of one batch goes on after a collector has refused it.
package struct BatchAttempts {
    /// What to do next.
    package enum Step: Equatable, Sendable {
        case giveUp
        /// The collector refuses a single record for its size. No record is ever skipped.
        case recordTooLarge
        /// Send a smaller batch at once, and keep to `limit` for the rest of the run.
        case shrink
        case retry(after: Duration)
    }

    private static let attempts = 5

    /// The most bytes of the next request, if it has more than one record.
    package private(set) var limit: Int
    private var failures = 0

    package init(limit: Int) { self.limit = limit }

    /// The next request: at least one line, and as many more as the limit allows.
    package func batch(of lines: some Sequence<String>) -> (body: [UInt8], count: Int) {
        var body: [UInt8] = []
        var count = 0
        for line in lines {
            guard count == 0 || body.count + line.utf8.count + 1 <= limit else { break }
            body += line.utf8
            body.append(UInt8(ascii: "\n"))
            count += 1
        }
        return (body, count)
    }

    /// The step after the refusal of a request with so many bytes and records.
    ///
    /// - Parameter firstPause: the pause after a first failure, which doubles with each further one.
    package mutating func step(
        after remedy: CollectorRefusal.Remedy, bytes: Int, records: Int, firstPause: Duration
    ) -> Step {
        var pause = Backoff(first: firstPause, longest: firstPause * 8).pause(afterFailures: failures + 1)
        switch remedy {
        case .none: return .giveUp
        case .smallerBatch:
            guard records > 1 else { return .recordTooLarge }
            limit = bytes / 2
            return .shrink
        case .retrySmaller: limit = bytes / 4
        case .retry(let asked): pause = max(pause, asked ?? .zero)
        }
        failures += 1
        return failures < Self.attempts ? .retry(after: pause) : .giveUp
    }
}
