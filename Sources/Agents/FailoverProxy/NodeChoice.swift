package import HTTPFormats
package import Transport

/// Chooses the nodes for the attempts of one request.
package struct NodeChoice: Sendable {
    /// What the proxy knows of a node when it spreads a request.
    package struct Node: Sendable {
        /// Nil for a node that does not serve.
        let health: HolderHealth?
        let callsInFlight: Int
        /// Whether a quorum has confirmed the node's state since the last `RequestKind.change`.
        let hasLatestChange: Bool

        package init(health: HolderHealth?, callsInFlight: Int, hasLatestChange: Bool) {
            self.health = health
            self.callsInFlight = callsInFlight
            self.hasLatestChange = hasLatestChange
        }
    }

    /// A node whose state is older may be cut off from its quorum, so it comes after the others.
    private static let recentMilliseconds: UInt64 = 2000
    /// A kept connection can break although its node is well, so each node gets a second attempt.
    private static let maximumAttemptsPerNode = 2

    private var attempts: [Int: Int] = [:]
    /// The indices of nodes that come before all others, in their order.
    private var preferred: [Int] = []

    /// For a request that tries the nodes in their order.
    package init() {}

    /// For the use of a key. `draw` is as in `Balance.order`.
    package init(_ balance: Balance, over nodes: [Node], draw: (Int) -> Int = { Int.random(in: 0..<$0) }) {
        // Changes go to this node, so it has them without a confirmation.
        let writer = nodes.firstIndex { Self.isRecent($0.health) }
        let servers = nodes.enumerated().map { index, node -> Balance.Server in
            let isReady = Self.isRecent(node.health) && (node.hasLatestChange || index == writer)
            return Balance.Server(region: node.health?.region, isReady: isReady, callsInFlight: node.callsInFlight)
        }
        preferred = balance.order(of: servers, draw: draw)
    }

    /// The index of the node to try now; nil if none is left. `health` has nil for a node that does not serve.
    package mutating func next(among health: [HolderHealth?]) -> Int? {
        let ranks = health.indices.compactMap { index -> (attempts: Int, lag: Int, place: Int, index: Int)? in
            let made = attempts[index, default: 0]
            guard health[index] != nil, made < Self.maximumAttemptsPerNode else { return nil }
            let place = preferred.firstIndex(of: index) ?? preferred.count
            return (made, Self.isRecent(health[index]) ? 0 : 1, place, index)
        }
        guard let best = ranks.min(by: <) else { return nil }
        attempts[best.index] = best.attempts + 1
        return best.index
    }

    private static func isRecent(_ health: HolderHealth?) -> Bool {
        health.map { $0.ageMilliseconds <= recentMilliseconds } ?? false
    }
}
