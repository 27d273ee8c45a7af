package import FoundationEssentials
import TimeFormats

extension Date {
    /// The date in whole seconds, as `2026-11-23T22:00:00Z`.
    package var timestampText: String { TimestampFormat.text(seconds: Int64(timeIntervalSince1970.rounded(.down))) }
}
