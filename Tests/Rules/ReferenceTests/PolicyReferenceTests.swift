import KeyModel
import PolicyText
import Testing

@Suite("docs/reference/policies.md")
struct PolicyReferenceTests {
    private static func refusal(of text: String) -> String? {
        do {
            _ = try PolicyDocument.parse(text, name: "shop")
            return nil
        } catch {
            return error.message
        }
    }

    @Test("Every example is what the page says")
    func examples() throws {
        let page = try ReferencePage("reference/policies.md")
        #expect(page.examples.count > 6 && page.examples.contains { $0.refusal != nil })
        for example in page.examples {
            #expect(Self.refusal(of: example.text) == example.refusal, "line \(example.line)")
        }
    }

    @Test("The page has every key, action and group that is known, and no other")
    func keys() throws {
        let page = try ReferencePage("reference/policies.md")
        let good = page.examples.filter { $0.refusal == nil }.map(\.text)
        let known = good.reduce(into: Set<String>()) { $0.formUnion(KeyProbe.keys(in: $1, refusal: Self.refusal)) }
        #expect(known.count > 10)
        let described = Action.allCases.filter { $0.scope == .secret || $0.scope == .tenant }
        let words = known.union(ActionGroup.allCases.map(\.rawValue)).union(described.map(\.rawValue))
        #expect(words.subtracting(page.keys).sorted() == [])
        #expect(page.keys.subtracting(words).sorted() == [])
        let text = try ReferencePage.file("docs/reference/policies.md")
        for group in ActionGroup.allCases {
            let actions = group.actions.map { "`\($0.rawValue)`" }.joined(separator: ", ")
            #expect(text.contains("| `\(group.rawValue)` | \(actions) |"))
        }
    }
}
