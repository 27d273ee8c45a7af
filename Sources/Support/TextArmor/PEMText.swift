package import Files
import FoundationEssentials

/// A PEM file as people save it: concatenated from several files, or with blank lines or another system's line ends.
///
/// A part counts only if it begins a line. OpenSSL skips an indented part, and we trust no authority that it would not
/// trust. Keys are not trusted for being in a file, so their readers use `init(repairing:)`.
package struct PEMText: Hashable, Sendable {
    private struct Line: Hashable {
        let number: Int
        let bytes: ArraySlice<UInt8>

        var text: String { String(decoding: bytes, as: UTF8.self) }
        var beginsPart: Bool { bytes.starts(with: "-----BEGIN".utf8) }
        var beginsIndentedPart: Bool { !beginsPart && bytes.drop(while: isBlank).starts(with: "-----BEGIN".utf8) }
        var endsPart: Bool { bytes.starts(with: "-----END".utf8) }
        var beginsCertificate: Bool { bytes.elementsEqual("-----BEGIN CERTIFICATE-----".utf8) }
        /// OpenSSL's traditional encryption puts two headers before the base64 text.
        var isHeader: Bool { bytes.starts(with: "Proc-Type:".utf8) || bytes.starts(with: "DEK-Info:".utf8) }
        var isBase64: Bool { bytes.allSatisfy { base64Digits.contains($0) || isBlank($0) } }

        /// A BEGIN line, without a comment that follows its dashes.
        var boundary: String {
            let lastDash = bytes.lastIndex(of: UInt8(ascii: "-")) ?? bytes.startIndex
            return String(decoding: bytes[...lastDash], as: UTF8.self)
        }
    }

    private struct Part {
        let begin: Line
        let body: ArraySlice<Line>
        /// Nil if the text ends, or another part begins, before an END line.
        let end: Line?

        /// Nil if the BEGIN line is malformed. OpenSSL passes over such a part, too.
        var block: PEMBlock? {
            let boundary = begin.boundary
            let hasTwoRunsOfDashes = boundary.utf8.ranges(of: "-----".utf8).count == 2
            guard boundary.hasPrefix("-----BEGIN "), boundary.hasSuffix("-----"), hasTwoRunsOfDashes else { return nil }
            let label = String(boundary.dropFirst("-----BEGIN ".count).dropLast("-----".count))
            let digits = body.map(\.text).joined().filter { !$0.isWhitespace }
            let isWhole = end?.bytes.starts(with: "-----END \(label)-----".utf8) == true && !digits.isEmpty
            let bytes = isWhole ? Data(base64Encoded: digits) : nil
            let isEncrypted = digits.uppercased().utf8.firstRange(of: "4,ENCRYPTED".utf8) != nil
            return PEMBlock(label: label, bytes: bytes.map { Array($0) }, isEncrypted: isEncrypted)
        }
    }

    private static let lineFeed = UInt8(ascii: "\n")
    private static let base64Digits = Set("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=".utf8)

    /// What errors call the text, such as the path of its file.
    package let name: String
    /// The lines that are not blank, without the blanks at their ends.
    private var lines: [Line] = []

    package init(_ bytes: some Sequence<UInt8>, name: String = "") {
        self.name = name
        let text = Array(bytes).replacing("\r\n".utf8, with: "\n".utf8)
            .replacing("\r".utf8, with: "\n".utf8)
            .replacing("\u{FEFF}".utf8, with: [])
        for (index, line) in text.split(separator: Self.lineFeed, omittingEmptySubsequences: false).enumerated() {
            // A file without a last line feed ends on the line where the next file begins.
            let separated = Array(line).replacing("----------BEGIN".utf8, with: "-----\n-----BEGIN".utf8)
            for piece in separated.split(separator: Self.lineFeed) {
                guard let last = piece.lastIndex(where: { !Self.isBlank($0) }) else { continue }
                lines.append(Line(number: index + 1, bytes: piece[...last]))
            }
        }
    }

    package init(_ text: String, name: String = "") { self.init(text.utf8, name: name) }

    /// Reads a file of at most 4 MiB.
    package init(file: String) throws(LocatedError) {
        self.init(try TextFile.read(file, limit: 4 << 20), name: file)
    }

    /// The parts, whose lines may have any length (RFC 7468, section 2). Whatever stands between them is passed over.
    package var blocks: [PEMBlock] { parts.compactMap(\.block) }

    /// The parts, without a last one that the end of the text cuts off.
    package var blocksBeforeCut: [PEMBlock] {
        let parts = parts
        return parts.dropLast(parts.last?.end == nil ? 1 : 0).compactMap(\.block)
    }

    /// The text in the form that the parsers of TLS libraries take. Indentation stays.
    package var normalized: [UInt8] { Self.text(of: lines) }

    /// Returns `problem`, followed by the first damaged line if there is one. It quotes nothing, since a part can be a
    /// private key.
    ///
    /// - Parameter isCertificate: whether the text of one part can be read as a certificate.
    package func explaining(_ problem: String, isCertificate: ([UInt8]) -> Bool = { _ in true }) -> String {
        if let damage = firstDamage(isCertificate: isCertificate) {
            return "\(problem): \(damage); copy the file again from its source"
        }
        guard let indented = lines.first(where: \.beginsIndentedPart) else { return problem }
        return "\(problem): line \(indented.number) is indented; remove the blanks at the start of each line"
    }

    private var parts: [Part] {
        lines.indices.filter { lines[$0].beginsPart }.map { start in
            let body = lines[(start + 1)...].prefix { !$0.beginsPart && !$0.endsPart }
            let following = lines[body.endIndex...].first
            return Part(begin: lines[start], body: body, end: following?.endsPart == true ? following : nil)
        }
    }

    private func firstDamage(isCertificate: ([UInt8]) -> Bool) -> String? {
        for part in parts {
            if let stray = part.body.first(where: { !$0.isBase64 && !$0.isHeader }) {
                return "line \(stray.number) is not base64"
            }
            guard let end = part.end else { return "the part that begins in line \(part.begin.number) has no END line" }
            if part.begin.beginsCertificate, !isCertificate(Self.text(of: [part.begin] + part.body + [end])) {
                return "the certificate that begins in line \(part.begin.number) is damaged"
            }
        }
        return nil
    }

    private static func text(of lines: [Line]) -> [UInt8] { lines.flatMap { $0.bytes + [lineFeed] } }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t") }
}
