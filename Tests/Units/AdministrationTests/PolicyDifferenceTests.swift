import Administration
import Testing

@Suite("The policy of a topology beside the stored ones")
struct PolicyDifferenceTests {
    private static let tills = "{id: tills, effect: allow, principals: [spiffe://a.example/till], actions: [use]}"
    private static let eve = "{id: eve, effect: forbid, principals: [spiffe://a.example/eve], actions: [use]}"

    private func document(_ statements: String...) -> String { "statements: [\(statements.joined(separator: ", "))]" }

    @Test func `comments, the order and other policies make no difference`() {
        let wanted = document(Self.tills, Self.eve) + " # Reviewed in May."

        #expect(PolicyDifference.between(wanted, and: [("topology", document(Self.eve, Self.tills))]) == nil)
        #expect(PolicyDifference.between(wanted, and: [("a", document(Self.eve)), ("b", document(Self.tills))]) == nil)
        #expect(PolicyDifference.between(document(Self.eve), and: [("a", document(Self.eve, Self.tills))]) == nil)
    }

    @Test func `a new or changed statement is named`() {
        let stored = [(name: "topology", document: document(Self.tills))]
        let changed = Self.tills.replacing("[use]", with: "[encrypt]")

        #expect(
            PolicyDifference.between(document(Self.tills, Self.eve), and: stored)
                == "no stored policy has its statement eve")
        #expect(PolicyDifference.between(document(changed), and: stored) == "no stored policy has its statement tills")
    }

    @Test func `a statement that the topology has dropped is named`() {
        let difference = PolicyDifference.between(
            document(Self.eve), and: [("topology", document(Self.eve, Self.tills))])

        #expect(difference == "the stored policy topology also has the statement tills")
    }

    @Test func `a text that is no policy is not in force`() {
        let difference = PolicyDifference.between("statemnts: []", and: [("topology", document(Self.eve))])

        #expect(difference?.hasPrefix("it cannot be compared") == true)
    }
}
