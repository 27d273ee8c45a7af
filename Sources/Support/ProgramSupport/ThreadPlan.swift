package import ArgumentParser

/// A number of threads as an option gives it: `auto`, or from 1 to 64.
package enum ThreadCount: Hashable, Sendable {
    case auto
    case fixed(Int)

    private static let range = 1...64

    /// Throws for anything else than `auto` and the numbers allowed.
    package init(parsing text: String) throws(ValidationError) {
        if text == "auto" {
            self = .auto
        } else if let count = Int(text), Self.range.contains(count) {
            self = .fixed(count)
        } else {
            throw ValidationError("the value must be auto or a number from 1 to \(Self.range.upperBound)")
        }
    }

    fileprivate func value(auto: Int) -> Int { if case .fixed(let count) = self { count } else { auto } }
}

/// How many threads of each kind a node runs.
package struct ThreadPlan: Hashable, Sendable {
    /// The cores that the process may use.
    package let cores: Int
    /// Threads that run Raft groups.
    package let shardThreads: Int
    /// Threads that serve callers.
    package let eventLoops: Int
    /// Threads that serve the HTTP port, where a node has one.
    package let httpLoops: Int

    /// On two cores a second loop for gRPC would only take turns with the shard and the audit thread. A call of the
    /// HTTP port spends most of its time on its loop, so that port uses both cores.
    package init(cores: Int, shardThreads: ThreadCount = .auto, eventLoops: ThreadCount = .auto) {
        self.cores = cores
        self.shardThreads = shardThreads.value(auto: min(max(cores / 4, 1), 8))
        self.eventLoops = eventLoops.value(auto: cores <= 2 ? 1 : min(cores, 16))
        httpLoops = eventLoops.value(auto: min(cores, 16))
    }
}
