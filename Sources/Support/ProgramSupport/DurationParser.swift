package import ArgumentParser

/// Reads the durations of all options: numbers with units, as `90s`, `1h30m`, `1.5h` or `30 days`.
package enum DurationParser {
    /// What a number without a unit counts, in an option that has always taken such numbers.
    package enum Unit: Int64, Sendable {
        case seconds = 1000
        case hours = 3_600_000
        case days = 86_400_000
    }

    /// The names of each unit, and its length in nanoseconds. Capitals are left out, because `M` could mean months.
    private static let units: [(names: [String], size: Int128)] = [
        (["ns"], 1), (["us", "\u{B5}s", "\u{3BC}s"], 1000), (["ms", "millisecond", "milliseconds"], 1_000_000),
        (["s", "sec", "second", "seconds"], 1_000_000_000), (["m", "min", "minute", "minutes"], 60_000_000_000),
        (["h", "hour", "hours"], 3_600_000_000_000), (["d", "day", "days"], 86_400_000_000_000),
        (["w", "week", "weeks"], 604_800_000_000_000),
    ]
    private static let nanosecondsPerMillisecond: Int128 = 1_000_000
    private static let example = "write it as 90s, 30m, 1h30m or 7d"

    /// The duration to the nearest millisecond. Without `unit`, a bare number is refused.
    package static func milliseconds(_ text: String, bare unit: Unit? = nil) throws(ValidationError) -> Int64 {
        var scanner = TimeScanner(text)
        let isNegative = scanner.take(oneOf: "+-") == "-"
        var total: Int128 = 0
        var previousSize: Int128?
        repeat {
            guard let number = scanner.decimal() else { throw ValidationError("this is not a duration; \(example)") }
            scanner.skipBlanks()
            let isBare = previousSize == nil && scanner.isAtEnd
            let size = try size(of: scanner.word(), bare: isBare ? unit : nil)
            guard size < previousSize ?? .max else {
                throw ValidationError("larger units must come first, and each unit may appear only once; \(example)")
            }
            guard let nanoseconds = number.multiplied(by: size) else { throw tooLong }
            total += nanoseconds
            previousSize = size
            scanner.skipBlanks()
        } while !scanner.isAtEnd
        guard !isNegative || total == 0 else { throw ValidationError("a duration cannot be negative; \(example)") }
        // Rounded to zero it would mean "none" or "everything" to some options.
        guard total == 0 || total >= nanosecondsPerMillisecond else {
            throw ValidationError("this is less than a millisecond; \(example)")
        }
        let rounded = (total + nanosecondsPerMillisecond / 2) / nanosecondsPerMillisecond
        guard let milliseconds = Int64(exactly: rounded) else { throw tooLong }
        return milliseconds
    }

    /// For an option that counts whole seconds: `90` or `1m30s`.
    package static func seconds(_ text: String) throws -> Int { try count(text, of: .seconds, example: "120 or 2m") }

    /// For an option that counts whole hours: `48` or `2d`.
    package static func hours(_ text: String) throws -> Int { try count(text, of: .hours, example: "48 or 2d") }

    /// For an option that counts whole days: `30`, `30d` or `720h`.
    package static func days<Count: FixedWidthInteger>(_ text: String) throws -> Count {
        try count(text, of: .days, example: "30 or 30d")
    }

    /// For an option in seconds with fractions: `3.5` or `3500ms`.
    package static func fractionalSeconds(_ text: String) throws -> Double {
        if let number = Double(text), number.isFinite { return number }
        return Double(try milliseconds(text, bare: .seconds)) / 1000
    }

    private static var tooLong: ValidationError { ValidationError("this duration is too long; \(example)") }

    private static func size(of name: String, bare unit: Unit?) throws(ValidationError) -> Int128 {
        if let unit { return Int128(unit.rawValue) * nanosecondsPerMillisecond }
        guard let known = units.first(where: { $0.names.contains(name) }) else {
            throw ValidationError("each number requires one of the units ms, s, m, h, d and w; \(example)")
        }
        return known.size
    }

    private static func count<Count: FixedWidthInteger>(
        _ text: String, of unit: Unit, example: String
    ) throws(ValidationError) -> Count {
        let milliseconds = try milliseconds(text, bare: unit)
        guard milliseconds.isMultiple(of: unit.rawValue) else {
            throw ValidationError("this option accepts only whole \(unit); write it as \(example)")
        }
        guard let count = Count(exactly: milliseconds / unit.rawValue) else { throw tooLong }
        return count
    }
}
