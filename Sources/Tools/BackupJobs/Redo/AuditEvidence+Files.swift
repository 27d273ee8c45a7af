import Administration
import AuditFormats
import Files
import FoundationEssentials
import Glibc
import KeyModel

extension AuditEvidence {
    /// Above the longest record with every byte escaped.
    private static let lineLimit = 1 << 20

    /// Reads each file once, for a placement or with an empty name for the directory.
    package static func read(_ paths: [String], placement: String) throws -> AuditEvidence {
        var evidence = AuditEvidence(placement: placement)
        let decoder = JSONDecoder()
        for path in paths {
            var file = AuditEvidence.File(path: path)
            var number = 0
            try Self.lines(of: path) { bytes, isComplete in
                number += 1
                let text = number == 1 && bytes.starts(with: [0xEF, 0xBB, 0xBF]) ? bytes.dropFirst(3) : bytes
                if text.allSatisfy({ $0 <= 0x20 && $0 != 0 }) { return }
                if let line = try? decoder.decode(AuditLine.self, from: Data(text)) {
                    guard !line.isEvent else {
                        throw CommandFailure(
                            "\(path) is the output of `audit search --events`; specify the output of `audit export`")
                    }
                    if line.isPartial, line.placement == placement {
                        throw CommandFailure(
                            "\(path) is a partial export, so it cannot show what is lost; use an export by a caller "
                                + "who has readAudit for every tenant and key")
                    }
                    return evidence.add(line, from: &file)
                }
                // An exporter that died may have left half a line at the end.
                guard !isComplete, text.first == UInt8(ascii: "{") else {
                    throw CommandFailure("\(path): line \(number) is not a line of `claviger audit export` in JSON")
                }
                file.endsInHalfLine = true
            }
            evidence.files.append(file)
        }
        return evidence
    }

    /// Line by line, since exports are large. The body is told whether a line has its end.
    private static func lines(of path: String, _ body: (ArraySlice<UInt8>, Bool) throws -> Void) throws {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw CommandFailure("\(path) cannot be opened: \(SystemError.phrase)") }
        defer { close(file) }
        var rest: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 256 << 10)
        var isFirst = true
        while true {
            let count = Glibc.read(file, &chunk, chunk.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw CommandFailure("\(path) cannot be read: \(SystemError.phrase)") }
            rest += chunk[..<count]
            // What a shell of Windows redirects is UTF-16.
            let isWide = isFirst && (rest.starts(with: [0xFF, 0xFE]) || rest.starts(with: [0xFE, 0xFF]))
            if isWide { rest = Array(try TextFile.read(path, limit: 1 << 30).utf8) }
            isFirst = false
            let lines = rest.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            for line in lines.dropLast() { try body(line, true) }
            rest = Array(lines.last ?? [])
            guard count > 0, !isWide else { return try body(rest[...], false) }
            guard rest.count <= lineLimit else {
                throw CommandFailure("\(path) has a line of more than \(lineLimit) bytes, so it is not an audit export")
            }
        }
    }
}

/// What a restore needs of one exported record. Its texts have no control characters.
struct AuditLine: Decodable {
    struct Change: Decodable, Hashable {
        let group: UInt64
        /// Zero in a record that is not the one inside the log entry.
        var term: UInt64
        let index: UInt64
    }

    private enum CodingKeys: CodingKey {
        case log, sequence, time, timeNanoseconds, action, placement, tenant, keyName, keyID, keyVersion, principal
        case outcome, effect, change, partial, records, door, mark, redo
    }

    let log: String
    let sequence: Int64
    let timeText: String
    /// When the call began, since 1970.
    let nanoseconds: Int64
    let action: String
    let placement: String
    let tenant: String
    let keyName: String
    var keyID: String
    let keyVersion: UInt32
    let principal: String
    var outcome: String
    var effect: String
    var change: Change?
    /// Nil below feature level `markedHistories`, and for a call that has not learned its outcome.
    var mark: ChangeMark?
    /// Whether policies hid other records from the exporter.
    let isPartial: Bool
    /// Whether the line stands for several records, of which a search shows only one.
    let isEvent: Bool

    /// Milliseconds since 1970.
    var time: Int64 { nanoseconds / 1_000_000 }
    var typedEffect: AuditEffect { AuditEffect(parsing: effect, action: action) }

    init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        func text(_ key: CodingKeys) throws -> String {
            Self.plain(try fields.decodeIfPresent(String.self, forKey: key) ?? "")
        }
        action = Self.plain(try fields.decode(String.self, forKey: .action))
        timeText = Self.plain(try fields.decode(String.self, forKey: .time))
        guard let exact = Int64(try text(.timeNanoseconds)) ?? Self.nanoseconds(of: timeText) else {
            throw DecodingError.dataCorruptedError(forKey: .time, in: fields, debugDescription: "not a time")
        }
        nanoseconds = exact
        log = try text(.log)
        sequence = try fields.decodeIfPresent(Int64.self, forKey: .sequence) ?? 0
        placement = try text(.placement)
        tenant = try text(.tenant)
        keyName = try text(.keyName)
        keyID = try text(.keyID)
        keyVersion = try fields.decodeIfPresent(UInt32.self, forKey: .keyVersion) ?? 0
        principal = try text(.principal)
        outcome = try text(.outcome)
        effect = try text(.effect)
        change = try fields.decodeIfPresent(Change.self, forKey: .change)
        // An exporter of 0.3 leaves the mark in `door`.
        mark =
            try ChangeMark(placeText: text(.mark), redoText: text(.redo)) ?? ChangeMark.split(door: text(.door))?.mark
        isPartial = try fields.decodeIfPresent(Bool.self, forKey: .partial) ?? false
        isEvent = fields.contains(.records)
    }

    private static func nanoseconds(of text: String) -> Int64? {
        let date = try? Date.ISO8601FormatStyle(includingFractionalSeconds: text.contains(".")).parse(text)
        return date.flatMap { Int64(exactly: ($0.timeIntervalSince1970 * 1000).rounded() * 1_000_000) }
    }

    private static func plain(_ text: String) -> String {
        if text.utf8.allSatisfy({ (0x20..<0x7f).contains($0) }) { return text }
        return String(
            text.unicodeScalars.map { $0.value < 0x20 || (0x7f..<0xa0).contains($0.value) ? "?" : Character($0) })
    }
}
