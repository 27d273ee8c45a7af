import KeyModel
import Testing

@Suite("Rules for generated secrets")
struct SecretRuleTests {
    private static let printable = [UInt8](0x21...0x7e)

    private static func rule(length: Int, characters: Int) throws -> SecretRule {
        try SecretRule(length: length, alphabet: String(decoding: printable.prefix(characters), as: UTF8.self))
    }

    private static func code(length: Int, alphabet: String) -> KMSError.Code? {
        do throws(KMSError) {
            _ = try SecretRule(length: length, alphabet: alphabet)
            return nil
        } catch {
            return error.code
        }
    }

    /// The source gives each byte once, the highest first, so a value of the usable bytes shows how they are spread.
    @Test(arguments: 2...94) func `every character stands for equally many bytes`(characters: Int) throws {
        let share = 256 / characters
        let rule = try Self.rule(length: share * characters, characters: characters)
        var next = UInt8.max
        let value = try rule.value { (count: Int) throws(KMSError) -> [UInt8] in
            var bytes: [UInt8] = []
            for _ in 0..<count {
                bytes.append(next)
                next &-= 1
            }
            return bytes
        }
        let expected = Self.printable.prefix(characters).flatMap { [UInt8](repeating: $0, count: share) }
        #expect(value.utf8.sorted() == expected)
    }

    @Test func `a source without usable bytes is an error, and no short value`() throws {
        let rule = try Self.rule(length: 8, characters: 10)
        let value = try? rule.value { (count: Int) throws(KMSError) -> [UInt8] in
            [UInt8](repeating: 255, count: count)
        }
        #expect(value == nil)
    }

    @Test(arguments: [(3, "ab"), (1025, "ab"), (8, ""), (8, "a"), (8, "aba"), (8, "a b"), (8, "ab\n"), (8, "ab\u{e9}")])
    func `a rule that is too weak, uneven or unprintable is refused`(length: Int, alphabet: String) {
        #expect(Self.code(length: length, alphabet: alphabet) == .invalidRequest)
    }

    @Test func `the order of the alphabet does not matter, and a body has only one`() throws {
        let rule = try SecretRule(length: 4, alphabet: "ba")
        #expect(rule.body == [1, 0, 4, 0, 2, 0x61, 0x62])
        #expect(SecretRule(body: rule.body) == rule)
        #expect(SecretRule(body: [1, 0, 4, 0, 2, 0x62, 0x61]) == nil)
    }

    @Test(arguments: [(4, 2, 4), (8, 10, 26), (32, 62, 190), (64, 16, 256), (1024, 94, 6711)])
    func `the entropy is rounded down`(length: Int, characters: Int, bits: Int) throws {
        #expect(try Self.rule(length: length, characters: characters).bits == bits)
    }

    @Test func `the built-in rules are valid, and never change`() throws {
        let alphanumeric = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
        let expected = [
            try SecretRule(length: 32, alphabet: alphanumeric),
            try SecretRule(length: 64, alphabet: "0123456789abcdef"),
        ]
        let names = SecretRule.builtIn.map(\.name)
        let rules = SecretRule.builtIn.map(\.rule)
        #expect(names == ["default", "hex"])
        #expect(rules == expected)
    }
}
