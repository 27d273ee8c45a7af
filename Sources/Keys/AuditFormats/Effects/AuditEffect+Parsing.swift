/// The only place that takes stored sentences apart. It reads those of every release.
extension AuditEffect {
    /// The first form that fits a clause wins. Those of a node come first, since some actions take any text, and those
    /// of calls come last, since `… refused` begins with any words.
    private static let forms: [ClauseForm<AuditEffect>] = {
        var forms: [ClauseForm<AuditEffect>] = []
        func add<Area: EffectArea>(_ wrap: @escaping @Sendable (Area) -> AuditEffect) {
            forms += Area.forms.map { form in form.map(wrap) }
        }
        add(AuditEffect.node)
        add(AuditEffect.resource)
        add(AuditEffect.read)
        add(AuditEffect.use)
        add(AuditEffect.key)
        add(AuditEffect.partner)
        add(AuditEffect.secret)
        add(AuditEffect.access)
        add(AuditEffect.epoch)
        add(AuditEffect.backup)
        add(AuditEffect.restore)
        add(AuditEffect.federation)
        add(AuditEffect.call)
        return forms
    }()

    /// Reads the effect of a record with this action. For any text, the result's `text` has exactly the same bytes.
    package init(parsing text: String, action: String) {
        var bytes = Array(text.utf8)
        // The part of a long text is never cut, but may end like one that is.
        let mark = action == AuditDetail.action ? nil : Self.cutMark(ending: bytes)
        bytes.removeLast(mark?.text.utf8.count ?? 0)
        var clauses: [AuditEffect] = []
        var start = 0
        while !bytes.isEmpty, start <= bytes.count {
            let sentence = StoredSentence(bytes: bytes, start: start, action: action, isCut: mark != nil)
            let (clause, end) = Self.clause(beginning: sentence)
            clauses.append(clause)
            start = clause.leadsIn ? end : end + Self.separator.utf8.count
        }
        self.init(clauses + (mark.map { [$0] } ?? []))
    }

    private static func clause(beginning sentence: StoredSentence) -> (clause: AuditEffect, end: Int) {
        for form in forms {
            if let found = form.match(sentence, text: \.text) { return found }
        }
        let nearestEnd = sentence.endOfClause(from: sentence.start)
        // What follows a quotation mark may be a caller's value, which must not pass for clauses.
        let hasQuotation = sentence.bytes[sentence.start..<nearestEnd].contains(UInt8(ascii: "\""))
        let end = hasQuotation ? sentence.bytes.count : nearestEnd
        return (.unparsed(UnparsedText(sentence.text(sentence.start..<end))), end)
    }

    private static func cutMark(ending bytes: [UInt8]) -> AuditEffect? {
        guard bytes.last == UInt8(ascii: "]"), let bracket = bytes.lastIndex(of: UInt8(ascii: "[")), bracket > 0
        else { return nil }
        let ending = bytes[(bracket - 1)...]
        let digits = String(decoding: ending.filter(\.isDigit), as: UTF8.self)
        let mark = AuditEffect.call(.cut(Int(digits).map { .dropped(bytesInAll: $0) } ?? .continued))
        return mark.text.utf8.elementsEqual(ending) ? mark : nil
    }
}
