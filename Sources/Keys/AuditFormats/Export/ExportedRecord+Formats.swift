import Addressing
import Bytes
import KeyModel
import TraceContext

extension ExportedRecord {
    /// An RFC 5424 message of the facility `log audit` whose text is the JSON line. It has no structured data, which
    /// would need a registered enterprise number.
    package var syslog: String { syslog(carrying: json) }

    /// As `syslog`, around another text in ASCII.
    package func syslog(carrying message: String) -> String {
        func field(_ text: String, limit: Int) -> String {
            let printable = text.utf8.prefix(limit).map { (33...126).contains($0) ? $0 : UInt8(ascii: "_") }
            return printable.isEmpty ? "-" : String(decoding: printable, as: UTF8.self)
        }
        let facility = 13
        let severity = record.outcome == .done ? 6 : 4
        return "<\(facility * 8 + severity)>1 \(time) \(field(log, limit: 255)) claviger - "
            + "\(field(record.action, limit: 32)) - \(message)"
    }

    /// The syslog messages that carry a text in ASCII: one, or its parts if that would have more than `limit` bytes.
    package func syslog(carrying message: String, limit: Int) -> [String] {
        let whole = syslog(carrying: message)
        guard whole.utf8.count > limit else { return [whole] }
        let room = limit - syslog(carrying: "").utf8.count
        return RecordPart.split(message, of: self, limit: room).map { syslog(carrying: $0.json) }
    }

    /// An event of the class API Activity (6003) of OCSF 1.3.0.
    package var ocsf: String {
        let isDone = record.outcome == .done
        let activity = OCSFActivity(of: record)
        // Unknown, Success and Failure. A change whose outcome is unknown may have been made.
        let status = record.outcome == AuditOutcome(.outcomeUnknown) ? 0 : isDone ? 1 : 2
        let product: JSONText = ["name": "Claviger", "vendor_name": "Claviger"]
        let traceID = record.traceParent.map { JSONText($0.traceID) }
        let metadata: JSONText = [
            "version": "1.3.0", "product": product, "log_name": JSONText(log), "sequence": JSONText(sequence),
            "uid": JSONText("\(log):\(sequence):\(record.time)"), "tenant_uid": JSONText(unlessEmpty: record.tenant),
            "correlation_uid": traceID,
        ]
        let request = JSONText(unlessEmpty: record.requestID).map { id -> JSONText in ["uid": id] }
        let api: JSONText = ["operation": JSONText(record.action), "request": request]
        let user = JSONText(unlessEmpty: record.principal).map { id -> JSONText in ["uid": id] }
        let actor: JSONText = user == nil ? ["app_name": "clavigerd"] : ["user": user]
        let destination: JSONText = ["name": JSONText(record.node), "zone": JSONText(record.region)]
        let event: JSONText = [
            "category_uid": 6, "class_uid": 6003, "activity_id": JSONText(activity.rawValue),
            "activity_name": JSONText(activity.caption ?? record.action),
            "type_uid": JSONText(600_300 + activity.rawValue),
            "time": JSONText(record.time / 1_000_000), "severity_id": JSONText(isDone ? 1 : 2),
            "status_id": JSONText(status), "status_code": JSONText(record.outcome.rawValue),
            "message": JSONText(unlessEmpty: record.effectText), "metadata": metadata, "api": api, "actor": actor,
            "src_endpoint": sourceEndpoint, "dst_endpoint": destination, "resources": resources, "unmapped": unmapped,
        ]
        return event.text
    }

    private var sourceEndpoint: JSONText {
        guard let place = try? HostPort(parsing: record.source) else {
            return ["name": JSONText(record.source.isEmpty ? record.node : record.source)]
        }
        return ["ip": JSONText(place.host), "port": JSONText(place.port)]
    }

    private var resources: JSONText? {
        guard !record.resource.isEmpty else { return nil }
        let kind = !record.keyName.isEmpty ? "key" : record.tenant.isEmpty ? "placement" : "tenant"
        let resource: JSONText = [
            "name": JSONText(record.resource), "type": JSONText(kind),
            "uid": JSONText(unlessEmpty: Hexadecimal.encode(record.keyID)),
            "version": JSONText(unlessEmpty: record.keyVersion == 0 ? "" : "\(record.keyVersion)"),
        ]
        return JSONText([resource])
    }

    private var unmapped: JSONText {
        [
            "decision": JSONText(record.decision.word), "rules": JSONText(record.rules.map { JSONText($0) }),
            "authentication": JSONText(record.authentication), "door": JSONText(record.door),
            "change": record.change?.json, "partial": partialMark, "traceparent": traceParent,
            "contextDigest": JSONText(unlessEmpty: Hexadecimal.encode(record.contextDigest)),
            "bytesIn": JSONText(record.bytesIn), "bytesOut": JSONText(record.bytesOut),
            "latencyNanoseconds": JSONText(record.latencyNanoseconds),
            "freshnessMilliseconds": record.freshnessMilliseconds.map { JSONText($0) }, "mark": mark, "redo": redo,
        ]
    }
}
