import Glibc

/// Writes points in time as ISO 8601 in UTC. All arguments count from 1970.
package enum TimestampFormat {
    /// Whole seconds, as `2026-11-23T21:33:00Z`.
    package static func text(seconds: Int64) -> String {
        dateAndTime(seconds: seconds, dateSeparator: "-", timeSeparator: ":") + "Z"
    }

    /// With the milliseconds (0 to 999) of that second, as `2026-11-23T21:33:00.123Z`.
    package static func text(seconds: Int64, milliseconds: Int64) -> String {
        let whole = dateAndTime(seconds: seconds, dateSeparator: "-", timeSeparator: ":")
        return "\(whole).\(padded(milliseconds, to: 3))Z"
    }

    /// Whole seconds without separators, as `20261123T213300Z`.
    package static func basicText(seconds: Int64) -> String {
        dateAndTime(seconds: seconds, dateSeparator: "", timeSeparator: "") + "Z"
    }

    private static func dateAndTime(seconds: Int64, dateSeparator: String, timeSeparator: String) -> String {
        var time = time_t(seconds)
        var parts = tm()
        gmtime_r(&time, &parts)
        let year = padded(Int64(parts.tm_year) + 1900, to: 4)
        let month = padded(parts.tm_mon + 1, to: 2)
        let day = padded(parts.tm_mday, to: 2)
        let hour = padded(parts.tm_hour, to: 2)
        let minute = padded(parts.tm_min, to: 2)
        let second = padded(parts.tm_sec, to: 2)
        let date = "\(year)\(dateSeparator)\(month)\(dateSeparator)\(day)"
        return "\(date)T\(hour)\(timeSeparator)\(minute)\(timeSeparator)\(second)"
    }

    private static func padded(_ number: some BinaryInteger, to width: Int) -> String {
        let digits = String(number)
        return String(repeating: "0", count: max(0, width - digits.utf8.count)) + digits
    }
}
