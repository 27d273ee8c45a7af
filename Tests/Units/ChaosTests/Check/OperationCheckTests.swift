import Chaos
import FederationHarness
import Testing

@Suite("Fenced nodes, simultaneous restores and the doctor") struct OperationCheckTests {
    /// The node `n1` is fenced at 10 s, and its disk is wiped at 30 s.
    private func fenced() -> HistoryBuilder {
        var history = HistoryBuilder([.pinned])
        history.record.operations.fences = [
            .init(name: "n1", from: HistoryBuilder.time(10), until: HistoryBuilder.time(30))
        ]
        return history
    }

    @Test(
        arguments: [(5, "n1", false), (20, "n1", true), (20, "n2", false), (35, "n1", false)]
            as [(Double, String, Bool)])
    func onlyAnAnswerFromTheFencedDiskIsAViolation(at: Double, node: String, isViolation: Bool) {
        var history = fenced()
        history.encrypted(at, at + 0.1, node: node, load: .probe)
        #expect(history.kinds == (isViolation ? [.abandonedHistory] : []))
        #expect(history.figure(.violations) == (isViolation ? 1 : 0))
    }

    @Test func aWriteThatAFencedNodeAcknowledgedIsAViolationEvenIfTheKeyExists() {
        var history = fenced()
        history.wrote(history.key, 20, node: "n1")
        #expect(history.kinds == [.abandonedHistory])
    }

    @Test(arguments: [("keyNotFound", true), ("invalidKeyState", true), ("stale", false), ("unreachable", false)])
    func aRefusalCountsOnlyIfItComesFromTheRows(code: String, isViolation: Bool) {
        var history = fenced()
        history.call(.probe, .encrypt, 20, 20.1, .refused(code: code), node: "n1")
        #expect(history.kinds == (isViolation ? [.abandonedHistory] : []))
    }

    @Test func aFencedNodeThatNoCallReachedShowsNothing() {
        var history = fenced()
        let call = history.call(.probe, .encrypt, 20, 20.1, .refused(code: "unreachable"), node: "n1")
        history.record.calls[call].node = nil
        #expect(history.record.untriedFences.count == 1)
        history.record.calls[call].refusals = [.init(at: HistoryBuilder.time(20), code: "stale")]
        #expect(history.record.untriedFences.isEmpty)
    }

    @Test(arguments: [[], ["n1"], ["n1", "n2"]])
    func atMostOneOfTwoRestoresSucceeds(winners: [String]) {
        var history = HistoryBuilder([.writes])
        history.record.operations.races = [.init(placement: "eu", winners: winners)]
        #expect(history.kinds == (winners.count > 1 ? [.twoRestores] : []))
    }

    @Test func replicasOfOnePlacementHaveEqualRowsAtOneEntry() {
        var history = HistoryBuilder([.writes])
        history.record.replicas = [
            .init(placement: "eu", node: "n1", applied: 9, digest: [1]),
            .init(placement: "eu", node: "n2", applied: 9, digest: [1]),
            .init(placement: "us", node: "n4", applied: 9, digest: [2]),
        ]
        #expect(history.kinds.isEmpty)
        history.record.replicas.append(.init(placement: "eu", node: "n3", applied: 9, digest: [2]))
        #expect(history.kinds == [.unequalReplicas])
    }

    /// The doctor runs from 5 to 8 s, and must report the failure `quorum`.
    private func consulted(exitCode: Int32, failures: [String]) -> HistoryBuilder {
        var history = HistoryBuilder([.writes])
        history.record.operations.doctorRuns = [
            .init(
                from: HistoryBuilder.time(5), until: HistoryBuilder.time(8), exitCode: exitCode, expected: ["quorum"],
                failures: failures)
        ]
        return history
    }

    @Test func theDoctorMustExitWithOneAndNameTheCheck() {
        #expect(consulted(exitCode: 1, failures: ["node", "quorum"]).kinds.isEmpty)
        #expect(consulted(exitCode: 1, failures: ["node"]).kinds == [.falseAllClear])
        #expect(consulted(exitCode: 0, failures: ["quorum"]).figure(.violations) == 1)
    }

    @Test func aDoctorThatOutlastsTheFaultIsAMishap() {
        var history = consulted(exitCode: 0, failures: [])
        history.event(9, .nodeStarted, nodes: ["n1"])
        #expect(history.kinds == [.falseAllClear] && history.record.overtakenDoctorRuns.isEmpty)
        history.event(7, .nodeStarted, nodes: ["n2"])
        #expect(history.kinds.isEmpty && history.record.overtakenDoctorRuns.count == 1)
    }
}
