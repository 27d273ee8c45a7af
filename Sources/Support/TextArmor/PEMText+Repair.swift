extension PEMText {
    /// Reads a text that has been through an editor, a shell or JSON. It may be in any common encoding, indented, in
    /// small letters, on one line, or have escapes for the ends of its lines. Labels come out in capitals.
    package init(repairing file: [UInt8]) {
        let pieces = Self.ascii(of: file).split(separator: "-----".utf8, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        var text = ""
        // Five dashes stand between the pieces: a BEGIN, its body and an END follow each other.
        for index in pieces.indices.dropFirst().dropLast() {
            guard let label = Self.label(afterBeginIn: pieces[index]) else { continue }
            let body = Self.unescaped(pieces[index + 1])
            let isClosed = pieces.dropFirst(index + 2).first?.uppercased().hasPrefix("END ") ?? false
            if isClosed, let bytes = Base64.decode(body) {
                text += PEMBlock.text(label: label, bytes: bytes)
            } else {
                // Without an END line the part stays damaged, and its headers can still say that it is encrypted.
                text += "-----BEGIN \(label)-----\n\(body)\n"
            }
        }
        self.init(text)
    }

    /// The ASCII characters of a text in any common encoding. Zeros are the other bytes of UTF-16 and UTF-32; what is
    /// above ASCII is a byte-order mark, a no-break space or a comment.
    package static func ascii(of file: [UInt8]) -> [UInt8] { file.filter { (1..<0x80).contains($0) } }

    private static func label(afterBeginIn piece: String) -> String? {
        let words = piece.drop { $0 == "-" }.uppercased()
        guard words.hasPrefix("BEGIN ") else { return nil }
        return words.split(whereSeparator: \.isWhitespace).dropFirst().joined(separator: " ")
    }

    /// In JSON and in environment files, the ends of lines are written as escapes.
    private static func unescaped(_ body: String) -> String {
        var digits: [UInt8] = []
        var isEscaped = false
        for byte in body.utf8 {
            let isLineEnd = isEscaped && (byte == UInt8(ascii: "n") || byte == UInt8(ascii: "r"))
            isEscaped = byte == UInt8(ascii: "\\")
            if !isLineEnd, !isEscaped { digits.append(byte) }
        }
        return String(decoding: digits, as: UTF8.self)
    }
}
