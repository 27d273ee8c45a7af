import AccessOperations
import KeyModel
import PolicyText
import Testing

@Suite("The watch over stored policies")
struct PolicyWatchTests {
    @Test func `a doubtful statement is told once for each version`() throws {
        let text =
            "statements: [{id: a, effect: allow, principals: ['spiffe://example.org/a'], actions: [manageNodes]}]"
        var policy = try PolicyDocument.parse(text, name: "shop")
        policy.version = 1
        let warning =
            "statement a names manageNodes, which is not an action on keys: only a policy of the federation decides it"

        var watch = PolicyWatch()
        #expect(watch.look(at: [policy], of: "eu").map(\.warning) == [warning])
        #expect(watch.look(at: [policy], of: "eu").isEmpty)
        policy.version = 2
        #expect(watch.look(at: [policy], of: "eu").map(\.policy) == ["shop"])
    }
}
