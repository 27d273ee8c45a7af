/// Reads and writes durations: numbers with units, such as `90s`, `1h30m`, `1.5h` or `30 days`.
package enum DurationFormat {
    /// A unit that files accept, and in which durations are written. The raw value is its symbol.
    package enum Unit: String, Sendable {
        case milliseconds = "ms"
        case seconds = "s"
        case minutes = "m"
        case hours = "h"
        case days = "d"

        /// The length of the unit in milliseconds.
        package var length: Int64 {
            switch self {
            case .milliseconds: 1
            case .seconds: 1000
            case .minutes: 60_000
            case .hours: 3_600_000
            case .days: 86_400_000
            }
        }
    }

    /// Why a text is not a duration.
    package enum Problem: String, Error {
        case malformed = "this is not a duration"
        case unknownUnit = "each number requires one of the units ms, s, m, h, d and w"
        case unitsOutOfOrder = "larger units must come first, and each unit may appear only once"
        case negative = "a duration cannot be negative"
        case tooShort = "this is less than a millisecond"
        case tooLong = "this duration is too long"
    }

    /// The names of each unit, and its length in nanoseconds. Capitals are left out, because `M` could mean months.
    private static let spellings: [(names: [String], size: Int128)] = [
        (["ns"], 1), (["us", "\u{B5}s", "\u{3BC}s"], 1000), (["ms", "millisecond", "milliseconds"], 1_000_000),
        (["s", "sec", "second", "seconds"], 1_000_000_000), (["m", "min", "minute", "minutes"], 60_000_000_000),
        (["h", "hour", "hours"], 3_600_000_000_000), (["d", "day", "days"], 86_400_000_000_000),
        (["w", "week", "weeks"], 604_800_000_000_000),
    ]
    private static let nanosecondsPerMillisecond: Int128 = 1_000_000

    /// The duration to the nearest millisecond. A number without a unit counts `bareUnit`, and is refused without one.
    package static func milliseconds(_ text: String, bareUnit: Unit? = nil) throws(Problem) -> Int64 {
        var scanner = TimeScanner(text)
        let isNegative = scanner.take(oneOf: "+-") == "-"
        var total: Int128 = 0
        var previousSize: Int128?
        repeat {
            guard let number = scanner.decimal() else { throw .malformed }
            scanner.skipBlanks()
            let isBare = previousSize == nil && scanner.isAtEnd
            let size = try size(of: scanner.word(), bareUnit: isBare ? bareUnit : nil)
            guard size < previousSize ?? .max else { throw .unitsOutOfOrder }
            guard let nanoseconds = number.multiplied(by: size) else { throw .tooLong }
            total += nanoseconds
            previousSize = size
            scanner.skipBlanks()
        } while !scanner.isAtEnd
        guard !isNegative || total == 0 else { throw .negative }
        // Rounded to zero, the duration would mean "none" or "everything" to some options.
        guard total == 0 || total >= nanosecondsPerMillisecond else { throw .tooShort }
        let rounded = (total + nanosecondsPerMillisecond / 2) / nanosecondsPerMillisecond
        guard let milliseconds = Int64(exactly: rounded) else { throw .tooLong }
        return milliseconds
    }

    /// The duration in milliseconds, or nil unless the text is a whole number up to `maximumCount` and the symbol of
    /// one of `units`. Files accept only this form, so that earlier releases can read every file that this one accepts.
    package static func milliseconds(
        _ text: String, inOneOf units: [Unit], maximumCount: Int64 = .max, allowsPlusSign: Bool = false
    ) -> Int64? {
        let unsigned = allowsPlusSign && text.hasPrefix("+") ? text.dropFirst() : text[...]
        let digits = unsigned.prefix { $0.isASCII && $0.isNumber }
        guard let count = Int64(digits), count <= maximumCount,
            let unit = Unit(rawValue: String(unsigned[digits.endIndex...])), units.contains(unit)
        else { return nil }
        return try? milliseconds(text)
    }

    /// Writes the duration in the first of `units` that divides it, or else in milliseconds.
    package static func text(milliseconds: Int64, inFirstOf units: [Unit]) -> String {
        let unit = units.first { milliseconds.isMultiple(of: $0.length) } ?? .milliseconds
        return "\(milliseconds / unit.length)\(unit.rawValue)"
    }

    private static func size(of name: String, bareUnit: Unit?) throws(Problem) -> Int128 {
        if let bareUnit { return Int128(bareUnit.length) * nanosecondsPerMillisecond }
        guard let known = spellings.first(where: { $0.names.contains(name) }) else { throw .unknownUnit }
        return known.size
    }
}
