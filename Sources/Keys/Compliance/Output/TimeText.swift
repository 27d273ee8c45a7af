import Glibc
import KeyModel

/// Dates and periods in milliseconds as people read and write them.
package enum TimeText {
    private static let units: [(name: String, size: Int64)] = [
        ("d", Milliseconds.day), ("h", Milliseconds.hour), ("m", Milliseconds.minute), ("s", 1000),
    ]

    /// Nil unless the text is a whole number above zero with `d`, `h`, `m` or `s`.
    package static func period(parsing text: String) -> Int64? {
        guard let unit = units.first(where: { text.hasSuffix($0.name) }), let count = UInt32(text.dropLast()), count > 0
        else { return nil }
        return Int64(count) * unit.size
    }

    /// As `90d`, or `none` for zero.
    package static func period(_ milliseconds: Int64) -> String {
        let unit = units.first { milliseconds.isMultiple(of: $0.size) } ?? ("ms", 1)
        return milliseconds == 0 ? "none" : "\(milliseconds / unit.size)\(unit.name)"
    }

    /// As `2026-11-23T22:00:00Z`.
    static func date(_ milliseconds: Int64) -> String {
        var seconds = time_t(min(max(0, milliseconds), Milliseconds.latest - 1) / 1000)
        var parts = tm()
        gmtime_r(&seconds, &parts)
        var text = Array("0000-00-00T00:00:00Z".utf8)
        let year = parts.tm_year + 1900
        let pairs = [
            (0, year / 100), (2, year % 100), (5, parts.tm_mon + 1), (8, parts.tm_mday), (11, parts.tm_hour),
            (14, parts.tm_min), (17, parts.tm_sec),
        ]
        for (place, number) in pairs {
            text[place] += UInt8(number / 10)
            text[place + 1] += UInt8(number % 10)
        }
        return String(decoding: text, as: UTF8.self)
    }
}
