import Retrying

/// Remembers the steps that have failed, so that they neither run at once again nor keep other steps waiting.
package struct FailedSteps: Sendable {
    private struct Failure {
        var backoff: Backoff
        var retryAt: ContinuousClock.Instant
    }

    private static let firstPause = Duration.milliseconds(500)
    /// A step that nobody has retried for this long is no longer needed.
    private static let retention = Duration.seconds(300)

    private var failures: [String: Failure] = [:]

    package init() {}

    /// Each further failure doubles the pause, up to `longest`.
    package mutating func noteFailure(
        of step: String, at now: ContinuousClock.Instant, longest: Duration = .seconds(30)
    ) {
        var backoff = failures[step]?.backoff ?? Backoff(first: Self.firstPause, longest: longest)
        backoff.longest = longest
        let pause = backoff.next()
        failures = failures.filter { now - $0.value.retryAt < Self.retention }
        failures[step] = Failure(backoff: backoff, retryAt: now + pause)
    }

    /// The next failure has the shortest pause again.
    package mutating func noteSuccess(of step: String) { failures[step] = nil }

    /// The steps whose pause has not ended, the longest wait first.
    package func waiting(at now: ContinuousClock.Instant) -> [String] {
        failures.filter { $0.value.retryAt > now }.sorted { $0.value.retryAt > $1.value.retryAt }.map(\.key)
    }

    /// Puts the items whose step has failed last, in the order in which their pauses have ended. Each of them may
    /// use up the time of a whole round.
    func ordered<Item>(_ items: [Item], by step: (Item) -> String) -> [Item] {
        let retries = items.compactMap { item in failures[step(item)].map { (item: item, due: $0.retryAt) } }
        return items.filter { failures[step($0)] == nil } + retries.sorted { $0.due < $1.due }.map(\.item)
    }
}
