/// What one writer saw of its key, in order: each change expects the generation that it saw last, so that a change
/// whose answer was lost cannot come in late between others.
package struct DrillWrites: Sendable, Equatable {
    /// Generations that changes were acknowledged with.
    package private(set) var acknowledged: [UInt64] = []
    /// Acknowledged changes that a later answer shows to be gone.
    package private(set) var lost = 0
    /// Whether the last answer was a read that a quorum confirmed.
    package private(set) var isVerified = false
    /// Acknowledged changes that no later answer has shown to be gone, oldest first.
    private var standing: [UInt64] = []

    package init() {}

    /// A change was acknowledged.
    package mutating func acknowledge(generation: UInt64) {
        // Generations only grow: one that does not shows that later changes are gone.
        drop(from: generation)
        acknowledged.append(generation)
        standing.append(generation)
        isVerified = false
    }

    /// A read that a quorum confirmed found this generation; nil: no key.
    package mutating func read(generation: UInt64?) {
        drop(from: (generation ?? 0) + 1)
        isVerified = true
    }

    private mutating func drop(from generation: UInt64) {
        while let last = standing.last, last >= generation {
            standing.removeLast()
            lost += 1
        }
    }
}

/// What the remaining nodes have of the writes that were acknowledged before a loss.
package struct RecoveryPoint: Sendable, Equatable {
    /// The generation that a write was acknowledged with, and when, in seconds.
    package typealias Write = (generation: UInt64, at: Double)

    package let writes: Int
    package let missing: Int
    /// How many seconds before the loss the oldest missing write was acknowledged. This is the RPO.
    package let age: Double

    /// - Parameter found: the key's generation at a quorum of the remaining nodes, or zero if they have no such key.
    package init(of acknowledged: [Write], found: UInt64, at loss: Double) {
        let gone = acknowledged.filter { $0.generation > found }
        writes = acknowledged.count
        missing = gone.count
        age = max(0, gone.map { loss - $0.at }.max() ?? 0)
    }
}
