/// A PEM file as people save it: concatenated from several files, or with blank lines or another system's line ends.
package struct PEMBundle {
    private struct Line {
        let number: Int
        let bytes: ArraySlice<UInt8>

        var beginsPart: Bool { bytes.starts(with: "-----BEGIN".utf8) }
        var beginsIndentedPart: Bool { !beginsPart && bytes.drop(while: isBlank).starts(with: "-----BEGIN".utf8) }
        var endsPart: Bool { bytes.starts(with: "-----END".utf8) }
        var beginsCertificate: Bool { bytes.elementsEqual("-----BEGIN CERTIFICATE-----".utf8) }
        /// OpenSSL's traditional encryption puts two headers before the base64 text.
        var isHeader: Bool { bytes.starts(with: "Proc-Type:".utf8) || bytes.starts(with: "DEK-Info:".utf8) }
        var isBase64: Bool { bytes.allSatisfy { base64Digits.contains($0) || isBlank($0) } }
    }

    private static let lineFeed = UInt8(ascii: "\n")
    private static let base64Digits = Set("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=".utf8)

    /// The lines that are not blank, without the blanks at their ends.
    private var lines: [Line] = []

    package init(_ bytes: some Sequence<UInt8>) {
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

    /// The text in the form that strict parsers take. Indentation stays, so that they skip an indented part as OpenSSL
    /// does, and trust no authority that it would not trust.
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

    private func firstDamage(isCertificate: ([UInt8]) -> Bool) -> String? {
        for (start, first) in lines.enumerated() where first.beginsPart {
            let body = lines[(start + 1)...].prefix { !$0.beginsPart && !$0.endsPart }
            if let stray = body.first(where: { !$0.isBase64 && !$0.isHeader }) {
                return "line \(stray.number) is not base64"
            }
            guard lines[body.endIndex...].first?.endsPart == true else {
                return "the part that begins in line \(first.number) has no END line"
            }
            if first.beginsCertificate, !isCertificate(Self.text(of: lines[start...body.endIndex])) {
                return "the certificate that begins in line \(first.number) is damaged"
            }
        }
        return nil
    }

    private static func text(of lines: some Sequence<Line>) -> [UInt8] { lines.flatMap { $0.bytes + [lineFeed] } }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == UInt8(ascii: " ") || byte == UInt8(ascii: "\t") }
}
