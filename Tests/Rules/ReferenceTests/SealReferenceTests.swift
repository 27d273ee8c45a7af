import Sealing
import Testing

@Suite("docs/reference/seals.md")
struct SealReferenceTests {
    private static func refusal(of text: String) -> String? {
        do {
            _ = try SealDefinition.parse(text, source: "seals.yaml")
            return nil
        } catch {
            return "\(error)"
        }
    }

    @Test("The page's example is valid, and its table has every key")
    func keys() throws {
        let page = try ReferencePage("reference/seals.md")
        let example = try #require(page.examples.first).text
        #expect(Self.refusal(of: example) == nil)
        let known = KeyProbe.keys(in: example, refusal: Self.refusal).compactMap { $0.split(separator: ".").last }
        let listed = page.keys.compactMap { $0.split(separator: ".").last }
        #expect(Set(known).count == 15 && Set(known).subtracting(listed) == ["seals"])
    }

    @Test("The example of key services is valid, and its page has exactly their fields")
    func keyServices() throws {
        let page = try ReferencePage("reference/key-services.md")
        let example = try #require(page.examples.first).text
        #expect(Self.refusal(of: example) == nil)
        let paths = KeyProbe.keys(in: example, refusal: Self.refusal).map { $0.split(separator: ".") }
        let known = Set(paths.filter { $0.count == 4 }.map { String($0[3]) })
        #expect(known == page.keys)
    }

    @Test("The packaged file names no seal") func packaged() throws {
        #expect(try SealDefinition.parse(ReferencePage.file("packaging/seals.yaml"), source: "").isEmpty)
    }

    @Test(
        "Mistakes are refused with their place",
        arguments: [
            ("a: {}", "seals.a: a seal must have exactly one of"),
            ("a: {escrow: /k, passphraseFile: /p}", "seals.a: a seal must have exactly one of"),
            ("a: {escrow: k}", "seals.a.escrow: 'k' is not an absolute path"), ("A: {escrow: /k}", "a seal's name"),
            ("passphrase: {escrow: /k}", "is reserved"), ("a: {pkcs11: {module: /m}}", "'token' is missing"),
            ("a: {pkcs11: {pin: '1234'}}", "seals.a.pkcs11.pin: unknown field"),
            ("a: {escrow: \"/k\\0\"}", "zero byte"),
            ("a: {pkcs11: {module: /m, token: t, pinFile: /p}}", "'key' is missing"),
            ("a: {pkcs11: {module: /m, token: t, id: 1}}", "seals.a.pkcs11.id: an id must have"),
        ])
    func mistakes(seals: String, cause: String) {
        #expect(Self.refusal(of: "seals: {\(seals)}")?.contains(cause) == true)
    }
}
