/// What the audit record of a change says for a redo. From feature level `markedHistories` on.
package struct ChangeMark: Hashable, Sendable {
    /// The mark of a command that has not moved the end of its trail: a refusal, a repetition or housekeeping.
    package static let unwritten = ChangeMark(at: nil, .harmless)

    /// The most bytes of both texts. The field `door` of a record also has the protocol and a trace.
    package static let longestTexts = 955
    private static let copyPrefix = "copy:"

    /// Nil unless the change is a write that a history can lose.
    package let place: TrailPlace?
    /// The federation that has made the write. Nil without a place, or if the node did not know its directory yet.
    package let provenance: Provenance?
    private let isOfDirectory: Bool
    package private(set) var redo: Redo

    package init(at place: TrailPlace?, _ redo: Redo) { self.init(at: place, in: nil, isOfDirectory: false, redo) }

    package init(at place: TrailPlace?, inDirectory root: MarkID?, _ redo: Redo) {
        self.init(at: place, in: root.map { Provenance(root: $0) }, isOfDirectory: root != nil, redo)
    }

    private init(at place: TrailPlace?, in provenance: Provenance?, isOfDirectory: Bool, _ redo: Redo) {
        self.place = place
        self.provenance = provenance
        self.isOfDirectory = isOfDirectory
        self.redo = redo
        if !redo.isHarmless { self.redo = redo.fitted(into: Self.longestTexts - placeText.utf8.count) }
    }

    /// The root of the directory's trail, for a write of the directory. Nil for a write of a placement.
    package var directory: MarkID? { isOfDirectory ? provenance?.root : nil }

    /// The mark as a node of that federation records it.
    package func made(in federation: Provenance?) -> ChangeMark {
        guard place != nil, let federation else { return self }
        return ChangeMark(at: place, in: federation, isOfDirectory: isOfDirectory, redo)
    }

    /// The place, or `-` for none. `ROOT/` precedes it for a write of the directory, and `ROOT:` for one of a
    /// placement. In a copy the text begins with `copy:`.
    package var placeText: String {
        let prefix = provenance.map { "\($0.isCopy ? Self.copyPrefix : "")\($0.root)\(isOfDirectory ? "/" : ":")" }
        return (prefix ?? "") + (place?.text ?? "-")
    }

    /// Nil unless `placeText` and `Redo.text` can have made the texts.
    package init?(placeText: String, redoText: String) {
        guard redoText.utf8.count <= Self.longestTexts, let redo = Redo(text: redoText) else { return nil }
        let isCopy = placeText.hasPrefix(Self.copyPrefix)
        let parts = placeText.dropFirst(isCopy ? Self.copyPrefix.count : 0).split { $0 == "/" || $0 == ":" }
        let root = parts.count == 2 ? MarkID(hexadecimal: String(parts[0])) : nil
        place = parts.last.flatMap { TrailPlace(text: String($0)) }
        provenance = root.map { Provenance(root: $0, isCopy: isCopy) }
        isOfDirectory = placeText.contains("/")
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
