import Audit
import Foundation
import Testing
import TraceContext

@Suite("Records with a trace")
struct TracedRecordTests {
    private let traceID = "4bf92f3577b34da6a3ce929d0e0e4736"

    private func record(door: String = "native", traced: Bool) -> AuditRecord {
        var record = AuditFixture.record(1)
        record.door = door
        if traced { record.traceParent = TraceParent(TraceParent.example) }
        return record
    }

    private func exported(_ record: AuditRecord) -> ExportedRecord {
        ExportedRecord(log: "eu-west", sequence: 1, record: record)
    }

    @Test("The trace is stored at the end of the door, in the format of every release") func bytes() {
        let traced = record(traced: true)
        let bytes = AuditRecordCodec.encode(traced, sequence: 1)
        let asReleased = record(door: "native \(TraceParent.example)", traced: false)
        #expect(bytes == AuditRecordCodec.encode(asReleased, sequence: 1))
        #expect(AuditRecordCodec.decode(bytes)?.record == traced)
    }

    static let oddDoors: [String] = [
        TraceParent.example, "native\(TraceParent.example)", "native \(TraceParent.example.uppercased())",
        "native 01\(TraceParent.example.dropFirst(2))", "native \(String(repeating: "é", count: 40))",
    ]

    @Test("A door that only resembles a trace stays as it is", arguments: oddDoors)
    func lookalikes(door: String) {
        let plain = record(door: door, traced: false)
        #expect(AuditRecordCodec.decode(AuditRecordCodec.encode(plain, sequence: 1))?.record == plain)
    }

    @Test("Every export format has the trace, and none mentions it without one") func formats() throws {
        let traced = exported(record(traced: true))
        let member = "\"traceparent\":\"\(TraceParent.example)\""
        for line in [traced.json, traced.syslog, traced.ocsf] {
            #expect(line.contains(member))
            #expect(line.contains("\"door\":\"native\""))
        }
        let event = try #require(JSONSerialization.jsonObject(with: Data(traced.ocsf.utf8)) as? [String: Any])
        let metadata = try #require(event["metadata"] as? [String: Any])
        #expect(metadata["correlation_uid"] as? String == traceID)
        let plain = exported(record(traced: false))
        for line in [plain.json, plain.syslog, plain.ocsf] {
            #expect(!line.contains("traceparent") && !line.contains("correlation_uid"))
        }
    }

    @Test("The lines of today's exporter and of 0.2's give the bytes that the heads cover") func verifies() {
        let traced = exported(record(traced: true))
        let released = exported(record(door: "native \(TraceParent.example)", traced: false))
        #expect(ExportedRecord(json: Array(traced.json.utf8)) == traced)
        #expect(ExportedRecord(json: Array(released.json.utf8))?.stored == traced.stored)
    }

    @Test("A line whose trace was changed gives other bytes or is refused") func changed() {
        let traced = exported(record(traced: true))
        let other = traced.json.replacing(traceID, with: String(traceID.reversed()))
        let changed = ExportedRecord(json: Array(other.utf8))
        #expect(changed != nil && changed?.stored != traced.stored)
        for text in ["", "junk", TraceParent.example.uppercased(), "01\(TraceParent.example.dropFirst(2))"] {
            let line = traced.json.replacing(TraceParent.example, with: text)
            #expect(ExportedRecord(json: Array(line.utf8)) == nil)
        }
    }

    @Test("The parts of a long text have their record's trace") func details() {
        var long = record(traced: true)
        long.effect = AuditEffect(parsing: String(repeating: "x", count: 2000), action: long.action)
        #expect(long.expanded.count > 1)
        let traces = Set(long.expanded.map(\.traceParent))
        #expect(traces == [long.traceParent])
    }

    @Test("A condition is a trace ID, and finds only the records that have it") func condition() {
        var filter = AuditFilter()
        filter.anyOf = [.traceID: [traceID]]
        #expect(filter.matches(record(traced: true)))
        #expect(!filter.matches(record(traced: false)))
        #expect(AuditFilter.Field.traceID.problem(with: [traceID]) == nil)
        for wrong in [traceID.uppercased(), String(traceID.dropLast()), String(repeating: "0", count: 32)] {
            #expect(AuditFilter.Field.traceID.problem(with: [wrong]) != nil)
        }
    }
}
