/// Reads the parts of a time or a duration from left to right. Blanks around the text are ignored.
package struct TimeScanner {
    /// A number without a sign, as its digits.
    package struct Decimal {
        /// The digits before the point.
        package let whole: String
        /// The digits after the point.
        package let fraction: String

        /// The product without its fraction. Nil for a number of more than 19 digits, which no time has.
        package func multiplied(by factor: Int128) -> Int128? {
            let significant = whole.drop { $0 == "0" }
            let kept = fraction.prefix(18)
            guard significant.count <= 19, let count = Int128("0" + significant), let part = Int128("0" + kept) else {
                return nil
            }
            let scale = kept.reduce(Int128(1)) { scale, _ in scale * 10 }
            return count * factor + part * factor / scale
        }
    }

    private var rest: Substring

    /// Starts at the beginning of the text.
    package init(_ text: String) {
        rest = text.drop(while: \.isWhitespace)
        while rest.last?.isWhitespace == true { rest.removeLast() }
    }

    /// Whether the whole text has been read.
    package var isAtEnd: Bool { rest.isEmpty }

    /// Skips the spaces that follow.
    package mutating func skipBlanks() { rest = rest.drop { $0 == " " } }

    /// Takes the next character if it is one of these.
    @discardableResult
    package mutating func take(oneOf characters: String) -> Character? {
        guard let next = rest.first, characters.contains(next) else { return nil }
        return rest.removeFirst()
    }

    /// All letters that follow.
    package mutating func word() -> String { take(while: \.isLetter) }

    /// All ASCII digits that follow.
    package mutating func digits() -> String { take(while: Self.isDigit) }

    /// The number in the next `count` characters, if they are all digits.
    package mutating func number(digits count: Int) -> Int32? {
        let digits = rest.prefix(count)
        guard digits.count == count, digits.allSatisfy(Self.isDigit) else { return nil }
        rest.removeFirst(count)
        return Int32(digits)
    }

    /// Digits, and after a point those of a fraction.
    package mutating func decimal() -> Decimal? {
        let whole = digits()
        let fraction = take(oneOf: ".") == nil ? "" : digits()
        return whole.isEmpty && fraction.isEmpty ? nil : Decimal(whole: whole, fraction: fraction)
    }

    private mutating func take(while isWanted: (Character) -> Bool) -> String {
        let taken = rest.prefix(while: isWanted)
        rest = rest[taken.endIndex...]
        return String(taken)
    }

    private static func isDigit(_ character: Character) -> Bool { character.isASCII && character.isNumber }
}
