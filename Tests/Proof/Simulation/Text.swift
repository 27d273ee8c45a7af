extension String {
    /// With a capital letter at the beginning.
    var capitalizedAtStart: String { prefix(1).uppercased() + dropFirst() }

    func padded(to width: Int) -> String { self + String(repeating: " ", count: max(0, width - count)) }

    /// With a filler before it up to the width.
    func leftPadded(to width: Int, with filler: Character = " ") -> String {
        String(repeating: filler, count: max(0, width - count)) + self
    }
}

extension StringProtocol {
    var trimmed: String {
        let start = drop { $0.isWhitespace }
        guard let last = start.lastIndex(where: { !$0.isWhitespace }) else { return "" }
        return String(start[...last])
    }

    var trimmedAtEnd: String { String(prefix(upTo: lastIndex { $0 != " " }.map(index(after:)) ?? startIndex)) }
}

/// The name of an enumeration's case, without its values.
func caseName(of value: some Sendable) -> String { String("\(value)".prefix { $0 != "(" }) }
