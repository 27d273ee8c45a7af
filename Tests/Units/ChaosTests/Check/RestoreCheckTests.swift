import Chaos
import FederationHarness
import KeyModel
import Testing

@Suite("What a restore may lose") struct RestoreCheckTests {
    /// The backup begins at 5 s and has the entries up to 100; the restore lasts from 12 to 20 s.
    private func made() -> HistoryBuilder {
        var history = HistoryBuilder([.writes, .crypto])
        let time = HistoryBuilder.time
        history.record.restores = [
            .init(placement: "eu", backupBegan: time(5), index: 100, began: time(12), ended: time(20))
        ]
        return history
    }

    @Test(arguments: [(6, 101, false), (6, 100, true), (4, 101, true), (21, 101, true)] as [(Double, UInt64, Bool)])
    func onlyAWriteBetweenBackupAndLossMayBeGone(end: Double, revision: UInt64, isLost: Bool) {
        var history = made()
        history.wrote(history.key, end, exists: false, node: "n1")
        history.record.calls[0].revision = revision
        history.readLast(.refused(code: "keyNotFound"))
        #expect(history.figure(.lostWrites) == (isLost ? 1 : 0))
        #expect(history.kinds.isEmpty != isLost)
    }

    @Test(arguments: [(101, false), (100, true)] as [(UInt64, Bool)])
    func onlyAVersionAfterTheBackupMayNotOpen(revision: UInt64, isLost: Bool) {
        var history = made()
        let rotated = HistoryBuilder.facts(3, primary: 2, [.deactivated, .active])
        history.call(.crypto, .rotate(expected: 0), 5, 6, .done(.key(rotated)), revision: revision)
        history.encrypted(7, 7.1, version: 2)
        history.call(.crypto, .decrypt(of: 1), 30, 30.1, .refused(code: "ciphertextRejected"))
        history.record.unopened = [1]
        #expect(history.kinds == (isLost ? [.unopened, .unopened] : []))
    }

    @Test func anEmptyPlacementMayRefuseButNotOpenWrongly() {
        var history = made()
        history.encrypted(7, 7.1)
        history.call(.crypto, .decrypt(of: 0), 15, 15.1, .refused(code: "keyNotFound"))
        #expect(history.kinds.isEmpty)
        history.call(.crypto, .decrypt(of: 0), 15, 15.1, .done(.decrypted(isRight: false)))
        history.call(.crypto, .decrypt(of: 0), 22, 22.1, .refused(code: "keyNotFound"))
        #expect(history.kinds == [.unopened, .unopened])
    }

    @Test func termsBeginAnewOnlyInTheRestoredGroup() {
        var history = made()
        for group in ["eu", "us"] {
            history.event(1, .leader, nodes: ["n1"], group: group, term: 2)
            history.event(15, .leader, nodes: ["n2"], group: group, term: 2)
        }
        #expect(history.judgement.findings.map { $0.text.prefix(2) } == ["us"])
    }
}
