import KeyModel
import Testing

@Suite struct PartialAnswerTests {
    private func outcome(
        at level: UInt32, isAccepted: Bool = false, isExport: Bool, wasComplete: Bool
    ) -> PartialAnswer.Outcome {
        PartialAnswer(isAccepted: isAccepted, isExport: isExport, wasComplete: wasComplete)
            .outcome(atFeatureLevel: level)
    }

    @Test("Below level 5 an older client is refused a partial export, and whatever 0.2 answers in full")
    func beforeTheUpgrade() {
        #expect(outcome(at: 4, isExport: true, wasComplete: true) == .refused)
        #expect(outcome(at: 4, isExport: true, wasComplete: false) == .refused)
        #expect(outcome(at: 4, isExport: false, wasComplete: true) == .refused)
        #expect(outcome(at: 4, isExport: false, wasComplete: false) == .unnoticed)
    }

    @Test("Nothing is refused from level 5, or with the new field", arguments: [false, true], [false, true])
    func answered(isExport: Bool, wasComplete: Bool) {
        #expect(outcome(at: 5, isExport: isExport, wasComplete: wasComplete) == .unnoticed)
        for level: UInt32 in [4, 5] {
            #expect(outcome(at: level, isAccepted: true, isExport: isExport, wasComplete: wasComplete) == .noticed)
        }
    }
}
