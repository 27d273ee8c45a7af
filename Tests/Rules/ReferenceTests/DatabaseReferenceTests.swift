import DatabaseServing
import Testing

@Suite("docs/reference/database-file.md")
struct DatabaseReferenceTests {
    @Test("The page has exactly the fields of the file, and its example is valid")
    func fields() throws {
        let page = try ReferencePage("reference/database-file.md")
        let example = try #require(page.examples.first).text
        _ = try ServingConfiguration.parse(example, source: "example")
        let known = KeyProbe.keys(in: example) { text in
            do {
                _ = try ServingConfiguration.parse(text, source: "example")
                return nil
            } catch {
                return "\(error)"
            }
        }
        #expect(known.sorted() == page.keys.sorted())
    }
}
