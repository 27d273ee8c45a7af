import BackupJobs
import ClientAPI
import HistoryMessages
import KeyModel
import TestSupport
import Testing

/// The placement has the writes 1 to 10 of mark 1, and the directory those of mark 2. Both went on under other marks.
@Suite("Lost writes in audit exports with marks")
struct AuditEvidenceTests {
    private static let key = KeyID(high: 0, low: 9)
    private static let disable = Redo(steps: [RedoStep(.disableKey(key))])
    private var history = KnownHistory(trail: trail(1))
    private let directory = trail(2)

    private static func trail(_ root: UInt64) -> Trail {
        Trail(marks: [root, root + 100].map { Trail.Mark(id: MarkID(high: 0, low: $0), term: $0, first: 1, last: 10) })
    }

    private static func place(_ index: UInt64, of mark: UInt64 = 1) -> TrailPlace {
        TrailPlace(mark: MarkID(high: 0, low: mark), number: 1, index: index)
    }

    /// Its sentence says nothing, so only the mark can tell. Later entries have earlier dates.
    private func line(_ index: UInt64, _ redo: Redo, inDirectory: Bool = false, asReleased: Bool = false) -> String {
        let place = Self.place(index, of: inDirectory ? 2 : 1)
        let mark = ChangeMark(at: place, inDirectory: inDirectory ? place.mark : nil, redo)
        let fields =
            asReleased
            ? #""door":"native @\#(mark.placeText) \#(redo.text)""#
            : #""door":"native","mark":"\#(mark.placeText)","redo":"\#(redo.text)""#
        return
            #"{"log":"a","time":"t","timeNanoseconds":"\#(1000 - index)000000","action":"a\#(index)","outcome":"ok","#
            + #""placement":"\#(inDirectory ? "" : "eu")","change":{"group":2,"term":1,"index":\#(index)},\#(fields)}"#
    }

    private func evidence(_ lines: [String]) throws -> AuditEvidence {
        let folder = try TemporaryFolder()
        try folder.write(Array((lines.joined(separator: "\n") + "\n").utf8), "a.jsonl")
        return try withExtendedLifetime(folder) { try AuditEvidence.read([folder.path + "/a.jsonl"], placement: "eu") }
    }

    @Test(arguments: [true, false])
    mutating func `a write is lost by its place alone, until it is repeated`(asReleased: Bool) throws {
        let redos = [Self.disable, Self.disable, .narrowing, .harmless, .routine]
        let lines = zip(10..., redos).map { line($0, $1, asReleased: asReleased) }
        let found = try evidence(lines + lines)
        let writes = found.lostWrites(beside: history, directory: directory)
        #expect(writes.map(\.place) == [Self.place(11), Self.place(12)])
        #expect(writes.map(\.steps) == [Self.disable.steps, []] && writes.map(\.warning.isEmpty) == [true, false])
        #expect(found.lostChanges(beside: history, directory: directory).map(\.action) == ["a13", "a12", "a11"])

        history.ledger.branches = [Branch(mark: Self.place(0).mark, repeated: [11...11])]
        history.ledger.branches[0].mergedThrough = 20
        #expect(found.lostWrites(beside: history, directory: directory).map(\.place) == [Self.place(12)])
        #expect(found.lostChanges(beside: history, directory: directory).map(\.action) == ["a12"])
    }

    @Test func `a cancellation nets a lost schedule out by the order of the log`() throws {
        let step = RedoStep(.changeVersion(Self.key, .first, .scheduledForDestruction, at: 5), versionCreatedAt: 1)
        var cancel = Redo.narrowing
        cancel.cancellation = Redo.Cancellation(key: Self.key, version: nil)
        let found = try evidence([line(12, cancel), line(11, Redo(steps: [step]))])
        #expect(found.lostWrites(beside: history, directory: directory).map(\.place) == [Self.place(12)])
    }

    @Test mutating func `a lost write of the directory warns once, whatever the placement's trail has dropped`() throws
    {
        history.trail = history.trail.suffix(1)
        let found = try evidence([10, 11].map { line($0, .narrowing, inDirectory: true) })
        let places = found.lostWrites(beside: history, directory: directory).compactMap(\.place)
        #expect(places.map(\.index) == [11] && places.map(history.hasLost) == [true])
        history.ledger.branches = [Branch(mark: Self.place(0, of: 2).mark, repeated: [11...11])]
        #expect(found.lostWrites(beside: history, directory: directory).isEmpty)
    }

    @Test func `a survivor keeps the writes that it has yet to apply`() throws {
        let found = try evidence([10, 11, 12].map { line($0, Self.disable) })
        let position = HistoryPosition(generation: 0, term: 1, index: 11)
        let origin = Restoration.Origin(backup: "", group: 2, position: position, time: 0)
        let applied = KnownHistory(trail: Trail(marks: [history.trail.marks[0]]))
        #expect(found.changes(after: origin, beside: applied).map(\.action) == ["a12"])
    }

    @Test func `the policies that were changed after a backup are named`() throws {
        var message = Claviger_V1_RestoredFederation()
        message.trail = directory.message
        message.time = 500
        message.policies = ["before", "after", "unmarked", "untouched"].map { name in
            var policy = Claviger_V1_RestoredFederation.Policy()
            policy.name = name
            return policy
        }
        let marked = zip(10..., ["before", "after", "new"]).map {
            line($0, Redo(of: .deletePolicy(name: $1)), inDirectory: true)
        }
        let unmarked = [(600, "unmarked"), (400, "untouched")].map { time, name in
            #"{"time":"t","timeNanoseconds":"\#(time)000000","action":"putPolicy","outcome":"ok","#
                + #""effect":"policy \#(name) deleted"}"#
        }
        let changed = try evidence(marked + unmarked).changedFederationPolicies(after: FederationPart(message))
        #expect(changed == ["after", "unmarked"])
    }

    @Test func `the record of each call has room for its steps`() {
        let writes = (1...100).map { LostWrite(at: Self.place($0), steps: Self.disable.steps, warning: "w") }
        let batches = FailoverClient.batches(of: writes)
        #expect(Array(batches.joined()) == writes && batches.count < 10)
        for batch in batches {
            let redo = Redo(steps: batch.flatMap(\.steps), narrows: true)
            #expect(redo.fitted() == redo)
        }
    }
}
