import ArgumentParser

/// How many cores the nodes have, and how many threads they are told to use.
struct NodeSetup: Sendable, Encodable, CustomStringConvertible, ExpressibleByArgument {
    let cores: Int
    /// Nil: as the node finds them.
    let shardThreads: Int?
    let eventLoops: Int?

    /// Reads `CORES` or `CORES:SHARD-THREADS:EVENT-LOOPS`.
    init?(argument: String) {
        let parts = argument.split(separator: ":", omittingEmptySubsequences: false).map { Int($0) ?? 0 }
        guard parts.count == 1 || parts.count == 3, parts.allSatisfy((1...1024).contains) else { return nil }
        cores = parts[0]
        (shardThreads, eventLoops) = parts.count == 3 ? (parts[1], parts[2]) : (nil, nil)
    }

    var description: String { [cores, shardThreads, eventLoops].compactMap { $0?.description }.joined(separator: ":") }
    var defaultValueDescription: String { description }
}
