/// The shape of one clause, and the way from its fields to a value.
///
/// A pattern is the clause with a sign for each field: `#` is a number, `%` is one word, `*` is any text within the
/// clause, and `~` is the longest text that fits, even if it contains the separator of clauses.
///
/// A value counts only if its text is exactly the clause. So no form has to check its fields, and nothing is read that
/// the writer's side could not have made.
struct ClauseForm<Value: Sendable>: Sendable {
    private let tokens: [PatternToken]
    private let actions: Set<String>
    private let ending: ClauseEnding
    private let make: @Sendable (ClauseFields) -> Value?

    /// `actions` confines a form whose words alone could be those of another one.
    init(
        _ pattern: String, of actions: Set<String> = [], ending: ClauseEnding = .whole,
        _ make: @escaping @Sendable (ClauseFields) -> Value?
    ) {
        self.init(tokens: PatternToken.all(in: pattern), actions: actions, ending: ending, make: make)
    }

    private init(
        tokens: [PatternToken], actions: Set<String>, ending: ClauseEnding,
        make: @escaping @Sendable (ClauseFields) -> Value?
    ) {
        self.tokens = tokens
        self.actions = actions
        self.ending = ending
        self.make = make
    }

    /// The same form for a value that contains this one, and that may write `prefix` before it.
    func map<Outer>(after prefix: String = "", _ wrap: @escaping @Sendable (Value) -> Outer) -> ClauseForm<Outer> {
        ClauseForm<Outer>(
            tokens: PatternToken.all(in: prefix) + tokens, actions: actions, ending: ending,
            make: { [make] fields in make(fields).map(wrap) })
    }

    /// The value of the clause at the sentence's start, and the offset at which the clause ends.
    func match(_ sentence: StoredSentence, text: (Value) -> String) -> (Value, Int)? {
        guard actions.isEmpty || actions.contains(sentence.action) else { return nil }
        return match(tokens[...], at: sentence.start, fields: [], in: sentence, text: text)
    }

    private func match(
        _ tokens: ArraySlice<PatternToken>, at offset: Int, fields: [Range<Int>], in sentence: StoredSentence,
        text: (Value) -> String
    ) -> (Value, Int)? {
        guard let token = tokens.first else {
            guard mayEnd(at: offset, in: sentence) else { return nil }
            let clause = sentence.start..<offset
            let value = make(ClauseFields(clause: sentence.text(clause), fields: fields.map(sentence.text)))
            guard let value, text(value).utf8.elementsEqual(sentence.bytes[clause]) else { return nil }
            return (value, offset)
        }
        for end in token.ends(from: offset, in: sentence) {
            let fields = token.isField ? fields + [offset..<end] : fields
            if let found = match(tokens.dropFirst(), at: end, fields: fields, in: sentence, text: text) { return found }
        }
        return nil
    }

    private func mayEnd(at offset: Int, in sentence: StoredSentence) -> Bool {
        if ending == .leadsIn { return offset < sentence.bytes.count }
        if offset < sentence.bytes.count { return sentence.hasSeparator(at: offset) }
        return !sentence.isCut || ending == .mayBeCut
    }
}

/// Where a clause may end.
enum ClauseEnding {
    /// At a separator or at the end of a whole text. The remains of a cut clause could have a wrong last field.
    case whole
    /// Also at a cut.
    case mayBeCut
    /// Anywhere, because the pattern includes what separates it from the next clause.
    case leadsIn
}

/// The effects of one area, with their sentences in both directions.
protocol EffectArea: Sendable {
    /// The forms of all cases.
    static var forms: [ClauseForm<Self>] { get }
    /// The stored clause.
    var text: String { get }
}

extension EffectArea {
    typealias Form = ClauseForm<Self>

    /// The forms of cases without values.
    static func fixed(_ values: [Self]) -> [Form] { values.map { value in Form(value.text) { _ in value } } }
}

/// A stored effect without the mark of a cut, and the place in it at which a clause begins. It is read as bytes,
/// because a name that begins with a combining mark joins the space before it to another character.
struct StoredSentence {
    let bytes: [UInt8]
    let start: Int
    let action: String
    let isCut: Bool

    func text(_ range: Range<Int>) -> String { String(decoding: bytes[range], as: UTF8.self) }

    func hasSeparator(at offset: Int) -> Bool {
        offset + 1 < bytes.count && bytes[offset] == UInt8(ascii: ";") && bytes[offset + 1] == UInt8(ascii: " ")
    }

    func endOfClause(from offset: Int) -> Int { (offset..<bytes.count).first(where: hasSeparator) ?? bytes.count }
}

private enum PatternToken {
    case literal([UInt8])
    case number
    case word
    case text
    case longestText

    static func all(in pattern: String) -> [PatternToken] {
        let signs: [Character: PatternToken] = ["#": .number, "%": .word, "*": .text, "~": .longestText]
        var tokens: [PatternToken] = []
        var rest = pattern[...]
        while let first = rest.first {
            let literal = rest.prefix { signs[$0] == nil }
            tokens.append(signs[first] ?? .literal(Array(literal.utf8)))
            rest = rest.dropFirst(max(literal.count, 1))
        }
        return tokens
    }

    var isField: Bool {
        guard case .literal = self else { return true }
        return false
    }

    /// The offsets at which the token can end, in the order in which they are tried.
    func ends(from start: Int, in sentence: StoredSentence) -> StrideThrough<Int> {
        let rest = sentence.bytes[start...]
        switch self {
        case .literal(let literal):
            let end = start + literal.count
            return stride(from: end, through: rest.starts(with: literal) ? end : start, by: 1)
        case .number:
            let digits = rest.dropFirst(rest.first == UInt8(ascii: "-") ? 1 : 0).prefix(while: \.isDigit)
            return stride(from: digits.endIndex, through: digits.isEmpty ? -1 : digits.endIndex, by: 1)
        case .word:
            let word = rest.prefix { $0 != UInt8(ascii: " ") }
            return stride(from: start, through: min(word.endIndex, sentence.endOfClause(from: start)), by: 1)
        case .text: return stride(from: start, through: sentence.endOfClause(from: start), by: 1)
        case .longestText: return stride(from: rest.endIndex, through: start, by: -1)
        }
    }
}

extension UInt8 {
    var isDigit: Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(self) }
}
