import Chaos
import FederationHarness
import Testing

@Suite("Figures of the audit export") struct AuditExportFigureTests {
    /// `n1` is paused from 5 s to 9 s.
    private func history(_ rows: [(node: String, written: Double, arrived: Double)]) -> HistoryBuilder {
        var history = HistoryBuilder(length: 30)
        let pause = Fault.pause([.node("n1")])
        for (time, kind) in [(5.0, RunRecord.Event.Kind.fault), (9, .undone)] {
            history.record.events.append(.init(at: HistoryBuilder.time(time), kind, "", nodes: ["n1"], fault: pause))
        }
        history.record.affectedNodes = [.init(name: "n1", from: HistoryBuilder.time(5), until: HistoryBuilder.time(9))]
        history.record.operations.exported = rows.map {
            .init(node: $0.node, written: HistoryBuilder.time($0.written), arrived: HistoryBuilder.time($0.arrived))
        }
        return history
    }

    @Test func whatArrivesOnlyAfterTheReturnWouldHaveBeenLost() {
        let run = history([("n1", 3, 5.5), ("n1", 3.5, 10), ("n1", 4.5, 10), ("n1", 9.5, 10), ("n2", 6, 8)])
        #expect(run.figure(.auditLoss) == 1.5)
        #expect(run.figure(.auditLostRecords) == 2)
        #expect(run.figure(.auditLag) == 2)
    }

    @Test func theTimeThatACallWaitsIsNoLagOfTheExport() {
        let line = #"{"log":"n1","timeNanoseconds":"5000","latencyNanoseconds":800}"#
        let row = RunRecord.ExportedRow(line: line.utf8, origin: 4000, arrived: 2000)
        #expect(row == RunRecord.ExportedRow(node: "n1", written: 1800, arrived: 2000))
    }

    @Test func theRecordOfAChangeIsNotAtRisk() {
        let line = #"{"log":"n1","timeNanoseconds":"5000","latencyNanoseconds":800,"change":{"index":50}}"#
        #expect(RunRecord.ExportedRow(line: line.utf8, origin: 4000, arrived: 2000) == nil)
    }

    @Test func anExportThatNeverResumesHasNoFigure() {
        #expect(history([("n1", 3, 3.1)]).figure(.auditLoss) == nil)
    }
}
