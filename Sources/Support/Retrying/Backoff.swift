/// The pauses between attempts. Each failure in a row doubles the pause, up to a limit.
package struct Backoff: Sendable {
    /// How much of a pause may be left out at random, so that many callers do not return at the same moment.
    package enum Jitter: Sendable {
        case none, half, full
    }

    private let first: Duration
    /// The limit of the pauses that follow.
    package var longest: Duration
    private let jitter: Jitter
    private var step = Duration.zero

    package init(first: Duration, longest: Duration, jitter: Jitter = .none) {
        self.first = first
        self.longest = longest
        self.jitter = jitter
    }

    /// The pause after the failures so far, which is zero before the first.
    package var pause: Duration {
        switch jitter {
        case .none: step
        case .half: step * Double.random(in: 0.5...1)
        case .full: step * Double.random(in: 0...1)
        }
    }

    /// Makes the pause longer.
    package mutating func noteFailure() { step = min(step == .zero ? first : step * 2, longest) }

    /// Notes a failure, and returns the pause after it.
    package mutating func next() -> Duration {
        noteFailure()
        return pause
    }

    /// Forgets the failures, as after a success.
    package mutating func reset() { step = .zero }

    /// The pause after so many further failures, for a caller that counts them itself.
    package func pause(afterFailures count: Int) -> Duration {
        var backoff = self
        // No limit is further away than 64 doublings.
        for _ in 0..<min(max(count, 0), 64) { backoff.noteFailure() }
        return backoff.pause
    }
}
