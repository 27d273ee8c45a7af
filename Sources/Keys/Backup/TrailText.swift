package import KeyModel

/// A trail as a manifest has it.
package struct TrailText: Codable, Hashable, Sendable {
    private struct Mark: Codable, Hashable, Sendable {
        let id: String
        let term, first, last: UInt64
    }

    private let root: String
    private let dropped: UInt64
    private let marks: [Mark]

    /// Nil for a trail without marks.
    package init?(_ trail: Trail) {
        guard let root = trail.root, !trail.marks.isEmpty else { return nil }
        self.root = root.description
        dropped = trail.dropped
        marks = trail.marks.map { Mark(id: $0.id.description, term: $0.term, first: $0.first, last: $0.last) }
    }

    /// Nil if a field is out of range.
    package var trail: Trail? {
        let read = marks.compactMap { mark in
            MarkID(hexadecimal: mark.id).map { Trail.Mark(id: $0, term: mark.term, first: mark.first, last: mark.last) }
        }
        guard let root = MarkID(hexadecimal: root), read.count == marks.count, dropped < 1 << 60,
            (1...Trail.capacity + 1).contains(read.count)
        else { return nil }
        return Trail(root: root, dropped: dropped, marks: read)
    }
}
