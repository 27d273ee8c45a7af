import FoundationEssentials

/// Base64 as people and programs write it.
package enum Base64 {
    /// Takes both alphabets of RFC 4648, with or without padding, and passes over white space. Nil for no digits.
    package static func decode(_ text: String) -> [UInt8]? {
        let padding = UInt8(ascii: "=")
        var digits = text.filter { !$0.isWhitespace }.utf8.map(standardDigit)
        while digits.last == padding { digits.removeLast() }
        guard !digits.isEmpty, digits.count % 4 != 1, !digits.contains(padding) else { return nil }
        while !digits.count.isMultiple(of: 4) { digits.append(padding) }
        return Data(base64Encoded: Data(digits)).map { Array($0) }
    }

    private static func standardDigit(_ digit: UInt8) -> UInt8 {
        switch digit {
        case UInt8(ascii: "-"): UInt8(ascii: "+")
        case UInt8(ascii: "_"): UInt8(ascii: "/")
        default: digit
        }
    }
}
