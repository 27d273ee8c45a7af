import Bytes

/// The mark of the term in which a group has applied its last command, and the writes under that mark.
///
/// Every replica derives the mark from the first command of the term and from the mark before. So no entry can get
/// ahead of its mark, and a leader need not know the feature level at the end of its log.
package struct TrailHead: Hashable, Sendable {
    package let term: UInt64
    package let mark: MarkID
    /// The indexes of the first and the last write. Both are zero while the term has only housekeeping.
    package private(set) var first: UInt64
    package private(set) var last: UInt64

    package init(term: UInt64, mark: MarkID, first: UInt64 = 0, last: UInt64 = 0) {
        self.term = term
        self.mark = mark
        self.first = first
        self.last = last
    }

    /// The head of the term that begins with this command. Its date and its idempotency key tell it from the first
    /// command that another history has in the same term.
    init(after former: TrailHead?, by header: CommandHeader, at position: (term: UInt64, index: UInt64)) {
        var seed = former?.mark.bytes ?? []
        for number in [position.term, position.index, UInt64(bitPattern: header.proposedAt)] {
            seed.append(bigEndian: number)
        }
        let hash = UInt128(fnv1a: seed + (header.idempotency?.key ?? []) + header.principal.utf8)
        self.init(term: position.term, mark: MarkID(high: UInt64(hash >> 64), low: UInt64(truncatingIfNeeded: hash)))
    }

    /// Nil while the term has none.
    var writes: Trail.Mark? { last == 0 ? nil : Trail.Mark(id: mark, term: term, first: first, last: last) }

    mutating func noteWrite(at index: UInt64) {
        if first == 0 { first = index }
        last = index
    }

    /// Whether two replicas of one group have applied different entries. A mark depends on all marks before it, so
    /// that shows in every later term too.
    package func contradicts(_ other: TrailHead) -> Bool { term == other.term && mark != other.mark }
}

extension ClusterRecord {
    /// Where the directory's rows come from.
    package var trail: Trail { earlierMarks.continued(by: trailHead) }

    /// Puts a command that was carried out on the trail.
    mutating func noteWrite(by header: CommandHeader, at position: (term: UInt64, index: UInt64)) {
        if trailHead?.term != position.term {
            earlierMarks = trail.suffix(Trail.directoryCapacity)
            trailHead = TrailHead(after: trailHead, by: header, at: position)
        }
        trailHead?.noteWrite(at: position.index)
    }
}
