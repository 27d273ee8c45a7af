import Audit
import KeyModel
import Testing

@Suite("Notes and details of a record")
struct AuditDetailTests {
    private func record(_ action: String, effect: String, notes: [AuditEffect] = []) -> AuditRecord {
        var record = AuditRecord(time: 1, action: action, decision: .allow, outcome: .done, node: "a", region: "r")
        record.effect = AuditEffect(parsing: effect, action: record.action)
        record.notes = notes
        return record
    }

    @Test(
        "Notes stand where they change neither the activity nor the reason",
        arguments: [
            ("tagKey", "", "generation 2"), ("putPolicy", "policy p", "policy p; generation 2"),
            ("putPolicy", "policy p deleted", "generation 2; policy p deleted"),
            ("putPolicy", "policy deleted", "policy deleted; generation 2"),
            ("destroyKey", "reason: a; b", "generation 2; reason: a; b"),
            (
                "destroyKey", "version 1 destroyed; reason: \u{301}",
                "version 1 destroyed; generation 2; reason: \u{301}"
            ),
            (
                "destroyKey", "request 1f has 0 of 2 approvals: reason: a",
                "request 1f has 0 of 2 approvals; generation 2; reason: a"
            ),
            (
                "deactivateKey", "reason: a [cut; 900 bytes in all]", "generation 2; reason: a [cut; 900 bytes in all]"
            ),
        ])
    func placeOfNotes(action: String, effect: String, expected: String) {
        let noted = record(action, effect: effect, notes: [.access(.policyGeneration(2))])
        #expect(noted.expanded.map(\.effectText) == [expected])
    }

    @Test("The parts of a long effect survive the codec and give all of it", arguments: ["x", "é", "🔑", " \r\n"])
    func longEffect(unit: String) {
        for padding in 0..<4 {
            let text = String(repeating: "a", count: padding) + String(repeating: unit, count: 3000)
            let records = record("tagKey", effect: text).expanded
            #expect(records[0].effectText.hasSuffix("[continued in audit.detail]"))
            #expect(
                records.allSatisfy { AuditRecordCodec.decode(AuditRecordCodec.encode($0, sequence: 1))?.record == $0 })
            var assembler = AuditDetailAssembler(label: "effect")
            #expect(records.compactMap { assembler.add($0) } == [Array(text.utf8)])
        }
    }

    @Test("A series that lacks a part gives no text") func missingPart() {
        var records = record("tagKey", effect: String(repeating: "x", count: 3000)).expanded
        records.remove(at: 2)
        var assembler = AuditDetailAssembler(label: "effect")
        #expect(records.compactMap { assembler.add($0) }.isEmpty)
    }

    @Test("A refused call has one record, which says that its effect was cut") func refused() {
        var refused = record("tagKey", effect: String(repeating: "x", count: 3000))
        refused.outcome = AuditOutcome(.invalidRequest)
        refused.details = [AuditDetail("reason", text: "none")]
        #expect(refused.expanded.map { $0.effectText.hasSuffix("[cut; 3000 bytes in all]") } == [true])
    }

    @Test("Rules beyond the limit are counted") func manyRules() {
        var decided = record("encrypt", effect: "")
        decided.rules = Array(repeating: "p/s", count: AuditRecordCodec.ruleLimit + 2)
        #expect(decided.expanded.map(\.effectText) == ["", "rules, part 1 of 1: 2 further rules decided alike"])
    }
}
