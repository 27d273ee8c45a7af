import Files
import Foundation
import Glibc
import TestSupport
import Testing
import Verification

@Suite("The search for canaries")
struct CanarySearchTests {
    private static func pattern(_ text: String) throws -> CanarySearch.Pattern {
        try #require(CanarySearch.Pattern(label: text, bytes: Array(text.utf8)))
    }

    private static func offsets(_ patterns: [String], in text: String) throws -> [Int] {
        let search = CanarySearch(patterns: try patterns.map(pattern))
        return Array(text.utf8).withUnsafeBytes { search.hits(in: $0).map(\.offset) }
    }

    @Test func `every place is found, overlapping ones too`() throws {
        #expect(try Self.offsets(["abab", "babx"], in: "abababx") == [0, 2, 3])
        #expect(try Self.offsets(["needle"], in: "needl") == [])
        #expect(try Self.offsets(["needle"], in: "a needle") == [2])
        #expect(try Self.offsets(["needle"], in: "") == [])
        #expect(try Self.offsets(["last", "lastly"], in: "at last") == [3])
    }

    @Test func `what is too short to mean anything is no pattern`() {
        #expect(CanarySearch.Pattern(label: "abc", bytes: [1, 2, 3]) == nil)
    }

    @Test func `a secret is looked for raw, in hexadecimal and in base64`() {
        let texts = CanarySearch.patterns(label: "x", secret: [0xfb, 0xff, 0x00, 0x10, 0xab]).map {
            String(decoding: $0.bytes, as: UTF8.self)
        }
        #expect(texts.count == 5)
        #expect(texts[1] == "fbff0010ab")
        #expect(texts[2] == "FBFF0010AB")
        #expect(texts[3] == "+/8AEK")
        #expect(texts[4] == "-_8AEK")
    }

    @Test(arguments: 0..<5)
    func `in base64 a secret is found wherever it stands in something longer`(before: Int) throws {
        let secret = (0..<16).map { UInt8(truncatingIfNeeded: $0 * 37 + 11) }
        let longer = [UInt8](repeating: 0xA5, count: before) + secret + [0x5A, 0x5A]
        let text = Data(longer).base64EncodedString()
        let search = CanarySearch(patterns: CanarySearch.patterns(label: "x", secret: secret))
        #expect(Array(text.utf8).withUnsafeBytes { search.hits(in: $0).count } > 0)
        let other = Data([UInt8](repeating: 0xA5, count: before) + secret.reversed()).base64EncodedString()
        #expect(Array(other.utf8).withUnsafeBytes { search.hits(in: $0).count } == 0)
    }

    @Test func `files of a tree are searched across the borders of pieces, each place once, and names count`() throws {
        let scratch = try TemporaryFolder()
        try PrivateFile.makeDirectory("\(scratch.path)/a/canary-name")
        let border = (1 << 20) - 3
        let text = String(repeating: ".", count: border) + "canary-text" + String(repeating: ".", count: 2 << 20)
        try PrivateFile.write(text, to: "\(scratch.path)/a/large")
        try PrivateFile.write("nothing", to: "\(scratch.path)/a/small")
        let search = CanarySearch(patterns: [try Self.pattern("canary-text"), try Self.pattern("canary-name")])
        var findings = CanaryFindings()
        try search.search(scratch.path, into: &findings)
        #expect(findings.files == 2)
        #expect(findings.bytes == text.utf8.count + 7)
        #expect(findings.hits.map(\.offset) == [nil, border])
        #expect(findings.hits.map(\.label) == ["canary-name", "canary-text"])
    }

    @Test func `a search that needs one hit ends with the first file that has one`() throws {
        let scratch = try TemporaryFolder()
        for (name, text) in [("a", "nothing"), ("b", "canary"), ("c", "canary")] {
            try PrivateFile.write(text, to: "\(scratch.path)/\(name)")
        }
        var findings = CanaryFindings(needsAll: false)
        try CanarySearch(patterns: [try Self.pattern("canary")]).search(scratch.path, into: &findings)
        #expect(findings.hits.map(\.path) == ["\(scratch.path)/b"])
    }

    @Test func `a tree that is not there is clean`() throws {
        var findings = CanaryFindings()
        try CanarySearch(patterns: []).search("/nonexistent/claviger", into: &findings)
        #expect(findings == CanaryFindings())
    }
}
