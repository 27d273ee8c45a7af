import Audit
import Foundation
import KeyModel
import Testing

@Suite("Searches and events")
struct AuditSearchTests {
    private func entry(
        _ log: String, _ sequence: Int64, time: Int64, index: UInt64? = nil, term: UInt64 = 1, effect: String = "",
        outcome: AuditOutcome = .done
    ) -> ExportedRecord {
        var record = AuditRecord(
            time: time, action: "disableKey", decision: .allow, outcome: outcome, node: "a", region: "r")
        record.change = index.map { AuditedChange(group: 2, term: term, index: $0) }
        record.effect = AuditEffect(parsing: effect, action: record.action)
        return ExportedRecord(log: log, sequence: sequence, record: record)
    }

    private func events(of records: [ExportedRecord], runLength: Int = 1000) throws -> [AuditEvent] {
        var sorter = EventSorter(directory: NSTemporaryDirectory(), runLength: runLength)
        try sorter.add(records)
        var events: [AuditEvent] = []
        try sorter.finish { events.append($0) }
        return events
    }

    @Test(arguments: [1, 7, 500, 10_000])
    func `logs in any order become events in the order of time`(runLength: Int) throws {
        let records = ["c", "a", "b"].flatMap { log in
            (0..<600).map { (step: Int64) -> ExportedRecord in
                let time = step * 277 % 600
                return entry(log, step + 1, time: time, index: UInt64(time), effect: String(repeating: "e", count: 90))
            }
        }
        let found = try events(of: records, runLength: runLength)
        #expect(found.map(\.fullest.record.time) == Array(0..<600))
        #expect(found.allSatisfy { $0.records.map(\.log) == ["a", "b", "c"] })
    }

    @Test func `an event shows its fullest record`() throws {
        let found = try events(of: [
            entry("a", 1, time: 5, index: 9, outcome: AuditOutcome(.outcomeUnknown)), entry("b", 1, time: 5, index: 9),
            entry("b", 2, time: 5, index: 9, term: 0, effect: "enabled -> disabled"),
        ])
        #expect(found.map(\.fullest.record.effectText) == ["enabled -> disabled"])
        let places = #""records":[{"log":"a","sequence":1},{"log":"b","sequence":1},{"log":"b","sequence":2}]}"#
        #expect(found.first?.json.hasSuffix(places) == true)
    }

    @Test func `equal calls and contradicting records stay apart`() throws {
        let found = try events(of: [
            entry("a", 1, time: 1), entry("a", 2, time: 1), entry("a", 3, time: 5, index: 9),
            entry("b", 1, time: 5, index: 9, outcome: AuditOutcome(.permissionDenied)),
        ])
        #expect(found.count == 4)
    }

    @Test func `the details of a change follow it, each once`() throws {
        let records = ["a", "b"].flatMap { log -> [ExportedRecord] in
            var parts = [entry(log, 2, time: 5, effect: "part 1"), entry(log, 3, time: 5, effect: "part 2")]
            for place in parts.indices { parts[place].record.action = AuditVocabulary.detailAction }
            return parts + [entry(log, 1, time: 5, index: 9, effect: "change")]
        }
        let found = try events(of: records)
        #expect(found.map(\.fullest.record.effectText) == ["change", "part 1", "part 2"])
        #expect(found.map(\.records.count) == [2, 2, 2])
    }

    @Test func `a directory that takes no file is named`() {
        var sorter = EventSorter(directory: "/dev/null", runLength: 1)
        let error = #expect(throws: (any Error).self) {
            try sorter.add([entry("a", 1, time: 1), entry("a", 2, time: 2)])
        }
        #expect(error.map { "\($0)".contains("TMPDIR") } == true)
    }

    @Test func `a live event waits for other holders, and is shown once`() {
        var live = LiveEvents()
        let start = ContinuousClock.now
        live.add([entry("a", 1, time: 5, index: 9)], at: start)
        let early = live.take(arrivedBy: start - .seconds(1))
        live.add([entry("b", 1, time: 5, index: 9), entry("b", 2, time: 6)], at: start + .seconds(1))
        let due = live.take(arrivedBy: start)
        live.add([entry("c", 1, time: 5, index: 9)], at: start + .seconds(9))
        let late = live.take(arrivedBy: start + .seconds(9))
        #expect(early.isEmpty)
        #expect(due.map(\.records.count) == [2])
        #expect(late.map(\.fullest.record.time) == [6])
    }

    @Test func `a list matches any of its values`() {
        var filter = AuditFilter()
        filter.anyOf = [.action: ["encrypt", "disableKey"], .key: []]
        #expect(filter.matches(entry("a", 1, time: 1).record))
        filter.anyOf[.outcome] = ["stale", "sealed"]
        #expect(!filter.matches(entry("a", 1, time: 1).record))
    }

    @Test func `a node refuses no filter that a released client can send`() throws {
        var filter = AuditFilter()
        filter.action = "Decrypt"
        filter.since = 2
        filter.until = 1
        try filter.check()
        filter.anyOf = [.outcome: ["ok"]]
        #expect(throws: KMSError(.invalidRequest, "")) { try filter.check() }
    }

    @Test(arguments: [["decrypt", "decrpyt"], [""], Array(repeating: "decrypt", count: 101)])
    func `a node refuses a wrong list`(_ actions: [String]) {
        var filter = AuditFilter()
        filter.anyOf = [.action: actions]
        #expect(throws: KMSError(.invalidRequest, "")) { try filter.check() }
    }
}
