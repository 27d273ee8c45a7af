import KeyModel
import Testing

@Suite("Whose evidence counts")
struct AncestryTests {
    private let own = MarkID(high: 0, low: 1)
    private let other = MarkID(high: 0, low: 2)

    @Test(arguments: [true, false])
    func `that of the federation and of those whose backups it has restored`(isCopy: Bool) {
        let saved = Trail(marks: [Trail.Mark(id: other, term: 1, first: 1, last: 2)])
        let restored = KnownHistory().restoring(directory: saved, into: Trail())
        let ancestry = Ancestry(own: own, ledgers: [restored.ledger])
        for root in [own, other] { #expect(ancestry.standing(of: Provenance(root: root, isCopy: isCopy)) == .kin) }
    }

    @Test func `that of another federation only on an operator's word`() {
        #expect(Ancestry(own: own).standing(of: Provenance(root: other)) == .stranger)
        #expect(Ancestry(own: own, replacesAnother: true).standing(of: Provenance(root: other)) == .kin)
    }

    @Test func `that of a copy never`() {
        for ancestry in [Ancestry(own: own), Ancestry(own: nil), Ancestry(own: own, replacesAnother: true)] {
            #expect(ancestry.standing(of: Provenance(root: other, isCopy: true)) == .copy)
        }
    }
}
