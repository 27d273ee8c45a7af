package import Raft

/// A change of the mode of a group in two regions. It counts only as an entry of the term that it names.
package enum ModeChange: Hashable, Sendable {
    /// The first entry of a term that the witness has granted to one region. The writes under way are the earlier
    /// entries with new material that this term may be the first to commit.
    case alone(region: String, term: UInt64, writesUnderWay: UInt32 = 0)
    /// From a leader of both regions. From then on, its group asks only this witness.
    case both(term: UInt64, WitnessLineage)

    package var term: UInt64 {
        switch self {
        case .alone(_, let term, _), .both(let term, _): term
        }
    }
}

/// What the rows of a placement in two regions say of its mode.
package struct ModeRecord: Hashable, Sendable {
    /// The region that works without the other one; nil while both work.
    package var aloneIn: String?
    /// The term of the last change.
    package var term: UInt64 = 0
    /// When `aloneIn` last changed, in milliseconds since 1970.
    package var since: Int64 = 0
    /// Nil until a leader of both regions has named a witness.
    package var lineage: WitnessLineage?
    package var unshared = UnsharedWrites()
    /// Whether a recovery has given up a region that may have worked alone. No source proves that it has all of that
    /// region's revocations, so only an operator opens the placement, whichever rows it has by then.
    package var mayLackRevocations = false

    package init() {}

    /// The record after a change in an entry of that term. Nil if the change does not count there.
    package func applying(_ change: ModeChange, inTerm entryTerm: UInt64, at now: Int64) -> ModeRecord? {
        guard change.term == entryTerm else { return nil }
        var next = self
        next.term = entryTerm
        switch change {
        case .alone(let region, _, _): next.aloneIn = region
        case .both(_, let named):
            next.aloneIn = nil
            next.unshared = UnsharedWrites()
            // A leader that still follows an abandoned directory must not lead the group back to it.
            next.lineage = max(named, lineage ?? named)
        }
        if next.aloneIn != aloneIn { next.since = now }
        return next
    }
}

/// Counts the writes of keys and secrets that only a region alone has, and no backup.
package struct UnsharedWrites: Hashable, Sendable {
    /// Writes that follow each other in the log.
    package struct Run: Hashable, Sendable {
        package var lastIndex: UInt64
        package var count: UInt64

        package init(lastIndex: UInt64, count: UInt64) {
            self.lastIndex = lastIndex
            self.count = count
        }
    }

    private static let maximumRuns = 32

    /// Oldest first. A backup that ends within a run covers none of it, so the count is never too low.
    package private(set) var runs: [Run]

    package init(runs: [Run] = []) { self.runs = runs }

    package var count: UInt64 { runs.reduce(0) { $0 &+ $1.count } }

    /// Joins the two smallest neighbours when the list is full.
    mutating func add(_ count: UInt64 = 1, at index: UInt64) {
        runs.append(Run(lastIndex: index, count: count))
        guard runs.count > Self.maximumRuns else { return }
        let size = { [runs] (place: Int) in runs[place].count &+ runs[place + 1].count }
        guard let place = runs.indices.dropLast().min(by: { size($0) < size($1) }) else { return }
        runs[place + 1].count = size(place)
        runs.remove(at: place)
    }

    mutating func noteBackup(through index: UInt64) { runs.removeAll { $0.lastIndex <= index } }
}

extension PlacementRecord {
    /// Whether one of its two regions works without the other. What can wait unnoticed then waits.
    package var isAlone: Bool { mode.aloneIn != nil }

    /// Whether it takes no new keys, versions and secrets now, and activates no version.
    package var refusesNewKeys: Bool { isAlone && !placement.newKeysWhileAlone }
}
