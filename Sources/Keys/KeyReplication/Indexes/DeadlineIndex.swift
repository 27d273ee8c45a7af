import KeyModel

/// The slots of keys that wait for a deadline, in the order of counted time.
struct DeadlineIndex: Sendable {
    private struct Waiting: Equatable {
        /// The least value of each clock among the key's deadlines: none is reached before that.
        let earliest: Deadline
        let id: KeyID
        let slot: Int

        init?(_ key: Key, deadlines: [Deadline], at slot: Int) {
            guard let date = deadlines.map(\.date).min(), let elapsed = deadlines.map(\.elapsed).min() else {
                return nil
            }
            earliest = Deadline(date: date, elapsed: elapsed)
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
    mutating func replace(_ old: Key?, with key: Key, at slot: Int, deadlines: (Key) -> [Deadline]) {
        let before = old.flatMap { Waiting($0, deadlines: deadlines($0), at: slot) }
        let after = Waiting(key, deadlines: deadlines(key), at: slot)
        guard before != after else { return }
        if let before { waiting.remove { $0.precedes(before) } }
        if let after { waiting.insert(after) { $0.precedes(after) } }
    }
}
