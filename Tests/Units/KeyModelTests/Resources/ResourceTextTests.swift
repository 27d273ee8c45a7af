import InMemoryTables
import KeyModel
import Testing

@Suite("The texts of resources")
struct ResourceTextTests {
    private static let names = [
        "orders", "a/b", "=", "-", "a b", "a; delete token -/x at generation 9", "e\u{301}", "\u{301},",
        String(repeating: " ", count: ResourceLimits.nameBytes),
    ]

    private func deletions(summary: String, _ changes: [ResourceChange]) -> [RepeatedChange] {
        let notes = changes.compactMap { $0.auditNote(kinds: .withSamples) { $0 } }
        let effect = ([ResourceChange.effect(summary: summary)] + notes).joined(separator: "; ")
        return RepeatedChange.deletions(inEffect: effect, kinds: .withSamples)
    }

    @Test(arguments: names) func `a redo reads every name back from an audit record`(name: String) throws {
        for tenant in [nil, try TenantName(String(repeating: "t", count: 63))] {
            let id = ResourceID(kind: ResourceKind.sampleToken.number, tenant: tenant, name: name)
            let expected = RepeatedChange.deleteResource(id, generation: .max)
            let changes: [ResourceChange] = [
                .put(Resource(id), expectedGeneration: 1), .delete(id, expectedGeneration: .max),
                .delete(id, expectedGeneration: 0), .require(id, expectedGeneration: 1),
            ]
            #expect(deletions(summary: name, changes) == [expected])
            #expect(RepeatedChange(text: expected.text) == expected)
            #expect(expected.text.utf8.count < RepeatedChange.longestList && !expected.text.utf8.contains(0x2c))
        }
    }

    @Test func `a caller's text in another record is not taken for a deletion`() {
        let effect = "version 1 destroyed; delete token -/x at generation 9"
        #expect(RepeatedChange.deletions(inEffect: effect, kinds: .withSamples) == [])
    }

    @Test(arguments: ["a", "/a", "-/", "A/a", "-/a b", "-/=YQ", "-/=IA=", "-/=_w", "-/=Cg"])
    func `a path that no id has is not read`(path: String) {
        #expect(ResourceID(kind: ResourceKindNumber(1), path: path) == nil)
    }
}
