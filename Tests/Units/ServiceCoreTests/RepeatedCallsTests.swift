import Audit
import KeyModel
import KeyOperations
import ServiceCore
import ServiceHarness
import TestSupport
import Testing

@Suite("Calls that are made again and again")
struct RepeatedCallsTests {
    private static let second: UInt64 = 1_000_000_000
    private static let window = 120 * second

    private func look(
        at seconds: Int, caller: String = "plugin", port: Int = 5000, key: String = "seeds",
        outcome: AuditOutcome = .done, decision: AuditDecision = .allow
    ) -> AuditRecord {
        var record = AuditRecord(
            time: Int64(seconds) * 1_000_000_000, action: "describeKey", decision: decision, outcome: outcome,
            node: "n1", region: "eu-west")
        record.principal = caller
        record.source = "127.0.0.1:\(port)"
        record.keyName = key
        return record
    }

    private func written(_ time: Int, _ calls: inout RepeatedCalls) throws -> RepeatedCalls.Entry {
        let entry = calls.take(look(at: time), now: UInt64(time) * Self.second)
        return try #require(entry)
    }

    @Test("The first has its record at once, and then one record in two minutes stands for all")
    func summary() throws {
        var calls = RepeatedCalls(window: Self.window)
        var written: [AuditRecord] = []
        // One look in two seconds for ten minutes, each over another connection.
        for second in stride(from: 0, to: 600, by: 2) {
            let entry = calls.take(look(at: second, port: 5000 + second), now: UInt64(second) * Self.second)
            if let entry { written.append(entry.record) }
        }
        #expect(written.map(\.time) == [0, 120, 240, 360, 480].map { $0 * 1_000_000_000 })
        #expect(written.first?.effectText == "")
        #expect(written.dropFirst().first?.effectText == "repeated 60 times since 1970-01-01T00:00:00.000Z")
        #expect(written.last?.effectText == "repeated 60 times since 1970-01-01T00:06:00.000Z")
        let rest = calls.end(all: true, now: 600 * Self.second)
        #expect(rest.map(\.record.effectText) == ["repeated 59 times since 1970-01-01T00:08:00.000Z"])
        #expect(rest.first?.record.time == 598_000_000_000)
        #expect(calls.end(all: true, now: 600 * Self.second).isEmpty)
    }

    @Test("Another caller, key, decision or outcome is another call")
    func differences() {
        var calls = RepeatedCalls(window: Self.window)
        let different = [
            look(at: 0), look(at: 0, caller: "eve"), look(at: 0, key: "other"),
            look(at: 0, outcome: AuditOutcome(.keyNotFound)),
            look(at: 0, outcome: AuditOutcome(.permissionDenied), decision: .deny),
        ]
        for record in different { #expect(calls.take(record, now: 0)?.record == record) }
        for record in different { #expect(calls.take(record, now: Self.second) == nil) }
    }

    @Test("A series that ended is written down after a while, one that goes on is left alone")
    func ending() {
        var calls = RepeatedCalls(window: Self.window)
        for second in 0..<3 { _ = calls.take(look(at: second), now: UInt64(second) * Self.second) }
        _ = calls.take(look(at: 0, caller: "once"), now: 0)
        #expect(calls.end(now: Self.window).isEmpty)
        let ended = calls.end(now: 2 * Self.window)
        #expect(ended.map(\.record.effectText) == ["repeated 2 times since 1970-01-01T00:00:00.000Z"])
        #expect(calls.take(look(at: 300), now: 300 * Self.second)?.record.effectText == "", "a new series")
    }

    @Test("What could not be written is owed by the next call, and no answered one is forgotten")
    func refusal() throws {
        var calls = RepeatedCalls(window: Self.window)
        let first = try written(0, &calls)
        calls.putBack(first)
        let second = try written(1, &calls)
        #expect(second.record.effectText == "")
        for time in 2..<12 { #expect(calls.take(look(at: time), now: UInt64(time) * Self.second) == nil) }
        let summary = try written(200, &calls)
        #expect(summary.record.effectText == "repeated 11 times since 1970-01-01T00:00:01.000Z")
        calls.putBack(summary)
        let again = try written(201, &calls)
        #expect(again.record.effectText == "repeated 11 times since 1970-01-01T00:00:01.000Z")
        _ = calls.take(look(at: 202), now: 202 * Self.second)
        let last = try #require(calls.end(all: true, now: 203 * Self.second).first)
        calls.putBack(last, isAnswered: true)
        #expect(calls.end(now: 204 * Self.second).first?.record == last.record)
    }

    @Test("Whoever invents names to be counted by is written down call by call")
    func limit() {
        var calls = RepeatedCalls(window: Self.window)
        for number in 0..<RepeatedCalls.limit { _ = calls.take(look(at: 0, key: "\(number)"), now: 0) }
        for _ in 0..<3 { #expect(calls.take(look(at: 0, key: "one more"), now: 0) != nil) }
        #expect(calls.take(look(at: 0, key: "0"), now: 0) == nil)
    }
}

extension OnFederation {
    @Suite("Records of looks at a key")
    struct LookRecordTests {
        @Test("Looks without a name are summed up; those that their caller named and all use have a record each")
        func looks() async throws {
            try await Federation.runWithKey { federation in
                let node = federation.nodes[0]
                let before = try node.records().count
                for number in 0..<20 {
                    var context = node.context()
                    context.requestID = RequestContext.ownID("7-\(number)")
                    _ = try await node.keys.describeKey("eu/acme/orders", confirmed: false, in: context)
                }
                for number in 0..<3 {
                    var context = node.context()
                    context.requestID = "named-\(number)"
                    _ = try await node.keys.describeKey("eu/acme/orders", confirmed: false, in: context)
                }
                for _ in 0..<3 { _ = try await node.encrypt([1]) }
                let records = try node.records().dropFirst(before)
                #expect(records.filter { $0.action == "describeKey" }.count == 4)
                #expect(records.filter { $0.action == "encrypt" }.count == 3)
            }
        }

        @Test("Counted looks are written down when the node stops, and none is answered while the log takes nothing")
        func stopping() async throws {
            try await Federation.runWithKey { federation in
                let node = federation.nodes[0]
                let look = {
                    var context = node.context()
                    context.requestID = RequestContext.ownID("look")
                    return try await node.keys.describeKey("eu/acme/orders", confirmed: false, in: context)
                }
                for _ in 0..<5 { _ = try await look() }
                node.auditBreaks.set(true)
                #expect(await refusal { try await node.encrypt([1]) }?.code == .auditUnavailable)
                #expect(await refusal { try await look() }?.code == .auditUnavailable)
                node.auditBreaks.set(false)
                try await eventually("the audit log is well again") { !node.audit.isDegraded }
                let recorder = Task { await node.core.recorder.recordRepeats() }
                recorder.cancel()
                await recorder.value
                let effects = try node.records().filter { $0.action == "describeKey" }.map(\.effectText)
                #expect(effects.count == 2)
                #expect(effects.last?.hasPrefix("repeated 4 times since ") == true)
            }
        }
    }
}
