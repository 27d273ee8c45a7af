import Audit
import KeyModel
import Testing
import TraceContext

@Suite("Records with a mark")
struct MarkedRecordTests {
    private static let place = TrailPlace(mark: MarkID(high: 3, low: 4), number: 5, index: 6)
    private static let key = KeyID(high: 1, low: 2)
    private let mark = ChangeMark(at: place, Redo(steps: [RedoStep(.disableKey(key))], narrows: true))
    private let stored = "native @\(place.text) narrows,disable \(key)"

    private func record(door: String = "native", mark: ChangeMark? = nil, traced: Bool) -> AuditRecord {
        var record = AuditFixture.record(1)
        record.door = door
        record.mark = mark
        if traced { record.traceParent = TraceParent(TraceParent.example) }
        return record
    }

    private func exported(_ record: AuditRecord) -> ExportedRecord {
        ExportedRecord(log: "eu-west", sequence: 1, record: record)
    }

    @Test(arguments: [true, false])
    func `the mark is stored in the door, before the trace`(traced: Bool) {
        let marked = record(mark: mark, traced: traced)
        let bytes = AuditRecordCodec.encode(marked, sequence: 1)
        #expect(bytes == AuditRecordCodec.encode(record(door: stored, traced: traced), sequence: 1))
        #expect(AuditRecordCodec.decode(bytes)?.record == marked)
        let traceID = bytes.withUnsafeBytes { SearchedFields($0).map { Array($0.value(of: .traceID)) } }
        #expect(traceID == Array((marked.traceParent?.traceID ?? "").utf8))
    }

    @Test(arguments: ["native @", "native @- ", "native @- enable x", "native @-  harmless", "native x @- harmless"])
    func `a door that only resembles a mark stays as it is`(door: String) {
        let plain = record(door: door, traced: false)
        #expect(AuditRecordCodec.decode(AuditRecordCodec.encode(plain, sequence: 1))?.record == plain)
    }

    @Test(arguments: [true, false], ["", "native"])
    func `patching gives the bytes of encoding`(traced: Bool, door: String) {
        var full = record(door: door, traced: traced)
        let carried = full.carried
        let change = AuditedChange(group: 2, term: 3, index: 6)
        (full.change, full.keyID, full.mark) = (change, Self.key.bytes, mark)
        #expect(EncodedRecord(patching: carried, change: change, keyID: full.keyID, mark: mark) == EncodedRecord(full))
    }

    @Test func `the longest mark leaves room for the trace`() {
        let far = TrailPlace(mark: Self.key, number: .max, index: .max)
        let steps = (1...100).map { RedoStep(.revokeGrant(Self.key, id: "g\($0)")) }
        let long = record(
            door: "kubernetes", mark: ChangeMark(at: far, inDirectory: Self.key, Redo(steps: steps)), traced: true)
        #expect(AuditRecordCodec.decode(AuditRecordCodec.encode(long, sequence: 1))?.record == long)
    }

    @Test(arguments: [true, false])
    func `the lines of today's exporter and of 0.3's give the bytes that the heads cover`(traced: Bool) {
        let line = exported(record(mark: mark, traced: traced))
        #expect(line.json.hasSuffix(",\"mark\":\"\(Self.place.text)\",\"redo\":\"\(mark.redo.text)\"}"))
        #expect(line.json.contains("\"door\":\"native\"") && line.ocsf.contains("\"redo\":\"narrows,"))
        #expect(ExportedRecord(json: Array(line.json.utf8)) == line)
        let released = exported(record(door: stored, traced: traced))
        #expect(ExportedRecord(json: Array(released.json.utf8))?.stored == line.stored)
        let changed = ExportedRecord(json: Array(line.json.replacing("narrows,", with: "").utf8))
        #expect(changed != nil && changed?.stored != line.stored)
        #expect(ExportedRecord(json: Array(line.json.replacing("narrows,", with: "junk,").utf8)) == nil)
    }

    @Test func `the parts of a long text are no writes`() {
        var long = record(mark: mark, traced: false)
        long.effect = AuditEffect(parsing: String(repeating: "x", count: 1100), action: long.action)
        #expect(long.expanded.map(\.mark) == [mark, nil, nil])
    }
}
