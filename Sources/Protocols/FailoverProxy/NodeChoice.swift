package import HTTPFormats

/// Chooses the nodes for the attempts of one request.
package struct NodeChoice: Sendable {
    /// A node whose state is older may be cut off from its quorum, so it comes after the others.
    private static let recentMilliseconds: UInt64 = 2000
    /// A kept connection can break although its node is well, so each node gets a second attempt.
    private static let maximumAttemptsPerNode = 2

    private var attempts: [Int: Int] = [:]

    package init() {}

    /// The index of the node to try now; nil if none is left. `health` has nil for a node that does not serve.
    package mutating func next(among health: [HolderHealth?]) -> Int? {
        let ranks = health.enumerated().compactMap { index, health -> (attempts: Int, lag: Int, index: Int)? in
            let made = attempts[index, default: 0]
            guard let health, made < Self.maximumAttemptsPerNode else { return nil }
            return (made, health.ageMilliseconds <= Self.recentMilliseconds ? 0 : 1, index)
        }
        guard let best = ranks.min(by: <) else { return nil }
        attempts[best.index] = best.attempts + 1
        return best.index
    }
}
