/// When a key service is next asked. Its calls are billed and logged, so it is asked less often than other seals.
package struct SealPace: Sendable {
    static let proofInterval = Duration.seconds(300)
    private static let rewrapInterval = Duration.seconds(3600)
    private static let shortestPause = Duration.seconds(2)
    private static let longestPause = Duration.seconds(30)
    /// A wrong header must not keep a node sealed for long, and a call at this pace burdens no service.
    private static let longestAskedPause = proofInterval

    package private(set) var proofDue: ContinuousClock.Instant
    package private(set) var rewrapDue: ContinuousClock.Instant
    /// The pause after the last proof if that has failed.
    private var pause: Duration?
    private var lastProblem: SealError.Code?

    /// Both are due at once.
    package init(at now: ContinuousClock.Instant) {
        proofDue = now
        rewrapDue = now
    }

    /// `problem` is nil for a proof that has passed.
    package mutating func noteProof(problem: SealError.Code?, at now: ContinuousClock.Instant) {
        // A rewrap mends a slot whose version was destroyed, and a service that is back may have rotated meanwhile.
        if problem != lastProblem, problem != .unavailable { rewrapDue = min(rewrapDue, now) }
        lastProblem = problem
        pause = problem == nil ? nil : pause.map { min($0 * 2, Self.longestPause) } ?? Self.shortestPause
        proofDue = now + (pause ?? Self.proofInterval)
    }

    /// Keeps both from a service that has asked for a pause.
    package mutating func postpone(by asked: Duration?, at now: ContinuousClock.Instant) {
        guard let asked else { return }
        let end = now + min(asked, Self.longestAskedPause)
        proofDue = max(proofDue, end)
        rewrapDue = max(rewrapDue, end)
    }

    /// A rewrap that has failed is tried again as often as a seal is proved.
    package mutating func noteRewrap(hasSucceeded: Bool, at now: ContinuousClock.Instant) {
        rewrapDue = now + (hasSucceeded ? Self.rewrapInterval : Self.proofInterval)
    }
}
