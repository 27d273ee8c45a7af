import CYAML

/// A part of a document, and the line where it begins.
struct YAMLNode {
    enum Content {
        case scalar(String, isPlain: Bool)
        case sequence([YAMLNode])
        case mapping([(key: YAMLNode, value: YAMLNode)])
    }

    let line: Int
    let content: Content
}

/// Builds the tree of one document from libyaml's events. Aliases are refused: a few hundred bytes of nested ones stand
/// for more nodes than fit in memory.
struct YAMLParser {
    /// Deeper than any file of ours.
    private static let deepest = 32

    private let text: String
    private let source: String
    private let parser: UnsafeMutablePointer<yaml_parser_t>
    private var root: YAMLNode?
    /// Sequences and mappings whose end has not come yet.
    private var open: [(line: Int, nodes: [YAMLNode])] = []
    /// What is wrong with the part that was read. An alias or too many levels further on are told instead.
    private var problem: DocumentError?

    /// The root of the only document in the text.
    static func root(of text: String, source: String) throws(DocumentError) -> YAMLNode {
        var input = text
        let result = input.withUTF8 { bytes in
            var state = yaml_parser_t()
            // libyaml keeps the address.
            return withUnsafeMutablePointer(to: &state) { parser in
                yaml_parser_initialize(parser)
                defer { yaml_parser_delete(parser) }
                yaml_parser_set_input_string(parser, bytes.baseAddress, bytes.count)
                yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING)
                var tree = YAMLParser(text: text, source: source, parser: parser)
                return Result { () throws(DocumentError) in try tree.read() }
            }
        }
        return try result.get()
    }

    private mutating func read() throws(DocumentError) -> YAMLNode {
        while true {
            var event = yaml_event_t()
            defer { yaml_event_delete(&event) }
            guard yaml_parser_parse(parser, &event) == 1, event.type != YAML_NO_EVENT else { throw problem ?? failure }
            let line = Int(event.start_mark.line) + 1
            switch event.type {
            case YAML_DOCUMENT_START_EVENT where root != nil:
                let sentence = "has more than one YAML document; remove the '---' between the parts"
                problem = problem ?? DocumentError(source, sentence)
            case YAML_ALIAS_EVENT:
                throw DocumentError(source, line: line, "YAML aliases are not supported; write out the value")
            case YAML_SCALAR_EVENT:
                let scalar = event.data.scalar
                let bytes = UnsafeBufferPointer(start: scalar.value, count: scalar.length)
                // A byte-order mark stands before a word where two files were joined.
                let isMarked = bytes.starts(with: "\u{FEFF}".utf8)
                let text = String(decoding: bytes.dropFirst(isMarked ? 3 : 0), as: UTF8.self)
                add(.scalar(text, isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE), line)
            case YAML_SEQUENCE_START_EVENT, YAML_MAPPING_START_EVENT:
                guard open.count < Self.deepest else {
                    throw DocumentError(
                        source, line: line, "the document is nested more than \(Self.deepest) levels deep")
                }
                open.append((line, []))
            case YAML_SEQUENCE_END_EVENT, YAML_MAPPING_END_EVENT:
                guard let (line, nodes) = open.popLast() else { break }
                add(event.type == YAML_SEQUENCE_END_EVENT ? .sequence(nodes) : mapping(nodes), line)
            case YAML_STREAM_END_EVENT:
                if let problem { throw problem }
                guard let root else { throw DocumentError(source, "is empty") }
                return root
            default: break
            }
        }
    }

    private mutating func add(_ content: YAMLNode.Content, _ line: Int) {
        let node = YAMLNode(line: line, content: content)
        if open.isEmpty { root = node } else { open[open.count - 1].nodes.append(node) }
    }

    /// Keys and values come in turn. `1` and `"1"` are the same key.
    private mutating func mapping(_ nodes: [YAMLNode]) -> YAMLNode.Content {
        let members = stride(from: 1, to: nodes.count, by: 2).map { (key: nodes[$0 - 1], value: nodes[$0]) }
        var lines: [String: [Int]] = [:]
        for case (.scalar(let text, _), let line) in members.map({ ($0.key.content, $0.key.line) }) {
            lines[text, default: []].append(line)
        }
        let repeated = lines.filter { $0.value.count > 1 }.sorted { $0.key < $1.key }
        if problem == nil, let first = repeated.first {
            let texts = repeated.map { "'\(Excerpt.of($0.key))'" }.joined(separator: ", ")
            problem = DocumentError(source, line: first.value[0], "duplicate field \(texts)")
        }
        return .mapping(members)
    }

    // MARK: - No YAML

    /// Why the parser cannot go on. It notices that late; the cause may stand a line before, where it began to read the
    /// part, or on the first line, which makes one text of all that follows.
    private var failure: DocumentError {
        let state = parser.pointee
        guard let problem = state.problem.map({ String(cString: $0) }) else {
            return DocumentError(source, "there is not enough memory to read the document")
        }
        if state.error == YAML_READER_ERROR {
            let before = Substring(text.utf8.prefix(Int(state.problem_offset)))
            return DocumentError(source, line: before.count(where: \.isNewline) + 1, "is not text: \(problem)")
        }
        let line = Int(state.problem_mark.line) + 1
        let began = state.context == nil ? line : Int(state.context_mark.line) + 1
        let near = max(1, min(began, line - 1))...line
        if let cause = LookAlike.cause(in: text, lines: near) ?? LookAlike.cause(in: text, lines: 1...1) {
            return DocumentError(source, line: cause.line, cause.problem)
        }
        let part = state.context.map { ", \(String(cString: $0)) that begins in line \(began)" }
        let column = " (column \(state.problem_mark.column + 1))"
        return DocumentError(source, line: line, problem + (began < line ? part ?? column : column))
    }
}
