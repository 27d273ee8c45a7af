/// Characters that look like others, or like nothing. Word processors, chat programs and web pages put them into text,
/// and its writer cannot see why it is refused.
enum LookAlike {
    private static let kinds: [(signs: [ClosedRange<UInt32>], name: String)] = [
        ([0xA0...0xA0, 0x202F...0x202F], "a no-break space"),
        ([0x2000...0x200A, 0x205F...0x205F, 0x3000...0x3000], "a typographic space"),
        ([0xAD...0xAD, 0x200B...0x200F, 0x202A...0x202E, 0x2060...0x206F, 0xFEFF...0xFEFF], "an invisible character"),
        ([0x2018...0x201F, 0xAB...0xAB, 0xBB...0xBB, 0x2039...0x203A], "a typographic quotation mark"),
        ([0x2010...0x2015, 0x2212...0x2212], "a typographic dash"),
        ([0xFF01...0xFF5E], "a full-width character"),
        ([0x85...0x85, 0x2028...0x2029], "a line break that editors do not show"),
    ]

    /// The first of them in a text, as `a no-break space (U+00A0)`; nil for none.
    static func name(in text: String) -> String? {
        guard text.utf8.contains(where: { $0 >= 0x80 }) else { return nil }
        for scalar in text.unicodeScalars where scalar.value >= 0x80 {
            guard let kind = kinds.first(where: { $0.signs.contains { $0.contains(scalar.value) } }) else { continue }
            let digits = String(scalar.value, radix: 16, uppercase: true)
            return "\(kind.name) (U+\(String(repeating: "0", count: max(0, 4 - digits.count)))\(digits))"
        }
        return nil
    }

    /// Why one of these lines, counted from 1, is no YAML although it looks like it.
    static func cause(in text: String, lines: ClosedRange<Int>) -> (line: Int, problem: String)? {
        let all = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        // Between brackets a tab is as good as a space: JSON is often indented by them.
        let isBracketed = text.first { !$0.isWhitespace }.map { "{[".contains($0) } ?? false
        for number in lines where all.indices.contains(number - 1) {
            let line = all[number - 1]
            let start = line.drop { $0 == " " || $0 == "\t" }
            if start.hasPrefix("#") { continue }
            if start.hasPrefix("```") || start.hasPrefix("~~~") {
                return (number, "this line is a Markdown fence; keep only the text between the fences")
            }
            if start.hasPrefix("//") { return (number, "a comment begins with '#', not with '//'") }
            if !isBracketed, line[..<start.startIndex].contains("\t") {
                return (number, "this line is indented with a tab; YAML requires spaces")
            }
            if line.contains(/\\u[dD][89a-bA-B]/) {
                return (
                    number, "a character is written as two escapes, which only JSON allows; write the character itself"
                )
            }
            if let name = name(in: String(line)) {
                return (number, "this line contains \(name); replace it with the plain ASCII character")
            }
        }
        return nil
    }
}
