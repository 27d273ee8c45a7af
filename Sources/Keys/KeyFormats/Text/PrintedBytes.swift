import Bytes
import Files
import FoundationEssentials
import TextArmor

/// Bytes as programs print them: hexadecimal, base64 of either alphabet, or a field of a command's table or JSON.
///
/// Signatures, MACs and ciphertexts have at least 32 bytes that look random, so their raw form is never taken for text.
package struct PrintedBytes: Hashable, Sendable {
    package var bytes: [UInt8]
    /// The key's version, where the text names it beside the bytes.
    package var version: UInt32?

    /// The bytes that the input prints, or else the input itself. `fields` are the names that the bytes may have in a
    /// table or in JSON.
    package init(_ input: [UInt8], fields: [String]) {
        self = Self.decode(input, fields: fields) ?? PrintedBytes(bytes: input, version: nil)
    }

    private init(bytes: [UInt8], version: UInt32?) {
        self.bytes = bytes
        self.version = version
    }

    /// Nil if the input is no such text.
    package static func decode(_ input: [UInt8], fields: [String]) -> PrintedBytes? {
        guard let text = try? TextFile.decode(input, source: "", droppingMark: true) else { return nil }
        if let found = field(fields, of: text) { return found }
        let bare = withoutQuotes(text)
        return (hexadecimal(bare) ?? Base64.decode(bare) ?? labelledDigest(bare)).map {
            PrintedBytes(bytes: $0, version: nil)
        }
    }

    /// `jq` prints a string with its quotes.
    private static func withoutQuotes(_ text: String) -> String {
        let words = text.split(whereSeparator: \.isWhitespace)
        guard words.count == 1, let word = words.first, word.count > 2, word.first == "\"", word.last == "\"" else {
            return text
        }
        return String(word.dropFirst().dropLast())
    }

    /// As `HMAC-SHA256(file)= HEX` of OpenSSL, or `sha256=HEX` of webhooks.
    private static func labelledDigest(_ text: String) -> [UInt8]? {
        guard let sign = text.lastIndex(of: "="), let bytes = hexadecimal(String(text[sign...].dropFirst())) else {
            return nil
        }
        return bytes.count >= 32 ? bytes : nil
    }

    /// The first of these fields that a command's table or JSON has.
    package static func field(_ names: [String], of text: String) -> PrintedBytes? {
        let values = members(ofJSON: text) ?? rows(ofTable: text)
        guard let bytes = names.compactMap({ values[$0] }).first.flatMap(Base64.decode) else { return nil }
        return PrintedBytes(bytes: bytes, version: (values["version"] ?? values["keyVersion"]).flatMap { UInt32($0) })
    }

    /// Passes over white space, colons between bytes and a leading `0x`. Nil for no digits.
    package static func hexadecimal(_ text: String) -> [UInt8]? {
        var digits = text.filter { !$0.isWhitespace && $0 != ":" }
        if digits.hasPrefix("0x") { digits.removeFirst(2) }
        return digits.isEmpty ? nil : Hexadecimal.decode(digits)
    }

    private static func members(ofJSON text: String) -> [String: String]? {
        guard text.first(where: { !$0.isWhitespace }) == "{" else { return nil }
        return JSONMember.object(text)?.compactMapValues(\.text)
    }

    private static func rows(ofTable text: String) -> [String: String] {
        var values: [String: String] = [:]
        for line in text.split(whereSeparator: \.isNewline) {
            let words = line.split(whereSeparator: \.isWhitespace)
            if words.count == 2 { values[String(words[0])] = String(words[1]) }
        }
        return values
    }
}
