import Audit
import TraceContext

/// The header `traceparent`, and the records that have one as searches read them.
enum TraceDecoders {
    static let all = [traceParent, searchedRecord]

    private static let traceParent = FuzzedDecoder(
        "traceparent", from: "any caller", limit: 256, isCanonical: false,
        seeds: { [Array(TraceParent.example.utf8), Array("cc\(TraceParent.example.dropFirst(2))-later".utf8)] },
        decode: { TraceParent(String(decoding: $0, as: UTF8.self)) }, encode: { Array($0.text.utf8) },
        and: { value in
            guard value.text.utf8.count == TraceParent.length, TraceParent.isTraceID(value.traceID) else {
                throw FuzzFinding("a search cannot name \(value.text)")
            }
        })

    /// A search must not pass over a record that decoding would have found.
    private static let searchedRecord = FuzzedDecoder(
        "audit-search", from: "the disk",
        seeds: {
            var record = AuditRecord(time: 0, action: "sign", decision: .allow, outcome: .done, node: "a", region: "b")
            record.door = "aws"
            record.traceParent = TraceParent(TraceParent.example)
            record.keyName = "k"
            record.rules = ["r"]
            return [AuditRecordCodec.encode(record, sequence: 1)]
        },
        examine: { bytes in
            let decoded = AuditRecordCodec.decode(bytes)
            let conditions = RowConditions(decoded.map { exactFilter(for: $0.record) } ?? AuditFilter())
            let isFound = bytes.withUnsafeBytes { raw in SearchedFields(raw).map { conditions.admits($0) } ?? false }
            guard let decoded else { return .refused }
            guard isFound else { throw FuzzFinding("a search for its own values misses the record") }
            guard AuditRecordCodec.encode(decoded.record, sequence: decoded.sequence) == bytes else {
                throw FuzzFinding("the record does not keep its bytes")
            }
            return .accepted
        })

    private static func exactFilter(for record: AuditRecord) -> AuditFilter {
        var filter = AuditFilter()
        filter.since = record.time / 1_000_000
        filter.until = filter.since + 1
        filter.action = record.action
        filter.principal = record.principal
        filter.tenant = record.tenant
        filter.keyName = record.keyName
        filter.outcome = record.outcome.rawValue
        filter.requestID = record.requestID
        if let traceParent = record.traceParent { filter.anyOf = [.traceID: [traceParent.traceID]] }
        return filter
    }
}
