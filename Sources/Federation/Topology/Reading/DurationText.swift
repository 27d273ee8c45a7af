import TimeFormats
package import YAMLGuard

/// The durations of a topology file: a whole number and a unit, such as `250ms`, `10s`, `5m` or `24h`.
package enum DurationText {
    private static let units: [DurationFormat.Unit] = [.hours, .minutes, .seconds, .milliseconds]

    /// `nil` for anything but digits followed by a known unit, and for more than about 290 million years.
    package static func parse(_ text: String) -> Duration? {
        DurationFormat.milliseconds(text, inOneOf: units).map { .milliseconds($0) }
    }

    /// In the largest unit that divides the duration; below a millisecond it is rounded down.
    package static func describe(_ duration: Duration) -> String {
        let parts = duration.components
        let milliseconds = parts.seconds * 1000 + parts.attoseconds / 1_000_000_000_000_000
        return milliseconds == 0 ? "0ms" : DurationFormat.text(milliseconds: milliseconds, inFirstOf: units)
    }
}

extension YAMLValue {
    /// A duration such as `250ms`, `10s`, `5m`, `24h`.
    package func duration() throws(DocumentError) -> Duration {
        let text = try text()
        guard let duration = DurationText.parse(text) else {
            throw error("'\(text)' is not a duration; write it as 250ms, 10s, 5m or 24h")
        }
        return duration
    }
}
