package import KeyModel

/// How a report is written.
package enum ReportFormat: String, Sendable, CaseIterable { case text, json, html, csv }

extension Report {
    /// The document with an empty place for its signature. Throws `quotaExceeded` for more than `limit` bytes.
    package func document(as format: ReportFormat, limit: Int = ReportSignature.largest) throws(KMSError) -> [UInt8] {
        var writer = ReportWriter(format: format, limit: limit)
        writer.write(self)
        guard writer.bytes.count <= limit else { throw Self.tooLarge(for: limit) }
        return writer.bytes
    }

    static func tooLarge(for limit: Int) -> KMSError {
        KMSError(.quotaExceeded, "the report has more than \(limit) bytes: ask for one tenant with --tenant")
    }
}

/// The bytes of a document. Markup goes in by `put`, and everything else by `put(escaping:)`.
struct ReportWriter {
    typealias RowWriter = @Sendable (_ writer: inout ReportWriter, _ row: [Report.Value], _ isFirst: Bool) -> Void

    let format: ReportFormat
    let limit: Int
    /// Takes the long tables, and all that comes before them. Without it, `bytes` has the whole document.
    private let pieces: ReportPieces?
    private(set) var bytes: [UInt8] = []

    init(format: ReportFormat, limit: Int, pieces: ReportPieces? = nil) {
        self.format = format
        self.limit = limit
        self.pieces = pieces
    }

    mutating func write(_ report: Report) {
        switch format {
        case .text: text(report)
        case .json: json(report)
        case .html: html(report)
        case .csv: csv(report)
        }
    }

    /// Writes every row of a table, and returns whether it has any.
    @discardableResult
    mutating func put(rowsOf table: Report.Table, by writeRow: @escaping RowWriter) -> Bool {
        var hasRows = false
        guard let parts = table.parts, let pieces else {
            table.rows { row in
                writeRow(&self, row, !hasRows)
                hasRows = true
            }
            return hasRows
        }
        pieces.keep(exchange(&bytes, with: []))
        let format = format
        for part in 0..<parts.count {
            guard pieces.failure == nil else { break }
            let beginsTable = !hasRows
            let size = pieces.add {
                var writer = ReportWriter(format: format, limit: .max)
                parts.rows(part) { row in
                    let isFirst = beginsTable && writer.bytes.isEmpty
                    writeRow(&writer, row, isFirst)
                }
                return writer.bytes
            }
            if size > 0 { hasRows = true }
        }
        return hasRows
    }

    mutating func put(_ markup: String) { if bytes.count <= limit { bytes += markup.utf8 } }
    mutating func put(escaping text: String) { put(escaped(text)) }

    /// Text that stays text in the format, and on one line.
    func escaped(_ text: String) -> String {
        if text.utf8.allSatisfy(Self.isPlain) { return text }
        var result = ""
        for scalar in text.unicodeScalars {
            switch (format, scalar) {
            case (.json, "\""), (.json, "\\"): result += "\\\(scalar)"
            case (.html, "<"), (.html, ">"), (.html, "&"), (.html, "\""), (.html, "'"): result += "&#\(scalar.value);"
            case (_, _) where Self.isInvisible(scalar):
                for unit in scalar.utf16 { result += "\\u" + String(0x10000 + Int(unit), radix: 16).dropFirst() }
            default: result.unicodeScalars.append(scalar)
            }
        }
        return result
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "<"), UInt8(ascii: ">"), UInt8(ascii: "&"),
            UInt8(ascii: "'"):
            false
        default: byte >= 0x20 && byte < 0x7F
        }
    }

    /// What could end a line, steer a terminal or turn the direction of writing.
    private static func isInvisible(_ scalar: Unicode.Scalar) -> Bool {
        [.control, .format, .lineSeparator, .paragraphSeparator].contains(scalar.properties.generalCategory)
    }
}
