package import ArgumentParser
import Glibc
import TimeFormats

/// A point in time as an option gives it: RFC 3339, a date, the name of a backup, or a Unix time.
package struct Moment: Hashable, Sendable {
    /// Since 1970. Finer digits are dropped.
    package let milliseconds: Int64
    /// False where the text names a whole second, as most tables do.
    package let hasFraction: Bool

    private static let example = "write it as 2031-05-01, 2031-05-01T12:00:00Z or 2031-05-01T14:00:00.5+02:00"
    /// The unit of a Unix time in nanoseconds, by the number of its digits in the years 2001 to 2286.
    private static let unixUnits: [Int: Int128] = [10: 1_000_000_000, 13: 1_000_000, 16: 1000, 19: 1]

    /// A date alone means the beginning of that day in UTC. A time of day needs its zone.
    package init(parsing text: String) throws(ValidationError) {
        if let unixTime = Self.unixTime(text) {
            self = unixTime
            return
        }
        var scanner = TimeScanner(text)
        let day = try Self.day(&scanner)
        guard !scanner.isAtEnd else {
            self.init(milliseconds: day * 1000, hasFraction: false)
            return
        }
        let clock = try Clock(&scanner)
        let seconds = day + clock.seconds - (try Self.offset(&scanner))
        // A leap second ends a day in UTC. Clocks that count from 1970 give it the number of the next second.
        guard !clock.isLeapSecond || seconds.isMultiple(of: 86_400) else { throw Clock.impossible }
        guard scanner.isAtEnd else { throw Self.malformed }
        let fraction = Int64((clock.fraction + "000").prefix(3)) ?? 0
        self.init(milliseconds: seconds * 1000 + fraction, hasFraction: !clock.fraction.isEmpty)
    }

    /// Also takes a duration, as `2h` or `2h ago`, for that long before `now` in milliseconds since 1970.
    package init(parsing text: String, orTimeBefore now: Int64) throws(ValidationError) {
        var scanner = TimeScanner(text)
        _ = scanner.take(oneOf: "+-")
        let hasNumber = scanner.decimal() != nil
        scanner.skipBlanks()
        let unit = scanner.word()
        // A `T` behind the first number belongs to a name as 20310501T120000Z.
        guard hasNumber, !unit.isEmpty, unit.lowercased() != "t" else {
            do throws(ValidationError) {
                self = try Moment(parsing: text)
            } catch {
                throw ValidationError("\(error.message), or as an age such as 2h")
            }
            return
        }
        let duration = try DurationParser.milliseconds(text.hasSuffix(" ago") ? String(text.dropLast(4)) : text)
        self.init(milliseconds: max(0, now) - duration, hasFraction: true)
    }

    private init(milliseconds: Int64, hasFraction: Bool) {
        self.milliseconds = milliseconds
        self.hasFraction = hasFraction
    }

    private static var malformed: ValidationError { ValidationError("this is not a valid time; \(example)") }

    private static func unixTime(_ text: String) -> Moment? {
        var scanner = TimeScanner(text)
        guard let number = scanner.decimal(), scanner.isAtEnd, let unit = unixUnits[number.whole.count],
            let nanoseconds = number.multiplied(by: unit)
        else { return nil }
        let isWholeSecond = number.whole.count == 10 && number.fraction.isEmpty
        return Moment(milliseconds: Int64(nanoseconds / 1_000_000), hasFraction: !isWholeSecond)
    }

    /// The beginning of the day in UTC, in seconds since 1970.
    private static func day(_ scanner: inout TimeScanner) throws(ValidationError) -> Int64 {
        guard let year = scanner.number(digits: 4) else { throw malformed }
        let hasHyphens = scanner.take(oneOf: "-") != nil
        guard let month = scanner.number(digits: 2), !hasHyphens || scanner.take(oneOf: "-") != nil,
            let day = scanner.number(digits: 2)
        else { throw malformed }
        var parts = tm()
        parts.tm_year = year - 1900
        parts.tm_mon = month - 1
        parts.tm_mday = day
        let seconds = timegm(&parts)
        // The C library has moved February 30 into March.
        guard parts.tm_mon == month - 1, parts.tm_mday == day else {
            throw ValidationError("this date does not exist; \(example)")
        }
        return Int64(seconds)
    }

    /// The seconds by which the zone is ahead of UTC.
    private static func offset(_ scanner: inout TimeScanner) throws(ValidationError) -> Int64 {
        scanner.skipBlanks()
        guard !scanner.isAtEnd else {
            throw ValidationError("a time of day requires Z for UTC, or an offset; \(example)")
        }
        guard let sign = scanner.take(oneOf: "+-") else {
            guard ["z", "utc"].contains(scanner.word().lowercased()) else { throw malformed }
            return 0
        }
        guard let hours = scanner.number(digits: 2) else { throw malformed }
        let hasMinutes = scanner.take(oneOf: ":") != nil || !scanner.isAtEnd
        guard let minutes = hasMinutes ? scanner.number(digits: 2) : 0 else { throw malformed }
        guard hours < 24, minutes < 60 else {
            throw ValidationError("the time zone offset is out of range; \(example)")
        }
        return Int64(hours * 3600 + minutes * 60) * (sign == "-" ? -1 : 1)
    }

    /// A time of day, with the separator before it.
    private struct Clock {
        /// Since midnight.
        let seconds: Int64
        let isLeapSecond: Bool
        /// The digits behind the seconds.
        let fraction: String

        static var impossible: ValidationError { ValidationError("the time of day is out of range; \(Moment.example)") }

        init(_ scanner: inout TimeScanner) throws(ValidationError) {
            guard scanner.take(oneOf: "Tt ") != nil, let hour = scanner.number(digits: 2) else {
                throw Moment.malformed
            }
            let hasColons = scanner.take(oneOf: ":") != nil
            guard let minute = scanner.number(digits: 2) else { throw Moment.malformed }
            let hasSeconds = !hasColons || scanner.take(oneOf: ":") != nil
            guard let second = hasSeconds ? scanner.number(digits: 2) : 0 else { throw Moment.malformed }
            let hasPoint = hasSeconds && scanner.take(oneOf: ".,") != nil
            // The name of a backup has its milliseconds without a point.
            let digits = hasPoint || !hasColons ? scanner.digits() : ""
            guard !hasPoint || !digits.isEmpty else { throw Moment.malformed }
            guard hour < 24, minute < 60, second <= 60 else { throw Self.impossible }
            seconds = Int64(hour * 3600 + minute * 60 + second)
            isLeapSecond = second == 60
            fraction = digits
        }
    }
}
