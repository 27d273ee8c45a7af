/// What a node has allowed a cache to do with one data key. Times are nanoseconds of the cache's own clock.
package struct CacheGrant: Hashable, Sendable {
    /// No node allows more, so a longer age in an answer is cut to it.
    private static let longestAge: Int64 = 86_400_000

    /// From before the request was sent, so that a slow answer does not extend the age.
    package let askedAt: UInt64
    package let maxAge: UInt64
    /// Zero is no bound.
    package let maxMessages: UInt64

    /// Nil where the answer allows no caching.
    package init?(askedAt: UInt64, maxAgeMilliseconds: Int64, maxMessages: UInt64) {
        guard maxAgeMilliseconds > 0 else { return nil }
        self.askedAt = askedAt
        maxAge = UInt64(min(maxAgeMilliseconds, Self.longestAge)) * 1_000_000
        self.maxMessages = maxMessages
    }

    package var expiresAt: UInt64 { askedAt + maxAge }
}
