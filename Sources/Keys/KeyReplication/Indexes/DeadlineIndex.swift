import KeyModel

/// The slots of keys with a version that waits for its destruction or has an end date, in the order of counted time.
struct DeadlineIndex: Sendable {
    private struct Waiting: Equatable {
        /// The least value of each clock among the key's deadlines: none is reached before that.
        let earliest: Deadline
        let id: KeyID
        let slot: Int

        init?(_ key: Key, at slot: Int) {
            var earliest: Deadline?
            for version in key.versions where version.expiry != nil || version.destruction != nil {
                for next in version.deadlines {
                    earliest = Deadline(
                        date: min(next.date, earliest?.date ?? .max),
                        elapsed: min(next.elapsed, earliest?.elapsed ?? .max))
                }
            }
            guard let earliest else { return nil }
            self.earliest = earliest
            id = key.id
            self.slot = slot
        }

        func precedes(_ other: Waiting) -> Bool { (earliest.elapsed, id) < (other.earliest.elapsed, other.id) }
    }

    private var waiting = SortedList<Waiting>()

    var isEmpty: Bool { waiting.isEmpty }
    var slots: [Int] { waiting.all.map(\.slot) }

    /// Visits the keys that may have reached a deadline, the earliest first, until `visit` says false.
    func walkDue(now: Int64, elapsed: Int64, while visit: (Int) -> Bool) {
        let isBefore = { (_: Waiting) in false }
        waiting.walk(behind: isBefore) { $0.earliest.elapsed <= elapsed && ($0.earliest.date > now || visit($0.slot)) }
    }

    /// Takes in that `key` stands in the slot where `old` stood.
    mutating func replace(_ old: Key?, with key: Key, at slot: Int) {
        let before = old.flatMap { Waiting($0, at: slot) }
        let after = Waiting(key, at: slot)
        guard before != after else { return }
        if let before { waiting.remove { $0.precedes(before) } }
        if let after { waiting.insert(after) { $0.precedes(after) } }
    }
}
