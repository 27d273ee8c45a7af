/// A value of a YAML or JSON document that knows where it stands, so that every error names its line and its path.
///
/// Scalars are taken as the text in the document: `NO` is Norway, not false.
package struct YAMLValue {
    package let source: String
    /// As `placements.eu.replicas` or `nodes[2].region`; empty for the whole document.
    package let path: String
    /// Where its key stands, or where it begins itself without one.
    private let line: Int?
    private let node: YAMLNode

    /// More members than any federation has.
    private static let memberLimit = 4096

    /// Parses one document. Duplicate keys, aliases and malformed YAML are refused with their line.
    package init(parsing text: String, source: String) throws(DocumentError) {
        if text.utf8.contains(0) {
            throw DocumentError(
                source, "contains zero bytes, so it may be UTF-16 without a byte-order mark; save it as UTF-8")
        }
        // The parser counts a byte-order mark as a column, so that the first key would stand deeper than the others.
        let isMarked = text.unicodeScalars.first == "\u{FEFF}"
        let text = isMarked ? String(text.unicodeScalars.dropFirst()) : text
        let root = try YAMLParser.root(of: text, source: source)
        self.init(source: source, path: "", line: nil, node: root)
    }

    private init(source: String, path: String, line: Int?, node: YAMLNode) {
        self.source = source
        self.path = path
        self.line = line
        self.node = node
    }

    // MARK: - What is wrong

    /// What to throw for something wrong with this value. Names a sign in it that nobody sees.
    package func error(_ problem: String) -> DocumentError {
        let sign = if case .scalar(let text, _) = node.content { LookAlike.name(in: text) } else { String?.none }
        return DocumentError(
            source, line: line, path: path, sign.map { "\(problem); the value contains \($0)" } ?? problem)
    }

    /// What to throw for something wrong at a path below this value, or at the nearest one that is written out.
    package func error(at path: String, _ problem: String) -> DocumentError {
        var value = self
        while let inner = value.children.first(where: { $0.encloses(path) }) { value = inner }
        let error = value.error(problem)
        return DocumentError(source, line: error.line, path: path, error.problem)
    }

    private var children: [YAMLValue] {
        ((try? members()) ?? []).map(\.value) + ((try? items()) ?? [])
    }

    private func encloses(_ path: String) -> Bool {
        path == self.path || path.hasPrefix("\(self.path).") || path.hasPrefix("\(self.path)[")
    }

    /// What to throw for a key that means nothing.
    private func unknownKey(_ key: String, among known: [String]) -> DocumentError {
        let sign = LookAlike.name(in: key).map { " with \($0)" } ?? ""
        return DocumentError(
            source, line: line, path: path, "unknown field\(sign); \(KnownWords.help(for: key, among: known))")
    }

    // MARK: - Mappings

    /// The members of a mapping, in the order of the file.
    package func members() throws(DocumentError) -> [(key: String, value: YAMLValue)] {
        guard case .mapping(let mapping) = node.content else { throw error("expected a mapping") }
        guard mapping.count <= Self.memberLimit else { throw error("has more than \(Self.memberLimit) fields") }
        var members: [(key: String, value: YAMLValue)] = []
        for (key, value) in mapping {
            guard case .scalar(let text, _) = key.content else { throw error("a field name must be a plain string") }
            let name = Excerpt.of(text)
            let path = path.isEmpty ? name : "\(path).\(name)"
            members.append((text, YAMLValue(source: source, path: path, line: key.line, node: value)))
        }
        return members
    }

    /// The members of a mapping whose keys are fixed. Any other key is an error, and so is one without a value.
    package func fields(_ known: String...) throws(DocumentError) -> YAMLFields { try fields(known: known) }

    /// The members of a mapping whose keys are fixed. Any other key is an error, and so is one without a value.
    package func fields(known: [String]) throws(DocumentError) -> YAMLFields {
        var idle: [DocumentError] = []
        let fields = try fields(known: known, idle: &idle)
        if let first = idle.first { throw first }
        return fields
    }

    /// The members of a mapping whose keys are fixed. What says nothing is added to `idle`: unknown keys, and keys
    /// without a value, which count as absent where they may be.
    package func fields(known: [String], idle: inout [DocumentError]) throws(DocumentError) -> YAMLFields {
        var members: [(key: String, value: YAMLValue)] = []
        for (key, value) in try self.members() {
            guard known.contains(key) else {
                idle.append(value.unknownKey(key, among: known))
                continue
            }
            if let absence = value.absence { idle.append(value.error(absence)) }
            members.append((key, value))
        }
        return YAMLFields(owner: self, members: members)
    }

    // MARK: - Lists

    /// Whether it is a sequence, rather than one value.
    package var isList: Bool { if case .sequence = node.content { true } else { false } }

    /// The items of a sequence.
    package func items() throws(DocumentError) -> [YAMLValue] {
        guard case .sequence(let sequence) = node.content else { throw error("expected a list, such as [a, b]") }
        guard sequence.count <= Self.memberLimit else { throw error("has more than \(Self.memberLimit) items") }
        return sequence.enumerated().map {
            YAMLValue(source: source, path: "\(path)[\($0.offset)]", line: $0.element.line, node: $0.element)
        }
    }

    /// A list of scalars without duplicates.
    package func texts() throws(DocumentError) -> [String] {
        var texts: [String] = []
        for item in try items() {
            let text = try item.text()
            guard !texts.contains(text) else { throw item.error("'\(text)' is listed twice") }
            texts.append(text)
        }
        return texts
    }

    // MARK: - Scalars

    /// Why it is no value: `key:` and `key: null` say nothing, whatever a reader makes of it. Nil for a value.
    package var absence: String? {
        guard case .scalar(let text, isPlain: true) = node.content else { return nil }
        switch text {
        case "": return "is empty"
        case "~", "null", "Null", "NULL":
            return "is null; omit the field, or write '\(text)' in quotes if that is its value"
        default: return nil
        }
    }

    /// Whether it is a scalar without quotes, which other readers of YAML may take for a number or a truth value.
    package var isPlain: Bool { if case .scalar(_, isPlain: true) = node.content { true } else { false } }

    /// A scalar that is not empty.
    package func text() throws(DocumentError) -> String {
        let text = try anyText()
        guard !text.isEmpty else { throw error("is empty") }
        return text
    }

    /// A scalar, which may be empty in quotes.
    package func anyText() throws(DocumentError) -> String {
        let text = try writtenText()
        if let absence { throw error(absence) }
        return text
    }

    /// A scalar as it is written, even where that says nothing.
    package func writtenText() throws(DocumentError) -> String {
        guard case .scalar(let text, _) = node.content else { throw error("expected a string") }
        return text
    }

    /// Whether it is a truth value without quotes, and true.
    package func isTrue() throws(DocumentError) -> Bool {
        guard case .scalar(let text, isPlain: true) = node.content else { throw error("expected true or false") }
        switch text.lowercased() {
        case "true", "yes", "on": return true
        case "false", "no", "off": return false
        default: throw error("'\(Excerpt.of(text))' is neither true nor false")
        }
    }

    /// A decimal number in the range.
    package func integer(in range: ClosedRange<Int>) throws(DocumentError) -> Int {
        let text = try text()
        guard let number = Int(text), range.contains(number) else {
            throw error("'\(text)' is not a whole number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    /// One of the words.
    package func word<Word: RawRepresentable & CaseIterable>(
        _ type: Word.Type = Word.self
    ) throws(DocumentError) -> Word
    where Word.RawValue == String {
        let text = try text()
        guard let word = Word(rawValue: text) else {
            throw error(
                "'\(text)' is not a known value; \(KnownWords.help(for: text, among: type.allCases.map(\.rawValue)))")
        }
        return word
    }
}

/// The members of a mapping whose keys are all known.
package struct YAMLFields {
    package let owner: YAMLValue
    package let members: [(key: String, value: YAMLValue)]

    /// `nil` if the key is absent.
    package func optional(_ key: String) -> YAMLValue? {
        members.first { $0.key == key && $0.value.absence == nil }?.value
    }

    /// An absent key is an error at the owner.
    package func required(_ key: String) throws(DocumentError) -> YAMLValue {
        guard let member = members.first(where: { $0.key == key }) else { throw owner.error("'\(key)' is missing") }
        return member.value
    }
}
