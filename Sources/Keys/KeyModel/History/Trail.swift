/// Names one term of one history. Two histories can use the same term, but never the same mark.
package typealias MarkID = KeyID

/// Where a write stands in a history. That of the last write is the *end* of a replica, a remnant or a backup.
package struct TrailPlace: Hashable, Sendable {
    package var mark: MarkID
    /// Counts the marks of the trail up to this one, from 1.
    package var number: UInt64
    package var index: UInt64

    package init(mark: MarkID, number: UInt64, index: UInt64) {
        self.mark = mark
        self.number = number
        self.index = index
    }
}

/// Where some rows come from: the terms in which they were written. From feature level `markedHistories` on.
package struct Trail: Hashable, Sendable {
    /// The writes of one term, by their first and last index in the log.
    package struct Mark: Hashable, Sendable {
        package var id: MarkID
        package var term: UInt64
        package var first: UInt64
        package var last: UInt64

        package init(id: MarkID, term: UInt64, first: UInt64, last: UInt64) {
            self.id = id
            self.term = term
            self.first = first
            self.last = last
        }
    }

    /// Whether a trail has a write, and so all writes before it.
    package enum Containment: Hashable, Sendable {
        case yes, no
        /// The write has no mark, or the trail has dropped that part.
        case unknown
    }

    /// The most marks that a placement keeps. They fit into one log entry.
    package static let capacity = 1024
    /// The same for the directory, whose trail is written again with each command.
    package static let directoryCapacity = 128

    /// The first mark, even if it was dropped. Trails with different roots have nothing in common.
    package private(set) var root: MarkID?
    /// How many marks came before `marks`.
    package private(set) var dropped: UInt64
    /// The oldest first.
    package private(set) var marks: [Mark]

    package init(root: MarkID? = nil, dropped: UInt64 = 0, marks: [Mark] = []) {
        self.root = root ?? marks.first?.id
        self.dropped = dropped
        self.marks = marks
    }

    /// Nil before the first write.
    package var end: TrailPlace? {
        marks.last.map { TrailPlace(mark: $0.id, number: dropped &+ UInt64(marks.count), index: $0.last) }
    }

    /// Whether the write at this place is one of the trail's.
    package func contains(_ place: TrailPlace?) -> Containment {
        guard let place, !marks.isEmpty else { return .unknown }
        // A restore within one term gives that term's mark a second range.
        let isListed = marks.reversed().contains { mark in
            mark.id == place.mark && mark.first <= place.index && place.index <= mark.last
        }
        return isListed ? .yes : place.number <= dropped ? .unknown : .no
    }

    /// Whether both began with the same write. True in doubt.
    package func isRelated(to other: Trail) -> Bool { root == nil || other.root == nil || root == other.root }

    /// The place of an entry of the group's present log. Nil if it is outside the writes of its term.
    package func place(ofTerm term: UInt64, index: UInt64) -> TrailPlace? {
        let found = marks.lastIndex { $0.term == term && $0.first <= index && index <= $0.last }
        return found.map { TrailPlace(mark: marks[$0].id, number: dropped &+ UInt64($0 + 1), index: index) }
    }

    /// The trail with only its last marks.
    package func suffix(_ count: Int) -> Trail {
        let surplus = max(0, marks.count - count)
        return Trail(root: root, dropped: dropped &+ UInt64(surplus), marks: Array(marks[surplus...]))
    }

    /// The trail with the writes of the present term.
    package func continued(by head: TrailHead?) -> Trail {
        guard let mark = head?.writes else { return self }
        return Trail(root: root, dropped: dropped, marks: marks + [mark])
    }
}

extension TrailPlace {
    /// As `MARK.NUMBER.INDEX`.
    package var text: String { "\(mark).\(number).\(index)" }

    /// Nil unless `text` can have made it.
    package init?(text: String) {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, let mark = MarkID(hexadecimal: String(parts[0])), let number = UInt64(parts[1]),
            let index = UInt64(parts[2])
        else { return nil }
        self.init(mark: mark, number: number, index: index)
        guard self.text == text else { return nil }
    }
}
