import DataKeyCaching
import KeyModel
import Raft

/// A caller's cache. Its entries are the production code's, and its calls are a model.
final class SimulatedCache {
    /// What a node has answered.
    final class DataKey {
        let version: KeyVersionNumber
        let bounds: CachePolicy
        /// The true time before the request.
        let askedAt: UInt64
        var messages: UInt64 = 0
        /// The number of the history that has granted it; nil if that was abandoned or not open.
        var history: Int?

        init(version: KeyVersionNumber, bounds: CachePolicy, askedAt: UInt64) {
            self.version = version
            self.bounds = bounds
            self.askedAt = askedAt
        }
    }

    /// The secret of an entry is its place in `issued`.
    var entries = CacheEntries<KeyID, Int>(capacity: 3)
    var issued: [DataKey] = []
    /// The keys for which a call is under way.
    var asking: Set<KeyID> = []
    /// No node hears the cache until this time.
    var cutUntil: UInt64 = 0
}

/// The caches of a run, and what the checks have to remember about their keys.
final class CacheHistory {
    let caches = (0..<3).map { _ in SimulatedCache() }
    /// The number of the history of which `granted` and `seen` tell; nil while a disaster has the rows in doubt.
    var followed: Int?
    /// By key: the longest age that any node has granted, and how far that node's rows were.
    var granted: [KeyID: (age: Int64, index: LogIndex)] = [:]
    /// By key: its newest generation, and the true time at which that was first seen.
    var seen: [KeyID: (generation: UInt64, at: UInt64)] = [:]

    /// A disaster loses writes, and with them the ages that those had allowed.
    func follow(_ known: GroupHistory) {
        let number = known.mayLoseItsRows ? nil : known.number
        guard number != followed else { return }
        followed = number
        granted = [:]
        seen = [:]
    }
}
