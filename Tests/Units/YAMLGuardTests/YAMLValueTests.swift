import Testing
import YAMLGuard

@Suite("Values of documents")
struct YAMLValueTests {
    /// Reads `{list: […], map: {name, size}}` and gives the sentence that refuses the text.
    private static func complaint(about text: String) -> String? {
        do {
            let fields = try YAMLValue(parsing: text, source: "t").fields("list", "map")
            _ = try fields.optional("list")?.texts()
            let map = try fields.optional("map")?.fields("name", "size")
            _ = try map?.optional("name")?.text()
            _ = try map?.optional("size")?.integer(in: 1...9)
            return nil
        } catch {
            return error.description
        }
    }

    @Test(
        "Ordinary forms of YAML and JSON are read",
        arguments: [
            "list: [a, b]\nmap: {name: x}\n", "\u{FEFF}list: [a]\nmap: {name: x}\n",
            "list: [a]\r\nmap:\r\n  name: x\r\n",
            "list: [a]\rmap:\r  name: x\r", "---\nlist: [a]\n...\n", "# why\nlist:\n- a\n- b\n",
            #"{"list": ["a", "b\/c"], "map": {"name": "\u00e9", "size": 3}}"#, #"{"list":["a"],"map":{"size":"3"}}"#,
            "{\n\t\"list\": [\n\t\t\"a\"\n\t],\n\t\"map\": {\"name\": \"x\"}\n}\n", "map: {name: 'null', size: 1}",
        ])
    func ordinary(text: String) { #expect(Self.complaint(about: text) == nil) }

    static let refusals: [(text: String, sentence: String)] = [
        ("", "t: is empty"), ("# nothing\n", "t: is empty"), ("list", "t: expected a mapping"),
        ("lsit: [a]", "t: line 1: lsit: unknown field; did you mean 'list'? expected one of: list, map"),
        ("elsewhere: 1", "t: line 1: elsewhere: unknown field; expected one of: list, map"),
        ("map:\n  Name: x", "t: line 2: map.Name: unknown field; did you mean 'name'? expected one of: name, size"),
        ("list: [a]\nmap:\n", "t: line 2: map: is empty"),
        ("map: {name: }", "t: line 1: map.name: is empty"), ("map: {name: \"\"}", "t: line 1: map.name: is empty"),
        (
            "map:\n  name: ~",
            "t: line 2: map.name: is null; omit the field, or write '~' in quotes if that is its value"
        ),
        (
            "list: [a, null]",
            "t: line 1: list[1]: is null; omit the field, or write 'null' in quotes if that is its value"
        ),
        ("list: a", "t: line 1: list: expected a list, such as [a, b]"),
        ("list: [a, a]", "t: line 1: list[1]: 'a' is listed twice"),
        ("map: {size: 10}", "t: line 1: map.size: '10' is not a whole number from 1 to 9"),
        ("list: [a]\n\"list\": [b]", "t: line 1: duplicate field 'list'"),
        ("list: &a [b]\nmap: *a", "t: line 2: YAML aliases are not supported; write out the value"),
        ("list: [a]\n---\nlist: [b]", "t: has more than one YAML document; remove the '---' between the parts"),
        ("l\u{0}i\u{0}", "t: contains zero bytes, so it may be UTF-16 without a byte-order mark; save it as UTF-8"),
        (
            "list: [a\nmap: {name: x}",
            "t: line 2: did not find expected ',' or ']', while parsing a flow sequence that begins in line 1"
        ),
    ]

    @Test("What says nothing or is malformed is refused with its line", arguments: refusals)
    func refusal(text: String, sentence: String) { #expect(Self.complaint(about: text) == sentence) }

    static let lookAlikes: [(text: String, sentence: String)] = [
        (
            "```yaml\nlist: [a]\n```\n",
            "t: line 1: this line is a Markdown fence; keep only the text between the fences"
        ),
        ("list: [a]\n```\n", "t: line 2: this line is a Markdown fence; keep only the text between the fences"),
        ("map:\n\tname: x\n", "t: line 2: this line is indented with a tab; YAML requires spaces"),
        ("map:\n  name: x\n\tsize: 1\n", "t: line 3: this line is indented with a tab; YAML requires spaces"),
        (
            "{\n\t\"list\": [\"a\"]\n\t\"map\": {\"name\": \"x\"}\n}\n",
            "t: line 3: did not find expected ',' or '}', while parsing a flow mapping that begins in line 1"
        ),
        ("// why\n{\"list\": [\"a\"]}", "t: line 1: a comment begins with '#', not with '//'"),
        (
            #"{"list": ["\ud83d\ude00"]}"#,
            "t: line 1: a character is written as two escapes, which only JSON allows; write the character itself"
        ),
        (
            "list:\u{A0}[a]\nmap: {name: x}\n",
            "t: line 1: this line contains a no-break space (U+00A0); replace it with the plain ASCII character"
        ),
        (
            "map: {name\u{A0}: x}",
            "t: line 1: map.name\u{A0}: unknown field with a no-break space (U+00A0); did you mean 'name'? "
                + "expected one of: name, size"
        ),
        (
            "map: {size: “3”}",
            "t: line 1: map.size: '“3”' is not a whole number from 1 to 9; the value contains a typographic quotation "
                + "mark (U+201C)"
        ),
    ]

    @Test("Signs that nobody sees are named", arguments: lookAlikes)
    func lookAlike(text: String, sentence: String) { #expect(Self.complaint(about: text) == sentence) }

    @Test("A sentence stays one line of a bearable length, whatever the document has")
    func bounded() throws {
        let long = String(repeating: "x\\n", count: 40_000)
        let sentence = try #require(Self.complaint(about: "map: {\"\(long)\": 1}"))
        #expect(sentence.utf8.count < 3000 && !sentence.contains("\n"))
        let value = try #require(Self.complaint(about: "map: {size: \"\(long)\"}"))
        #expect(value.utf8.count < 3000 && !value.contains("\n"))
        // Terminals take U+009B for the beginning of a command.
        #expect(
            Self.complaint(about: #"map: {size: "\x9b2J"}"#)
                == "t: line 1: map.size: ' 2J' is not a whole number from 1 to 9")
    }
}
