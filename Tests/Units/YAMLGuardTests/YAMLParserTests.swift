import Testing
import YAMLGuard

@Suite("What YAML says")
struct YAMLParserTests {
    /// The whole document on one line, each key with its line and `-` for what says nothing, or why it is refused.
    private static func outline(of text: String) -> String {
        do { return outline(of: try YAMLValue(parsing: text, source: "t")) } catch { return error.description }
    }

    private static func outline(of value: YAMLValue) -> String {
        if let text = try? value.writtenText() { return value.absence == nil ? "'\(text)'" : "-" }
        if let items = try? value.items() { return "[\(items.map(outline).joined(separator: ", "))]" }
        let members = (try? value.members()) ?? []
        let parts = members.map { "\($0.value.error("").line ?? 0) \($0.key): \(outline(of: $0.value))" }
        return "{\(parts.joined(separator: ", "))}"
    }

    static let read: [(text: String, outline: String)] = [
        ("a: x\nb: 'it''s'\nc: \"\\x41\\u00e9\\n\"\nd: NO", "{1 a: 'x', 2 b: 'it's', 3 c: 'Aé\n', 4 d: 'NO'}"),
        ("a:\nb: ~\nc: '~'\nd: \"\"\n", "{1 a: -, 2 b: -, 3 c: '~', 4 d: ''}"),
        ("a: |\n  x\n   y\n\nb: >-\n  x\n  y\n\n  z\n", "{1 a: 'x\n y\n', 5 b: 'x y\nz'}"),
        ("a: |+2\n    x\n\nb: x\n  y\n", "{1 a: '  x\n\n', 4 b: 'x y'}"),
        (
            "a: {b: [c, {d: e}], f: }\ng:\n- h\n- - i\n  - j\n- k: l\n",
            "{1 a: {1 b: ['c', {1 d: 'e'}], 1 f: -}, 2 g: ['h', ['i', 'j'], {6 k: 'l'}]}"
        ),
        ("? a\n: b\n? c\n", "{1 a: 'b', 3 c: -}"), ("[a: b, c]", "[{1 a: 'b'}, 'c']"),
        ("a: &x b\nc: !!int 1\nd: !own e\nf: !!null ''", "{1 a: 'b', 2 c: '1', 3 d: 'e', 4 f: ''}"),
        ("a: \"*a\"\nb: '&c *d'\nc: x*y\nd: k8s*", "{1 a: '*a', 2 b: '&c *d', 3 c: 'x*y', 4 d: 'k8s*'}"),
        ("%YAML 1.1\n---\na: b\n...\n", "{3 a: 'b'}"), ("--- a", "'a'"), ("---\n", "-"), ("a: \"\\0\"", "{1 a: '\0'}"),
        ("\u{FEFF}a: \u{FEFF}b\n", "{1 a: 'b'}"),
        (
            String(repeating: "[", count: 32) + String(repeating: "]", count: 32),
            String(repeating: "[", count: 32)
                + String(repeating: "]", count: 32)
        ),
    ]

    @Test("Each form of a value is read, with the line of its key", arguments: read)
    func reading(text: String, outline: String) { #expect(Self.outline(of: text) == outline) }

    static let malformed: [(text: String, sentence: String)] = [
        (
            "a: \"x\nb: y\n",
            "line 3: found unexpected end of stream, while scanning a quoted scalar that begins in line 1"
        ),
        ("a: 'x", "line 1: found unexpected end of stream (column 6)"),
        (
            "a: {b: c\nd: e\n",
            "line 2: did not find expected ',' or '}', while parsing a flow mapping that begins in line 1"
        ), ("a: ]", "line 1: did not find expected node content (column 4)"),
        ("a: b\n c: d", "line 2: mapping values are not allowed in this context (column 3)"),
        (
            "- a\nb: c",
            "line 2: did not find expected '-' indicator, while parsing a block collection that begins in line 1"
        ), ("  a: 1\nb: 2", "line 2: did not find expected <document start> (column 1)"),
        (": : :", "line 1: did not find expected key (column 1)"),
        ("a: - b", "line 1: block sequence entries are not allowed in this context (column 4)"),
        ("a: @b", "line 1: found character that cannot start any token (column 4)"),
        ("a: \"\\xzz\"", "line 1: did not find expected hexdecimal number (column 7)"),
        ("a: \"\\U00110000\"", "line 1: found invalid Unicode character escape code (column 7)"),
        ("a: !x!y b", "line 1: found undefined tag handle (column 4)"),
        ("%YAML 2.0\n---\na", "line 1: found incompatible YAML document (column 1)"),
        ("a: b\r\nc: \u{1}", "line 2: is not text: control characters are not allowed"),
        ("a: \u{FFFE}", "line 1: is not text: control characters are not allowed"),
    ]

    @Test("What is no YAML is refused in the parser's words, with the line", arguments: malformed)
    func refusal(text: String, sentence: String) { #expect(Self.outline(of: text) == "t: \(sentence)") }

    static let misshapen: [(text: String, sentence: String)] = [
        ("b: 1\na: 1\nc:\n  d: 1\n  d: 2\na: 2\nb: 2", "line 4: duplicate field 'd'"),
        ("b: 1\na: 1\na: 2\nb: 2\n", "line 2: duplicate field 'a', 'b'"),
        ("\u{E9}: 1\ne\u{301}: 2", "line 1: duplicate field '\u{E9}'"),
        ("a: 1\na: 2\nb: [", "line 4: did not find expected node content (column 1)"),
        ("a: 1\n---\nb: [", "has more than one YAML document; remove the '---' between the parts"),
        ("a: &a [1]\nb: *a", "line 2: YAML aliases are not supported; write out the value"),
        ("a: &a 1\n<<: *a", "line 2: YAML aliases are not supported; write out the value"),
        // An alias is told before everything else that is wrong.
        ("a: 1\na: 2\nb: *a", "line 3: YAML aliases are not supported; write out the value"),
        ("a: 1\n---\nb: 1\n---\n*a", "line 5: YAML aliases are not supported; write out the value"),
        (
            String(repeating: "[", count: 33) + String(repeating: "]", count: 33),
            "line 1: the document is nested more than 32 levels deep"
        ),
        (String(repeating: "[", count: 9000), "line 1: the document is nested more than 32 levels deep"),
        (String(repeating: "- ", count: 33), "line 1: the document is nested more than 32 levels deep"),
        (String(repeating: "{a: ", count: 900), "line 1: the document is nested more than 32 levels deep"),
    ]

    @Test("What would grow, is too deep or says a thing twice is refused", arguments: misshapen)
    func form(text: String, sentence: String) { #expect(Self.outline(of: text) == "t: \(sentence)") }

    @Test("A list or mapping has at most 4096 members")
    func counts() throws {
        func lines(_ count: Int, _ line: (Int) -> String) throws -> YAMLValue {
            try YAMLValue(parsing: (0..<count).map(line).joined(separator: "\n"), source: "t")
        }
        #expect(try lines(4096) { _ in "- x" }.items().count == 4096)
        #expect(try lines(4096) { "k\($0): x" }.members().count == 4096)
        #expect(throws: DocumentError("t", "has more than 4096 items")) { try lines(4097) { _ in "- x" }.items() }
        #expect(throws: DocumentError("t", "has more than 4096 fields")) { try lines(4097) { "k\($0): x" }.members() }
    }

    @Test("A text that readers would take for something else is written in quotes")
    func output() {
        let texts = [
            "a b", "k8s*", "*", "a: b", " a", "é", "a\nb", "", "null", "No", "12", "-1.5e3", "0x1F", "1:30", ".inf",
            "=",
            "2026-12-20", "2026-12-20 10:11:12.5 +02:00", "1.2.3", "nothing",
        ]
        let output = YAMLOutput.mapping([
            "texts": .list(texts.map(YAMLOutput.text)), "flag": .flag(true), "none": .list([]), "12": .mapping([:]),
        ])
        #expect(
            output.document == """
                12: {}
                flag: true
                none: []
                texts:
                - a b
                - k8s*
                - '*'
                - 'a: b'
                - ' a'
                - "\\xE9"
                - 'a

                  b'
                - ''
                - 'null'
                - 'No'
                - '12'
                - '-1.5e3'
                - '0x1F'
                - '1:30'
                - '.inf'
                - '='
                - '2026-12-20'
                - '2026-12-20 10:11:12.5 +02:00'
                - 1.2.3
                - nothing

                """)
    }
}
