import KeyModel

/// One thing that happened, with all its records. Every holder has a record of a change, and the node that served the
/// call may have a second one.
package struct AuditEvent: Sendable {
    /// What all records of one change have in common.
    struct Identity: Hashable {
        let time: Int64
        let group: UInt64
        let index: UInt64
        let call: [String]

        /// Nil for a record that only one node writes, which is an event by itself.
        init?(_ record: AuditRecord) {
            guard record.change != nil || record.isDetail else { return nil }
            time = record.time
            group = record.change?.group ?? 0
            index = record.change?.index ?? 0
            let part = record.isDetail ? record.effectText : ""
            call = [record.action, record.resource, record.principal, record.requestID, record.node, part]
        }
    }

    /// In the order of their nodes and numbers; never empty.
    package private(set) var records: [ExportedRecord]

    init(_ record: ExportedRecord) { records = [record] }

    /// The record that tells most.
    package var fullest: ExportedRecord {
        let rank = { (entry: ExportedRecord) in (entry.record.fullness, entry.record.effectText.utf8.count) }
        return records.max { rank($0) < rank($1) } ?? records[0]
    }

    /// The line of the fullest record, with `records` for the places of all.
    package var json: String {
        let places = records.map { record -> JSONText in
            ["log": JSONText(record.log), "sequence": JSONText(record.sequence)]
        }
        return "\(fullest.json.dropLast()),\"records\":\(JSONText(places).text)}"
    }

    /// Whether a record of the same identity tells of this event. One with another outcome gets a row of its own.
    func accepts(_ other: AuditRecord) -> Bool {
        records.allSatisfy { entry in
            let record = entry.record
            if record.lacksOutcome || other.lacksOutcome { return true }
            guard record.outcome == other.outcome else { return false }
            // Holders copy one record out of the entry. Two records that the serving node wrote itself are two events.
            return record.isFromEntry || other.isFromEntry || record.isDetail
        }
    }

    mutating func add(_ record: ExportedRecord) {
        let place = records.firstIndex { ($0.log, $0.sequence) > (record.log, record.sequence) }
        records.insert(record, at: place ?? records.count)
    }
}

extension AuditRecord {
    fileprivate var isDetail: Bool { action == AuditVocabulary.detailAction }

    /// Whether a holder took the record from the log entry of its change.
    fileprivate var isFromEntry: Bool { (change?.term ?? 0) != 0 }

    /// A holder that read the entry back after a crash may no longer know how it ended.
    fileprivate var lacksOutcome: Bool { isFromEntry && outcome == AuditOutcome(.outcomeUnknown) }

    /// The serving node's own record has the effects that only the outcome tells.
    fileprivate var fullness: Int {
        if lacksOutcome { return 0 }
        if isFromEntry { return 2 }
        return effectText.isEmpty ? 1 : 3
    }
}

extension ExportedRecord {
    /// The order of time, in which the records of one change follow each other, and its details follow them.
    package static func isEarlier(_ a: ExportedRecord, than b: ExportedRecord) -> Bool {
        if a.record.time != b.record.time { return a.record.time < b.record.time }
        let first = (a.record.change?.group ?? .max, a.record.change?.index ?? 0, a.log, a.sequence)
        let second = (b.record.change?.group ?? .max, b.record.change?.index ?? 0, b.log, b.sequence)
        return first < second
    }
}
