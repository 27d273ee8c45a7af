import HTTPFormats
import KeyModel
import NIOHTTP1
import Testing
import VaultAPI

@Suite("The parameters and errors of the Vault API")
struct VaultParametersTests {
    private func parameters(_ body: String) throws -> VaultParameters { try VaultParameters(parsing: Array(body.utf8)) }

    @Test(arguments: ["", "null", "{}", " \r\n", "\u{FEFF}{}"])
    func `bodies without fields are alike`(body: String) throws {
        #expect(try parameters(body).text("a") == nil)
    }

    @Test func `numbers, booleans and lists may be strings`() throws {
        let given = try parameters(#"{"n": "7", "b": "true", "none": "", "list": "1, 2", "ttl": "1h", "s": 90}"#)
        #expect(try given.integer("n") == 7)
        #expect(try given.bool("b") == true)
        #expect(try given.integer("none") == nil)
        #expect(try given.integers("list") == [1, 2])
        #expect(try given.seconds("ttl") == 3600)
        #expect(try given.seconds("s") == 90)
    }

    @Test func `an empty list is an empty map, and no other list is a map`() throws {
        let given = try parameters(#"{"empty": [], "full": ["a"]}"#)
        #expect(try given.object("empty")?.text("a") == nil)
        #expect(try given.textMembers("empty")?.count == 0)
        #expect(throws: VaultError.self) { try given.object("full") }
        #expect(throws: VaultError.self) { try given.textMembers("full") }
    }

    @Test func `base64 may have line breaks and may be empty`() throws {
        let given = try parameters(#"{"wrapped": "YW\nJj\n", "empty": "", "wrong": "Y!Jj"}"#)
        #expect(try given.bytes("wrapped") == Array("abc".utf8))
        #expect(try given.bytes("empty") == [])
        #expect(throws: VaultError.self) { try given.bytes("wrong") }
    }

    @Test func `a malformed value is not read as another one`() throws {
        let given = try parameters(#"{"versions": "1 2", "paths": " a b ,c", "flag": true, "null": null, "empty": ""}"#)
        #expect(throws: VaultError.self) { try given.integers("versions") }
        #expect(try given.texts("paths") == ["a b", "c"])
        #expect(throws: VaultError.self) { try given.bytes("flag") }
        #expect(["null", "empty", "flag", "absent"].map(given.isBlank) == [true, true, false, false])
    }

    @Test(arguments: ["====", "YQ=a", "YQ===", "YWJj=", "YWJj====", "Y===", "YQ==YQ=="])
    func `misplaced padding is not base64`(text: String) throws {
        #expect(throws: VaultError.self) { try parameters(#"{"a": "\#(text)"}"#).bytes("a") }
    }

    @Test(arguments: [#"{"a": canary}"#, #"["canary"]"#, #"{"a": "canary"}"#, #"{"canary": 1, "canary": 2}"#])
    func `no error quotes the body`(body: String) throws {
        let error = #expect(throws: VaultError.self) { try parameters(body).integer("a") }
        let messages = try #require(error).messages.joined()
        #expect(!messages.contains("canary"))
    }

    @Test func `clients retry exactly the errors that can pass`() {
        let statuses = KMSError.Code.allCases.map { ($0, VaultError(KMSError($0, ""), answering: .write).status.code) }
        let retried = statuses.filter { $0.1 == 429 || $0.1 >= 500 }.map(\.0)
        let expected: [KMSError.Code] = [
            .generationConflict, .overloaded, .noLeader, .sealed, .auditUnavailable, .stale, .outcomeUnknown,
            .deadlineExceeded, .corruption, .internalError,
        ]
        #expect(retried == expected)
        #expect(Set(statuses.map(\.1)) == [400, 403, 429, 500, 503])
    }
}
