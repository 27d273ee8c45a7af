import Bytes

/// The one encoding of a record: the bytes that are stored and that the chain covers.
///
/// Format 1, all numbers big-endian: `u8` format, `u64` sequence, then the fields in the order below. Text and bytes
/// carry a `u16` length; an optional field is a `u8` 0 or 1 before its value. Nothing may follow the last field.
package enum AuditRecordCodec {
    /// Longer texts are cut here, at a character's edge.
    package static let textLimit = 1024
    /// More rules than this are cut.
    package static let ruleLimit = 64
    static let format: UInt8 = 1

    /// The canonical bytes of a record at its place in the log.
    package static func encode(_ record: AuditRecord, sequence: Int64) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(RecordWriter.usualSize)
        append(record, sequence: sequence, to: &bytes)
        return bytes
    }

    /// Appends what `encode` makes.
    package static func append(_ record: AuditRecord, sequence: Int64, to bytes: inout [UInt8]) {
        RecordWriter.append(to: &bytes) { write(record, sequence: sequence, to: &$0) }
    }

    private static func write(_ record: AuditRecord, sequence: Int64, to bytes: inout RecordWriter) {
        bytes.append(format)
        bytes.append(bigEndian: sequence)
        bytes.append(bigEndian: record.time)
        bytes.append(text: record.requestID)
        bytes.append(text: record.principal)
        bytes.append(text: record.authentication)
        bytes.append(text: record.source)
        bytes.append(text: record.storedDoor)
        bytes.append(text: record.action)
        bytes.append(text: record.placement)
        bytes.append(text: record.tenant)
        bytes.append(text: record.keyName)
        bytes.append(field: record.keyID)
        bytes.append(bigEndian: UInt64(record.keyVersion))
        bytes.append(record.decision.rawValue)
        let rules = record.rules.prefix(ruleLimit)
        bytes.append(UInt8(rules.count))
        for rule in rules { bytes.append(text: rule) }
        bytes.append(text: record.outcome.rawValue)
        bytes.append(field: record.contextDigest)
        bytes.append(bigEndian: record.bytesIn)
        bytes.append(bigEndian: record.bytesOut)
        bytes.append(bigEndian: record.latencyNanoseconds)
        bytes.append(record.freshnessMilliseconds == nil ? 0 : 1)
        if let freshness = record.freshnessMilliseconds { bytes.append(bigEndian: freshness) }
        bytes.append(text: record.node)
        bytes.append(text: record.region)
        bytes.append(record.change == nil ? 0 : 1)
        if let change = record.change {
            bytes.append(bigEndian: change.group)
            bytes.append(bigEndian: change.term)
            bytes.append(bigEndian: change.index)
        }
        bytes.append(text: record.effectText)
    }

    /// The record and sequence in canonical bytes. Nil where they are not what `encode` makes.
    package static func decode(_ bytes: [UInt8]) -> (sequence: Int64, record: AuditRecord)? {
        var reader = ByteReader(bytes)
        guard reader.integer(UInt8.self) == format, let sequence = reader.integer(Int64.self),
            let record = try? record(from: &reader), reader.isAtEnd
        else { return nil }
        return (sequence, record)
    }

    private static func record(from reader: inout ByteReader<[UInt8]>) throws(Malformed) -> AuditRecord {
        var record = AuditRecord(
            time: try reader.number(Int64.self), action: "", decision: .undecided, outcome: .done, node: "", region: "")
        record.requestID = try reader.text()
        record.principal = try reader.text()
        record.authentication = try reader.text()
        record.source = try reader.text()
        record.door = try reader.text()
        record.takeApartDoor()
        record.action = try reader.text()
        record.placement = try reader.text()
        record.tenant = try reader.text()
        record.keyName = try reader.text()
        record.keyID = try reader.limitedField()
        guard let version = UInt32(exactly: try reader.number(UInt64.self)),
            let decision = AuditDecision(rawValue: try reader.number(UInt8.self))
        else { throw Malformed() }
        record.keyVersion = version
        record.decision = decision
        let rules = try reader.number(UInt8.self)
        guard rules <= ruleLimit else { throw Malformed() }
        for _ in 0..<rules { record.rules.append(try reader.text()) }
        record.outcome = AuditOutcome(rawValue: try reader.text())
        record.contextDigest = try reader.limitedField()
        record.bytesIn = try reader.number(UInt64.self)
        record.bytesOut = try reader.number(UInt64.self)
        record.latencyNanoseconds = try reader.number(UInt64.self)
        if try reader.flag() { record.freshnessMilliseconds = try reader.number(UInt64.self) }
        record.node = try reader.text()
        record.region = try reader.text()
        if try reader.flag() {
            record.change = AuditedChange(
                group: try reader.number(UInt64.self), term: try reader.number(UInt64.self),
                index: try reader.number(UInt64.self))
        }
        record.effectText = try reader.text()
        return record
    }
}

/// Bytes that `AuditRecordCodec` did not write: anybody may have written to the disk.
private struct Malformed: Error {}

extension ByteReader<[UInt8]> {
    fileprivate mutating func number<Integer: FixedWidthInteger>(_ type: Integer.Type) throws(Malformed) -> Integer {
        guard let number = integer(type) else { throw Malformed() }
        return number
    }

    /// A byte that may be 0 or 1 only.
    fileprivate mutating func flag() throws(Malformed) -> Bool {
        let flag = try number(UInt8.self)
        guard flag <= 1 else { throw Malformed() }
        return flag == 1
    }

    fileprivate mutating func limitedField() throws(Malformed) -> [UInt8] {
        guard let field = field(), field.count <= AuditRecordCodec.textLimit else { throw Malformed() }
        return field
    }

    fileprivate mutating func text() throws(Malformed) -> String {
        // Without a copy of the bytes, because a search decodes each record that it shows.
        let count = Int(try number(UInt16.self))
        guard count <= AuditRecordCodec.textLimit, let utf8 = slice(count),
            let text = String(validating: utf8, as: UTF8.self)
        else { throw Malformed() }
        return text
    }
}
