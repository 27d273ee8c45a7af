package import Files
import TextArmor

/// The material of an AES or HMAC key, from a file.
package struct SymmetricMaterial: Sendable {
    /// How a file holds the key.
    package enum Encoding: String, Sendable, CaseIterable {
        /// Every byte of the file.
        case raw
        /// One line in UTF-8, without its end.
        case text
        case hex, base64
    }

    package var bytes: [UInt8]
    /// Why the bytes may not be the key that was meant. Nil where the encoding was named.
    package private(set) var warning: String?

    /// Without an encoding the file is raw. Text cannot tell which of its readings another system uses as the key, so
    /// none is guessed.
    package init(_ file: [UInt8], path: String, encoding: Encoding?, isAES: Bool) throws(LocatedError) {
        bytes = file
        guard let encoding else {
            warning = Self.warning(about: file, isAES: isAES)
            return
        }
        guard encoding != .raw else { return }
        let text = try TextFile.decode(file, source: path, droppingMark: true)
        let decoded: [UInt8]?
        switch encoding {
        case .hex: decoded = PrintedBytes.hexadecimal(text)
        case .base64:
            decoded = PrintedBytes.field(["plaintext", "output"], of: text)?.bytes ?? Base64.decode(text)
        case .text, .raw:
            let lines = text.split { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }
            decoded = lines.count == 1 ? Array(lines[0].utf8) : nil
            if let line = lines.first, line.first?.isWhitespace == true || line.last?.isWhitespace == true {
                warning = "the line begins or ends with whitespace, which becomes part of the key"
            }
        }
        guard let decoded else {
            let form =
                encoding == .text ? "one line of text" : encoding == .hex ? "pairs of hexadecimal digits" : "base64"
            throw LocatedError(path, "this is not \(form), which --material-encoding \(encoding.rawValue) requires")
        }
        bytes = decoded
    }

    private static func warning(about file: [UInt8], isAES: Bool) -> String? {
        // Random bytes can be valid UTF-16, but are not its Latin letters.
        let isWide = file.starts(with: [0xFF, 0xFE]) || file.starts(with: [0xFE, 0xFF])
        guard let text = try? TextFile.decode(file, source: "", droppingMark: true), !text.isEmpty,
            text.unicodeScalars.allSatisfy({ isPrintable($0) && (!isWide || $0.value < 0x250) })
        else { return nil }
        let finding: String
        if text.last?.isNewline == true {
            finding = "is text that ends in a line feed"
        } else if text.utf8.count != file.count {
            finding = "is text with a byte-order mark"
        } else if text.last?.isWhitespace == true {
            finding = "is text that ends in whitespace"
        } else if PrintedBytes.hexadecimal(text) != nil {
            finding = "looks like hexadecimal"
        } else if text.hasSuffix("="), Base64.decode(text) != nil {
            finding = "looks like base64"
        } else if isAES {
            finding = "is text"
        } else {
            return nil
        }
        return
            "the file \(finding), and all its \(file.count) bytes are used as the key. Specify the intended encoding "
            + "with --material-encoding: text (the line without its line ending), hex, base64 or raw"
    }

    private static func isPrintable(_ scalar: Unicode.Scalar) -> Bool {
        scalar.value >= 0x20 && scalar.value != 0x7F || "\t\r\n".unicodeScalars.contains(scalar)
    }
}
