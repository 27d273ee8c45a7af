package import KeyModel

/// How a report is written.
package enum ReportFormat: String, Sendable, CaseIterable { case text, json, html, csv }

extension Report {
    /// The document with an empty place for its signature. Throws `quotaExceeded` for more than `limit` bytes.
    package func document(as format: ReportFormat, limit: Int = ReportSignature.largest) throws(KMSError) -> [UInt8] {
        var writer = ReportWriter(format: format, limit: limit)
        switch format {
        case .text: writer.text(self)
        case .json: writer.json(self)
        case .html: writer.html(self)
        case .csv: writer.csv(self)
        }
        guard writer.bytes.count <= limit else {
            throw KMSError(.quotaExceeded, "the report has more than \(limit) bytes: ask for one tenant with --tenant")
        }
        return writer.bytes
    }
}

/// The bytes of a document. Markup goes in by `put`, and everything else by `put(escaping:)`.
struct ReportWriter {
    let format: ReportFormat
    let limit: Int
    private(set) var bytes: [UInt8] = []

    init(format: ReportFormat, limit: Int) {
        self.format = format
        self.limit = limit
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
