/// A place in the history of a placement. Positions order backups and replicas; dates never do, because clocks can be
/// wrong.
package struct HistoryPosition: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// Counts the restores, after each of which terms and indexes may begin anew.
    package var generation: UInt64
    package var term: UInt64
    package var index: UInt64

    package init(generation: UInt64, term: UInt64, index: UInt64) {
        self.generation = generation
        self.term = term
        self.index = index
    }

    package var description: String {
        "entry \(index) of term \(term)" + (generation == 0 ? "" : " after restore \(generation)")
    }

    package static func < (left: HistoryPosition, right: HistoryPosition) -> Bool {
        (left.generation, left.term, left.index) < (right.generation, right.term, right.index)
    }
}
