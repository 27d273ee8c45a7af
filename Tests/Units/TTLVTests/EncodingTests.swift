import Bytes
import TTLV
import Testing

func bytes(_ digits: String) -> [UInt8] { Hexadecimal.decode(digits.filter { $0 != " " }) ?? [] }

@Suite struct EncodingTests {
    private static let tag = TTLVTag(number: 0x420020)

    /// So many structures within each other.
    private static func nested(_ depth: Int) -> TTLVItem {
        (1..<depth).reduce(.structure(tag, [])) { inner, _ in .structure(tag, [inner]) }
    }

    private static let encodings: [(TTLVValue, String)] = [
        (.integer(-2), "02 00000004 fffffffe 00000000"),
        (.longInteger(.min), "03 00000008 80000000 00000000"),
        (.bigInteger([1, 0]), "04 00000008 00000000 00000100"),
        (.bigInteger([0x80]), "04 00000008 ffffffff ffffff80"),
        (.bigInteger([]), "04 00000008 00000000 00000000"),
        (.enumeration(0x8000_0001), "05 00000004 80000001 00000000"),
        (.boolean(true), "06 00000008 00000000 00000001"),
        (.text("Grüße"), "07 00000007 4772c3bc c39f6500"),
        (.text("\u{feff}\0"), "07 00000004 efbbbf00 00000000"),
        (.text(""), "07 00000000"),
        (.bytes([1, 2, 3, 4, 5, 6, 7, 8]), "08 00000008 01020304 05060708"),
        (.dateTime(-1), "09 00000008 ffffffff ffffffff"),
        (.interval(86400), "0a 00000004 00015180 00000000"),
        (.dateTimeExtended(1), "0b 00000008 00000000 00000001"),
        (.structure([.bytes(TTLVTag(number: 0x540001), [9])]), "01 00000010 540001 08 00000001 09000000 00000000"),
    ]

    @Test("Each type has the bytes that the specification prescribes", arguments: encodings)
    func encoding(value: TTLVValue, digits: String) throws {
        let item = TTLVItem(Self.tag, value)
        #expect(item.encoded == bytes("420020" + digits))
        #expect(try TTLVItem(parsing: bytes("420020" + digits)) == item)
    }

    @Test(
        "Wrong bytes are refused with their place",
        arguments: [
            ("", "byte 0 is cut off"),
            ("420020 02 000000", "byte 0 is cut off"),
            ("420020 08 00000001 01", "byte 0 is cut off"),
            ("420020 08 ffffffff", "byte 0 is cut off"),
            ("430020 08 00000000", "byte 0 has no tag"),
            ("420020 00 00000000", "byte 0 has an unknown type"),
            ("420020 0c 00000000", "byte 0 has an unknown type"),
            ("420020 02 00000008 00000000 00000001", "byte 0 has a length that does not fit"),
            ("420020 03 00000004 00000000 00000000", "byte 0 has a length that does not fit"),
            ("420020 04 00000000", "byte 0 has a length that does not fit"),
            ("420020 01 0000000c 420020 02 00000004 00000001 00000000", "byte 0 has a length that does not fit"),
            ("420020 02 00000004 00000001 00000001", "byte 0 is padded with other bytes"),
            ("420020 01 00000010 420020 06 00000008 00000000 00000002", "byte 8 is neither true nor false"),
            ("420020 01 00000010 420020 07 00000003 eda08000 00000000", "byte 8 is not UTF-8"),
            ("420020 01 00000008 420020 08 00000008 00000000 00000000", "byte 8 is cut off"),
            ("420020 08 00000000 420020 08 00000000", "byte 8 follows the message"),
        ])
    func refusal(digits: String, cause: String) {
        let error = #expect(throws: TTLVError.self) { try TTLVItem(parsing: bytes(digits)) }
        #expect(error?.description.contains(cause) == true)
    }

    @Test("16 levels and 1 MiB are read, and no more") func limits() throws {
        #expect(try TTLVItem(parsing: Self.nested(16).encoded) == Self.nested(16))
        #expect(throws: TTLVError.tooDeep(limit: 16)) { try TTLVItem(parsing: Self.nested(17).encoded) }
        let content = [UInt8](repeating: 1, count: (1 << 20) - 8)
        #expect(try TTLVItem(parsing: TTLVItem.bytes(.data, content).encoded).bytes() == content)
        #expect(throws: TTLVError.tooLong(limit: 1 << 20)) {
            try TTLVItem(parsing: TTLVItem.bytes(.data, content + [1]).encoded)
        }
    }

    @Test("The first 8 bytes tell a message's length, or refuse it") func framing() throws {
        func length(_ digits: String) throws -> Int? {
            try TTLVItem.messageLength(startingWith: ([0] + bytes(digits)).dropFirst(), tag: .requestMessage)
        }
        #expect(try length("420078 01 000000") == nil)
        #expect(try length("420078 01 000ffff8 42") == 1 << 20)
        #expect(throws: TTLVError.tooLong(limit: 1 << 20)) { try length("420078 01 00100000") }
        for wrong in ["42007b 01 00000008", "420078 08 00000008", "420078 01 00000009", "474554 20 2f204854"] {
            #expect(throws: TTLVError.self) { try length(wrong) }
        }
    }

    @Test("Texts that only Unicode calls equal differ") func texts() {
        #expect(TTLVItem.text(.nameValue, "\u{e9}") != TTLVItem.text(.nameValue, "e\u{301}"))
    }

    @Test("A field that is absent, repeated, of another type or unknown is named") func access() throws {
        let name = TTLVItem.text(.nameValue, "a")
        let item = TTLVItem.structure(.name, [name, nil, name, TTLVItem(.nameType, .enumeration(3))])
        #expect(try item.all(.nameValue) == [name, name])
        #expect(try item.optional(.data) == nil)
        #expect(throws: TTLVError.missing(.data, within: .name)) { try item.required(.data) }
        #expect(throws: TTLVError.repeated(.nameValue, within: .name)) { try item.optional(.nameValue) }
        #expect(throws: TTLVError.wrongType(.nameValue, found: .text, expected: .bytes)) { try name.bytes() }
        #expect(throws: TTLVError.wrongType(.nameValue, found: .text, expected: .structure)) { try name.all(.data) }
        #expect(throws: TTLVError.unknownValue(.nameType)) {
            try item.required(.nameType).enumeration(as: KMIPNameType.self)
        }
    }

    @Test("No way to print an item shows a value") func secrecy() {
        let values: [TTLVValue] = [.text("hunter2"), .bytes([201, 202]), .bigInteger([201]), .integer(201)]
        let item = TTLVItem.structure(.keyValue, values.map { TTLVItem(.keyMaterial, $0) })
        var shown = "\(item) \(item.value) \(values) \(String(reflecting: item)) \(String(reflecting: values))"
        dump(item, to: &shown)
        dump(values, to: &shown)
        #expect(shown.contains("Key Value {Key Material: Text String, "))
        #expect(!shown.contains("hunter2") && !shown.contains("201"))
    }
}
