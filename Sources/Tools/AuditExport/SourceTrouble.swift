/// A failure to read or deliver one log, and how long a follower waits before it tries again.
package struct SourceTrouble: Sendable {
    private static let shortestPause = Duration.seconds(1)
    private static let longestPause = Duration.seconds(30)

    private let problem: String
    package let pause: Duration
    /// False if the user has been told of it already.
    package let isNews: Bool

    /// The pause doubles up to 30 seconds, because each attempt may leave a record. A node that is away records
    /// nothing, and is asked as often as ever, because it serves calls from the moment of its return.
    package init(_ problem: String, isNodeAway: Bool, after earlier: SourceTrouble?) {
        let isStillAway = isNodeAway && earlier?.pause == AuditFollower.pollInterval
        let doubled = min(Self.longestPause, max(Self.shortestPause, (earlier?.pause ?? .zero) * 2))
        self.problem = problem
        pause = isNodeAway ? AuditFollower.pollInterval : doubled
        isNews = earlier?.problem != problem && !isStillAway
    }
}
