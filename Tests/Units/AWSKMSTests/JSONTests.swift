import StrictJSON
import Testing

@Suite("JSON from bytes")
struct JSONTests {
    @Test(arguments: [
        "", "{", "[1,]", "01", "1.", "-", "tru", "{} {}", #"{"a":1,"\u0061":2}"#, #""\ud800""#, #""\udc00\ud800""#,
        #""\x""#, #""\u12""#, "\"\n\"", String(repeating: "[", count: 33) + String(repeating: "]", count: 33),
    ])
    func `malformed and ambiguous texts are refused`(text: String) {
        #expect(throws: JSONError.self) { try JSON(parsing: Array(text.utf8)) }
    }

    @Test func `escapes are read, and what needs them is written with them`() throws {
        let value = try JSON(parsing: Array(#" { "a" : [ -1.5e+3, true, null, "\ud83d\udd11\/\"\\\n" ] } "#.utf8))
        #expect(String(decoding: value.bytes, as: UTF8.self) == #"{"a":[-1.5e+3,true,null,"🔑/\"\\\u000a"]}"#)
    }

    @Test func `names that only Unicode calls equal stay apart`() throws {
        let value = try JSON(parsing: Array(#"{"\u00e9":"composed","e\u0301":"decomposed"}"#.utf8))
        #expect(value["\u{e9}"]?.text == "composed")
        #expect(value["e\u{301}"]?.text == "decomposed")
    }
}
