import ArgumentParser
import FoundationEssentials

/// A moment in UTC as an argument: `2031-05-01T12:00:00Z`, or `2031-05-01` for the beginning of that day.
struct DateArgument: ExpressibleByArgument {
    /// Since 1970.
    let milliseconds: Int64

    init?(argument: String) {
        let whole = argument.count == 10 ? argument + "T00:00:00Z" : argument.uppercased()
        // The parser would take February 30 for a day in March.
        guard whole.count == 20, let date = try? Date(whole, strategy: .iso8601), date.formatted(.iso8601) == whole
        else { return nil }
        milliseconds = Int64(date.timeIntervalSince1970) * 1000
    }
}
