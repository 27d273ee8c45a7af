import Files
import Testing

@Suite("Text files")
struct TextFileTests {
    private static let text = "id: käse 😀\r\n"

    private static func bytes(_ units: [UInt16], isLittleEndian: Bool) -> [UInt8] {
        units.flatMap { isLittleEndian ? [UInt8($0 & 0xFF), UInt8($0 >> 8)] : [UInt8($0 >> 8), UInt8($0 & 0xFF)] }
    }

    static let forms: [(name: String, bytes: [UInt8])] = [
        ("UTF-8", Array(text.utf8)), ("UTF-8 with its mark", [0xEF, 0xBB, 0xBF] + text.utf8),
        ("UTF-16, little end first", bytes([0xFEFF] + text.utf16, isLittleEndian: true)),
        ("UTF-16, big end first", bytes([0xFEFF] + text.utf16, isLittleEndian: false)),
    ]

    @Test(arguments: forms)
    func `every form with a byte-order mark gives the same text`(name: String, bytes: [UInt8]) throws {
        #expect(try TextFile.decode(bytes, source: "t", droppingMark: true) == Self.text, "\(name)")
    }

    private static func decode(_ bytes: [UInt8], inPiecesOf size: Int) throws -> [UInt8] {
        var decoder = TextDecoder(source: "t")
        var text: [UInt8] = []
        for start in stride(from: 0, to: bytes.count, by: size) {
            text += try decoder.add(bytes[start...].prefix(size))
        }
        return text + (try decoder.finish())
    }

    @Test(arguments: forms)
    func `every form gives the same text in pieces of any size`(name: String, bytes: [UInt8]) throws {
        for size in 1...bytes.count {
            #expect(try Self.decode(bytes, inPiecesOf: size) == Array(Self.text.utf8), "\(name), \(size)")
        }
    }

    @Test func `a mark of UTF-16 within UTF-8 is refused with its line, wherever a piece begins`() {
        let bytes = Array("one\ntwo\nthree\n".utf8) + [0xFF, 0xFE] + Array("four and five".utf8)
        for size in 1...bytes.count {
            #expect(throws: LocatedError("t: line 4", "is not UTF-8 text; save the file as UTF-8")) {
                try Self.decode(bytes, inPiecesOf: size)
            }
        }
    }

    @Test func `UTF-8 stays byte for byte, with its mark`() throws {
        let bytes = [0xEF, 0xBB, 0xBF] + Array("a".utf8)
        #expect(Array(try TextFile.decode(bytes, source: "t").utf8) == bytes)
    }

    static let refusals: [(bytes: [UInt8], sentence: String)] = [
        ([0xFF, 0xFE, 0, 0, 0x61, 0, 0, 0], "t: is UTF-32 text; save it as UTF-8"),
        ([0xFF, 0xFE, 0x61], "t: begins like UTF-16 text, but is not valid UTF-16; save it as UTF-8"),
        (
            [0xFF, 0xFE, 0x00, 0xD8, 0x61, 0x00],
            "t: begins like UTF-16 text, but is not valid UTF-16; save it as UTF-8"
        ),
        (Array("a: 1\nb: k".utf8) + [0xE4] + Array("se".utf8), "t: line 2: is not UTF-8 text; save the file as UTF-8"),
        (
            [0x30, 0x82, 0x01, 0x00],
            "t: is not UTF-8 text, and looks like DER or PKCS #12; convert each certificate or key to PEM with openssl"
        ),
        ([0x61, 0, 0xE4, 0], "t: is not UTF-8 text, and may be UTF-16 without a byte-order mark; save it as UTF-8"),
    ]

    @Test(arguments: refusals)
    func `what is no text, or not plainly one, is refused with what to do`(bytes: [UInt8], sentence: String) {
        let error = #expect(throws: LocatedError.self) { try TextFile.decode(bytes, source: "t") }
        #expect(error?.description == sentence)
    }

    @Test func `a file that is not there or too long is named`() throws {
        let missing = #expect(throws: LocatedError.self) { try TextFile.read("/nowhere/a.yaml", limit: 10) }
        #expect(missing?.description == "/nowhere/a.yaml: cannot be opened: No such file or directory")
        let long = #expect(throws: LocatedError.self) { try TextFile.read(#filePath, limit: 10) }
        #expect(long?.problem == "has more than 10 bytes")
    }
}
