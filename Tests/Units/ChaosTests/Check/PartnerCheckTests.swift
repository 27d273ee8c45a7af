import Chaos
import FederationHarness
import Testing

@Suite("The checks of a partner")
struct PartnerCheckTests {
    private static let key = "eu/published/kept"
    private static let refused = RunRecord.PartnerCall.Outcome.refused("invalidKeyState")

    /// The lease lasts a minute, and the link is cut from 10 to 80 s.
    private func history(_ calls: [(at: Double, outcome: RunRecord.PartnerCall.Outcome)]) -> HistoryBuilder {
        var history = HistoryBuilder([.writes], length: 120)
        let cut = Fault.cut([.all], [.ofPartner(.all)], isOneWay: false)
        history.event(10, .fault, fault: cut)
        history.event(80, .undone, fault: cut)
        history.record.scenario.partner = Partnership(
            topology: "", published: "eu", lease: .seconds(60), activity: .rotation)
        history.record.partner = RunRecord.PartnerRun()
        history.record.partner?.calls = calls.map {
            let time = HistoryBuilder.time($0.at)
            return .init(node: "p1", key: Self.key, start: time - 1, end: time, outcome: $0.outcome)
        }
        return history
    }

    @Test func aPartnerMayRefuseFromTheEndOfItsLeaseUntilItHasReconnected() {
        let good = history([(5, .opened), (66, .opened), (67, Self.refused), (90, Self.refused), (96, .opened)])
        #expect(good.kinds.isEmpty)
        #expect(good.figure(.partnerServes) == 0.95)
        #expect(history([(5, Self.refused)]).kinds == [.unopened])
        #expect(history([(67, Self.refused), (96, Self.refused)]).kinds == [.unopened])
    }

    @Test func aRefusalBeforeAnOpenedCallOfTheSameCutIsAViolation() {
        #expect(history([(30, Self.refused), (31, .opened)]).kinds == [.unopened])
        #expect(history([(30, .wrongPlaintext)]).kinds == [.unopened])
    }

    @Test func aPartnerThatNeverRefusesHasNoFigure() {
        #expect(history([(60, .opened)]).figure(.partnerServes) == nil)
        #expect(history([(72, .opened)]).kinds == [.servedAfterLease])
    }

    @Test func theOwnersDateOfTheLeaseBindsThePartner() {
        var history = history([(66, .opened)])
        let end = HistoryBuilder.time(65)
        history.record.partner?.leases = [.init(key: Self.key, asked: HistoryBuilder.time(60), leaseEnd: end)]
        #expect(history.kinds.isEmpty)
        history.record.partner?.leases.append(.init(key: Self.key, asked: HistoryBuilder.time(67), leaseEnd: end))
        #expect(history.kinds == [.servedAfterLease])
    }

    @Test func onlyARestartExcusesSilence() {
        var history = history([(31, .unanswered("unreachable"))])
        #expect(history.kinds == [.unopened])
        history.event(30, .fault, nodes: ["p1"], fault: .kill([.ofPartner(.all)]))
        history.event(34, .nodeReady, nodes: ["p1"])
        #expect(history.kinds.isEmpty)
    }

    @Test func theLagCountsToTheLastOpenedCall() {
        var history = history([(3, Self.refused), (6, .opened), (7, Self.refused)])
        history.record.partner?.revocations = [
            .init(key: Self.key, asked: HistoryBuilder.time(1), acknowledged: HistoryBuilder.time(2) - 1)
        ]
        #expect(history.kinds.isEmpty)
        #expect(history.figure(.partnerLag) == 4)
    }
}
