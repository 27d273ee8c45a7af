package import ArgumentParser
import TimeFormats

/// Converts the durations of options with `DurationFormat`, and reports a mistake as wrong usage.
package enum DurationParser {
    /// The duration to the nearest millisecond. A number without a unit is refused.
    package static func milliseconds(_ text: String) throws(ValidationError) -> Int64 {
        try milliseconds(text, bareUnit: nil)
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
        return Double(try milliseconds(text, bareUnit: .seconds)) / 1000
    }

    private static func milliseconds(_ text: String, bareUnit: DurationFormat.Unit?) throws(ValidationError) -> Int64 {
        do {
            return try DurationFormat.milliseconds(text, bareUnit: bareUnit)
        } catch {
            throw usageError(error)
        }
    }

    private static func usageError(_ problem: DurationFormat.Problem) -> ValidationError {
        ValidationError("\(problem.rawValue); write it as 90s, 30m, 1h30m or 7d")
    }

    private static func count<Count: FixedWidthInteger>(
        _ text: String, of unit: DurationFormat.Unit, example: String
    ) throws(ValidationError) -> Count {
        let milliseconds = try milliseconds(text, bareUnit: unit)
        guard milliseconds.isMultiple(of: unit.length) else {
            throw ValidationError("this option accepts only whole \(unit); write it as \(example)")
        }
        guard let count = Count(exactly: milliseconds / unit.length) else { throw usageError(.tooLong) }
        return count
    }
}
