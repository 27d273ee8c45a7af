import KubernetesRewrite
import StrictJSON
import Testing

struct PruningSchemaTests {
    private static let preserving = #""x-kubernetes-preserve-unknown-fields": true"#

    /// Each pair has the schemas of `spec`. The first keeps more than the second.
    @Test(arguments: [
        (#""properties": {"a": {}, "b": {}}"#, #""properties": {"a": {}}"#),
        (#""properties": {"a": {"properties": {"b": {}}}}"#, #""properties": {"a": {}}"#),
        (#""properties": {"a": {"nullable": true}}"#, #""properties": {"a": {}}"#),
        (#""properties": {"\u00e9": {}, "e\u0301": {}}"#, #""properties": {"\u00e9": {}}"#),
        (#""items": {"properties": {"a": {}}}"#, #""items": {}"#),
        (#""additionalProperties": {}"#, #""properties": {"a": {}}"#),
        (#""additionalProperties": {"properties": {"a": {}}}"#, #""additionalProperties": true"#),
        (preserving, #""properties": {"a": {"items": {}}}"#),
        (preserving, #""additionalProperties": {}"#),
        (preserving, preserving + #", "properties": {"a": {}}"#),
        (preserving + #", "items": {}"#, #""items": {"properties": {"a": {}}}"#),
    ])
    func onlyTheWiderSchemaKeepsAllOfTheOther(wider: String, narrower: String) throws {
        let wide = try schema(ofSpec: wider)
        let narrow = try schema(ofSpec: narrower)

        #expect(wide.keepsAll(of: narrow))
        #expect(!narrow.keepsAll(of: wide))
        #expect(wide.keepsAll(of: wide))
        #expect(narrow.keepsAll(of: narrow))
    }

    @Test func metadataIsKeptOnlyByResources() throws {
        let declared = try PruningSchema(root: JSON(parsing: Array(#"{"properties": {"metadata": {}}}"#.utf8)))
        let embedded = try schema(ofSpec: #""x-kubernetes-embedded-resource": true"#)

        #expect(PruningSchema(root: nil).keepsAll(of: declared))
        #expect(try !schema(ofSpec: "").keepsAll(of: embedded))
    }

    private func schema(ofSpec members: String) throws -> PruningSchema {
        PruningSchema(root: try JSON(parsing: Array(#"{"properties": {"spec": {\#(members)}}}"#.utf8)))
    }
}
