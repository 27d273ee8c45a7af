import Compliance
import Testing

@Suite("Reports on drills")
struct DrillRecordTests {
    private static func record() -> DrillRecord {
        var record = DrillRecord()
        record.isHard = true
        record.end = 10_000
        record.objectives.recoveryTime = 3000
        record.objectives.cryptoGap = 1000
        record.objectives.failedCalls = 0
        record.objectives.auditRecoveryPoint = 1000
        record.probes = ["", "eu-west", "eu-north"].map { region in
            var probe = DrillRecord.Probe()
            probe.clients = region
            probe.isInside = region == "eu-west"
            probe.longestGap = region.isEmpty ? 3000 : 1000
            return probe
        }
        var placement = DrillRecord.Placement()
        placement.recoveryPoint = .init(writes: 9, missing: 0, age: 0)
        placement.lost = 0
        record.placements = [placement]
        record.unexported = [DrillRecord.Unexported(), DrillRecord.Unexported()]
        return record
    }

    private static func missed(_ change: (inout DrillRecord) -> Void) -> [String] {
        var record = record()
        change(&record)
        return record.missedObjectives
    }

    @Test func `each figure beyond its limit misses its own objective`() {
        let found = [
            Self.missed { _ in }, Self.missed { $0.probes[0].longestGap += 1 },
            Self.missed { $0.probes[1].longestGap += 1 }, Self.missed { $0.probes[2].failures = ["unreachable": 1] },
            Self.missed { $0.probes[1].failures = ["unreachable": 1] }, Self.missed { $0.placements[0].lost = 1 },
            Self.missed { $0.placements[0].recoveryPoint = .init(writes: 9, missing: 1, age: 0) },
        ]
        #expect(found == [[], ["RTO"], ["Crypto gap"], ["Failed calls"], [], ["Lost writes"], ["RPO"]])
    }

    @Test func `what had to be measured and was not is missed`() {
        let found = [
            Self.missed { $0.placements[0].recoveryPoint = nil }, Self.missed { $0.placements[0].lost = nil },
            Self.missed { $0.placements[0].recoveryPoint = .init(writes: 0, missing: 0, age: 0) },
            Self.missed { $0.objectives.requiresExporter = true },
        ]
        #expect(found == [["RPO"], ["Lost writes"], ["RPO"], ["Audit RPO"]])
    }

    @Test func `a slow exporter is not hidden by a missing one`() {
        let missed = Self.missed { record in
            record.unexported[0].hasExporter = true
            record.unexported[0].age = 1001
        }
        #expect(missed == ["Audit RPO"])
    }

    @Test(arguments: [0, 1, UInt32.max]) func `names stay text on a time line of any length`(end: UInt32) throws {
        var record = Self.record()
        record.end = end
        record.name = "<script>"
        record.problems = ["<script>"]
        record.probes[0].placement = "<script>"
        record.probes[0].gaps = [.init(from: .max, until: 0), .init(from: 0, until: .max)]
        let page = String(decoding: try record.report(.init()).document(as: .html), as: UTF8.self)
        #expect(page.contains("&#60;script&#62;: writes</text>") && !page.contains("<script"))
    }
}
