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

    /// With as many digits of a fraction as it takes, up to nine. A time before 1970 counts as 1970.
    package static func text(nanoseconds: Int64) -> String {
        let (seconds, fraction) = max(nanoseconds, 0).quotientAndRemainder(dividingBy: 1_000_000_000)
        var digits = padded(fraction, to: 9)
        while digits.utf8.last == UInt8(ascii: "0") { digits.removeLast() }
        let whole = dateAndTime(seconds: seconds, dateSeparator: "-", timeSeparator: ":")
        return digits.isEmpty ? "\(whole)Z" : "\(whole).\(digits)Z"
    }

    /// Whole seconds without separators, as `20261123T213300Z`.
    package static func basicText(seconds: Int64) -> String {
        dateAndTime(seconds: seconds, dateSeparator: "", timeSeparator: "") + "Z"
    }

    /// The seconds that `basicText` writes so. Nil for any other text.
    package static func seconds(ofBasicText text: String) -> Int64? {
        let bytes = Array(text.utf8)
        guard bytes.count == 16 else { return nil }
        let number = { (range: Range<Int>) in bytes[range].reduce(Int32(0)) { $0 * 10 + Int32($1 & 0x0f) } }
        var parts = tm()
        parts.tm_year = number(0..<4) - 1900
        parts.tm_mon = number(4..<6) - 1
        parts.tm_mday = number(6..<8)
        parts.tm_hour = number(9..<11)
        parts.tm_min = number(11..<13)
        parts.tm_sec = number(13..<15)
        let seconds = Int64(timegm(&parts))
        return basicText(seconds: seconds) == text ? seconds : nil
    }

    /// The form of HTTP's `Date` header, as `Mon, 23 Nov 2026 21:33:00 GMT`.
    package static func httpText(seconds: Int64) -> String {
        var time = time_t(seconds)
        var parts = tm()
        gmtime_r(&time, &parts)
        var text = [UInt8](repeating: 0, count: 64)
        // No program sets a locale, so the names are English.
        let length = strftime(&text, text.count, "%a, %d %b %Y %H:%M:%S GMT", &parts)
        return String(decoding: text.prefix(length), as: UTF8.self)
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
