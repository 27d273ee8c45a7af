package import Files
import FoundationEssentials

/// A piece of a record's line that is too long for one syslog message. The texts of all parts, in order, are the line.
struct RecordPart: Decodable {
    let log: String
    let sequence: Int64
    /// From 1 to `parts`.
    let part: Int
    let parts: Int
    let text: String

    var json: String {
        let line: JSONText = [
            "log": JSONText(log), "sequence": JSONText(sequence), "part": JSONText(part), "parts": JSONText(parts),
            "text": JSONText(text),
        ]
        return line.text
    }

    /// Cuts a line of printable ASCII so that each part's `json` has at most `limit` bytes.
    static func split(_ line: String, of record: ExportedRecord, limit: Int) -> [RecordPart] {
        // No line has more parts than bytes, so no part has longer numbers than this one.
        let count = line.utf8.count
        let frame = RecordPart(log: record.log, sequence: record.sequence, part: count, parts: count, text: "")
        let room = limit - frame.json.utf8.count
        var pieces: [[UInt8]] = []
        var free = 0
        for byte in line.utf8 {
            let width = byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") ? 2 : 1
            if width > free {
                pieces.append([])
                free = room
            }
            pieces[pieces.count - 1].append(byte)
            free -= width
        }
        return pieces.enumerated().map { index, piece in
            RecordPart(
                log: record.log, sequence: record.sequence, part: index + 1, parts: pieces.count,
                text: String(decoding: piece, as: UTF8.self))
        }
    }
}

extension RecordPart {
    /// Nil unless the line is exactly what `json` makes, so that it shows a reader nothing but what is verified.
    init?(json bytes: [UInt8]) {
        guard let found = try? JSONDecoder().decode(RecordPart.self, from: Data(bytes)),
            found.json.utf8.elementsEqual(bytes), found.part >= 1, found.part <= found.parts, !found.text.isEmpty
        else { return nil }
        self = found
    }
}

/// Joins the parts of records again. Other lines may stand between the parts of one.
package struct RecordAssembler {
    private struct Name: Hashable {
        let log: String
        let sequence: Int64
    }

    /// Bytes of incomplete records that are kept.
    private static let limit = 16 << 20

    private var incomplete: [Name: [RecordPart]] = [:]
    private var bytes = 0

    package init() {}

    /// Returns the record that a line completes; nil if parts are still to come, or if the line is no part.
    package mutating func add(line: some Sequence<UInt8>, at place: String) throws(LocatedError) -> ExportedRecord? {
        let bytes = Array(line.prefix { $0 != UInt8(ascii: "\r") && $0 != UInt8(ascii: "\n") })
        guard let part = RecordPart(json: bytes) else { return nil }
        return try add(part, at: place)
    }

    /// Returns the record that this part completes. `place` names the part's line in errors.
    mutating func add(_ part: RecordPart, at place: String) throws(LocatedError) -> ExportedRecord? {
        let name = Name(log: part.log, sequence: part.sequence)
        // After a broken connection, the exporter begins the record again.
        if part.part == 1 { _ = remove(name) }
        let former = incomplete[name]?.last
        guard part.part == (former?.part ?? 0) + 1, part.parts == former?.parts ?? part.parts else {
            throw LocatedError(place, "is part \(part.part) of a record whose earlier parts do not precede it")
        }
        incomplete[name, default: []].append(part)
        bytes += Self.size(of: part)
        guard bytes <= Self.limit else {
            throw LocatedError(place, "follows more than \(Self.limit) bytes of records whose last parts are missing")
        }
        guard part.part == part.parts else { return nil }
        let line = remove(name).flatMap { $0.text.utf8 }
        guard let record = ExportedRecord(json: line), Name(log: record.log, sequence: record.sequence) == name else {
            throw LocatedError(place, "completes parts that do not form a record of `audit export --format json`")
        }
        return record
    }

    /// Throws if a record lacks parts.
    package func finish(_ path: String) throws(LocatedError) {
        guard let name = incomplete.keys.min(by: { ($0.log, $0.sequence) < ($1.log, $1.sequence) }) else { return }
        throw LocatedError(path, "lacks parts of record \(PrintableText.escaped(name.log)):\(name.sequence)")
    }

    private mutating func remove(_ name: Name) -> [RecordPart] {
        let parts = incomplete.removeValue(forKey: name) ?? []
        bytes -= parts.reduce(0) { $0 + Self.size(of: $1) }
        return parts
    }

    private static func size(of part: RecordPart) -> Int {
        MemoryLayout<RecordPart>.size + part.log.utf8.count + part.text.utf8.count
    }
}
