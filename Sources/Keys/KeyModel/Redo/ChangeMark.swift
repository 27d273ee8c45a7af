/// What the audit record of a change says for a redo. From feature level `markedHistories` on.
package struct ChangeMark: Hashable, Sendable {
    /// The mark of a command that has not moved the end of its trail: a refusal, a repetition or housekeeping.
    package static let unwritten = ChangeMark(at: nil, .harmless)

    /// The most bytes of both texts. The field `door` of a record also has the protocol and a trace.
    package static let longestTexts = 955

    /// Nil unless the change is a write that a history can lose.
    package let place: TrailPlace?
    /// The root of the directory's trail, for a write of the directory. Nil for a write of a placement.
    package let directory: MarkID?
    /// The `copyMark` of the federation that has made the change. What a rehearsal takes away is no loss elsewhere.
    package let copy: UInt64?
    package private(set) var redo: Redo

    package init(at place: TrailPlace?, inDirectory root: MarkID? = nil, inCopy copy: UInt64? = nil, _ redo: Redo) {
        self.place = place
        directory = root
        self.copy = copy
        self.redo = redo
        if !redo.isHarmless { self.redo = redo.fitted(into: Self.longestTexts - placeText.utf8.count) }
    }

    /// The mark as a node records it, whose federation has this `copyMark`.
    package func made(inCopy copy: UInt64?) -> ChangeMark {
        copy == nil ? self : ChangeMark(at: place, inDirectory: directory, inCopy: copy, redo)
    }

    /// The place, or `-` for none. `ROOT/` precedes it for a write of the directory, and `COPY:` precedes both in a copy.
    package var placeText: String {
        (copy.map { "\($0):" } ?? "") + (directory.map { "\($0)/" } ?? "") + (place?.text ?? "-")
    }

    /// Nil unless `placeText` and `Redo.text` can have made the texts.
    package init?(placeText: String, redoText: String) {
        let halves = placeText.split(separator: ":")
        let parts = halves.last?.split(separator: "/").map(String.init) ?? []
        copy = halves.count == 2 ? UInt64(halves[0]) : nil
        guard redoText.utf8.count <= Self.longestTexts, let redo = Redo(text: redoText) else { return nil }
        place = parts.last.flatMap(TrailPlace.init(text:))
        directory = parts.count == 2 ? MarkID(hexadecimal: parts[0]) : nil
        self.redo = redo
        guard self.placeText.utf8.elementsEqual(placeText.utf8) else { return nil }
    }

    /// The mark of the entry that was applied last. Nil below the feature level.
    package init?<Table: KeyTable>(
        of command: KeyCommand, at index: UInt64, outcome: CommandOutcome, in table: inout Table
    ) {
        guard let head = table.trailHead() else { return nil }
        guard head.last == index else {
            self = .unwritten
            return
        }
        let place = table.earlierMarks().place(ofTerm: head.term, index: index, head: head)
        self.init(at: place, Redo(of: command, key: outcome.key, clock: table.clock(), in: &table))
    }

    /// The mark of a call after it has carried out a further command of the directory, at this index of the log. The
    /// call is lost if its last command is. Nil below the feature level.
    package init?(after earlier: ChangeMark?, _ body: DirectoryCommand.Body, at index: UInt64, on trail: Trail) {
        guard let mark = trail.marks.last(where: { $0.first <= index && index <= $0.last }) else { return nil }
        var redo = Redo(of: body)
        if let earlier { redo.add(earlier.redo) }
        self.init(at: trail.place(ofTerm: mark.term, index: index), inDirectory: trail.root, redo)
    }
}

extension Trail {
    /// As `place(ofTerm:index:)` of the trail that this head continues, without a copy of the marks.
    package func place(ofTerm term: UInt64, index: UInt64, head: TrailHead?) -> TrailPlace? {
        guard let writes = head?.writes, writes.term == term, writes.first <= index, index <= writes.last else {
            return place(ofTerm: term, index: index)
        }
        return TrailPlace(mark: writes.id, number: dropped &+ UInt64(marks.count) &+ 1, index: index)
    }
}
