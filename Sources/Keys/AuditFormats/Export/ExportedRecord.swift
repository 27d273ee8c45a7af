import Bytes
import FoundationEssentials
import KeyModel
import Telemetry
import TraceContext

/// A record with the place that it has in the log of a node.
package struct ExportedRecord: Hashable, Sendable {
    /// The node whose log has the record.
    package var log: String
    package var sequence: Int64
    package var record: AuditRecord
    /// Whether policies hid other records from whoever read this one. Heads cannot prove such an export.
    package var isPartial = false

    package init(log: String, sequence: Int64, record: AuditRecord) {
        self.log = log
        self.sequence = sequence
        self.record = record
    }

    /// RFC 3339 with milliseconds.
    package var time: String { Timestamp(nanoseconds: record.time).text }

    /// The bytes that the chains cover.
    package var stored: StoredRecord {
        StoredRecord(sequence: sequence, bytes: AuditRecordCodec.encode(record, sequence: sequence))
    }

    /// One line with every field, from which `stored` can be made again.
    package var json: String {
        let line: JSONText = [
            "log": JSONText(log), "sequence": JSONText(sequence), "time": JSONText(time),
            // As text, because many readers round numbers above 2^53.
            "timeNanoseconds": JSONText("\(record.time)"), "action": JSONText(record.action),
            "placement": JSONText(record.placement), "tenant": JSONText(record.tenant),
            "keyName": JSONText(record.keyName), "keyID": JSONText(Hexadecimal.encode(record.keyID)),
            "keyVersion": JSONText(record.keyVersion), "principal": JSONText(record.principal),
            "authentication": JSONText(record.authentication), "source": JSONText(record.source),
            "door": JSONText(record.door), "requestID": JSONText(record.requestID), "traceparent": traceParent,
            "decision": JSONText(record.decision.word), "rules": JSONText(record.rules.map { JSONText($0) }),
            "outcome": JSONText(record.outcome.rawValue), "effect": JSONText(record.effectText),
            "change": record.change?.json, "contextDigest": JSONText(Hexadecimal.encode(record.contextDigest)),
            "bytesIn": JSONText(record.bytesIn), "bytesOut": JSONText(record.bytesOut),
            "latencyNanoseconds": JSONText(record.latencyNanoseconds),
            "freshnessMilliseconds": record.freshnessMilliseconds.map { JSONText($0) }, "node": JSONText(record.node),
            "region": JSONText(record.region), "partial": partialMark, "mark": mark, "redo": redo,
        ]
        return line.text
    }

    /// Nil for a record of a complete export, which has no such field.
    var partialMark: JSONText? { isPartial ? JSONText(flag: true) : nil }

    /// Nil for a record without a trace, which has no such field.
    var traceParent: JSONText? { record.traceParent.map { JSONText($0.text) } }

    /// Both are nil for a record without a mark.
    var mark: JSONText? { record.mark.map { JSONText($0.placeText) } }
    var redo: JSONText? { record.mark.map { JSONText($0.redo.text) } }

    /// Nil unless the line is exactly what `json` makes: a key that was added or stands twice would show a reader
    /// something else than what is verified.
    package init?(json bytes: [UInt8]) {
        guard let line = try? JSONDecoder().decode(Line.self, from: Data(bytes)), let record = line.record else {
            return nil
        }
        self.init(log: line.log, sequence: line.sequence, record: record)
        isPartial = line.partial == true
        // An exporter of 0.2 leaves the trace in `door`, and one of 0.3 the mark, which gives the same bytes.
        var expected = record
        expected.takeApartDoor()
        // The codec cuts long fields, so what was appended to one would not be verified.
        guard json.utf8.elementsEqual(bytes), stored.record == expected else { return nil }
    }
}

private struct Line: Decodable {
    struct Change: Decodable { let group, term, index: UInt64 }

    let log, timeNanoseconds, action, placement, tenant, keyName, keyID, principal, authentication, source: String
    let door, requestID, decision, outcome, effect, contextDigest, node, region: String
    let sequence: Int64
    let keyVersion: UInt32
    let rules: [String]
    let change: Change?
    let partial: Bool?
    let traceparent, mark, redo: String?
    let bytesIn, bytesOut, latencyNanoseconds: UInt64
    let freshnessMilliseconds: UInt64?

    var record: AuditRecord? {
        guard let time = Int64(timeNanoseconds), let id = Hexadecimal.decode(keyID),
            let digest = Hexadecimal.decode(contextDigest),
            let decided = AuditDecision.allCases.first(where: { $0.word == decision })
        else { return nil }
        var record = AuditRecord(
            time: time, action: action, decision: decided, outcome: AuditOutcome(rawValue: outcome), node: node,
            region: region)
        record.placement = placement
        record.tenant = tenant
        record.keyName = keyName
        record.keyID = id
        record.principal = principal
        record.authentication = authentication
        record.source = source
        record.door = door
        record.requestID = requestID
        record.traceParent = traceparent.flatMap { TraceParent($0) }
        if let mark, let redo { record.mark = ChangeMark(placeText: mark, redoText: redo) }
        record.keyVersion = keyVersion
        record.rules = rules
        record.effectText = effect
        record.contextDigest = digest
        record.bytesIn = bytesIn
        record.bytesOut = bytesOut
        record.latencyNanoseconds = latencyNanoseconds
        record.freshnessMilliseconds = freshnessMilliseconds
        record.change = change.map { AuditedChange(group: $0.group, term: $0.term, index: $0.index) }
        return record
    }
}

extension AuditDecision {
    var word: String {
        switch self {
        case .allow: "allow"
        case .deny: "deny"
        case .undecided: "undecided"
        }
    }
}

extension AuditedChange {
    var json: JSONText { ["group": JSONText(group), "term": JSONText(term), "index": JSONText(index)] }
}

extension AuditRecord {
    /// As much of `placement/tenant/key` as the record has.
    package var resource: String { [placement, tenant, keyName].filter { !$0.isEmpty }.joined(separator: "/") }
}
