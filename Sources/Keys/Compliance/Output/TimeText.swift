import KeyModel
import TimeFormats

/// The dates and periods of reports and compliance policies. All numbers are milliseconds.
package enum TimeText {
    private static let units: [DurationFormat.Unit] = [.days, .hours, .minutes, .seconds]

    /// Nil unless the text is a whole number above zero with `d`, `h`, `m` or `s`.
    package static func period(parsing text: String) -> Int64? {
        let period = DurationFormat.milliseconds(
            text, inOneOf: units, maximumCount: Int64(UInt32.max), allowsPlusSign: true)
        return period == 0 ? nil : period
    }

    /// As `90d`, or `none` for zero.
    package static func period(_ milliseconds: Int64) -> String {
        milliseconds == 0 ? "none" : DurationFormat.text(milliseconds: milliseconds, inFirstOf: units)
    }

    /// As `2026-11-23T22:00:00Z`.
    static func date(_ milliseconds: Int64) -> String {
        TimestampFormat.text(seconds: min(max(0, milliseconds), Milliseconds.latest - 1) / 1000)
    }
}
