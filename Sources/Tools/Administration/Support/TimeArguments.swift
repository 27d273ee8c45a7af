import ArgumentParser
import ProgramSupport
import TimeFormats

// Options take these types by `transform:`, because only then the argument parser shows why a value is refused.

/// A point in time that is given as a date.
package struct DateArgument: Sendable {
    /// Since 1970.
    package let milliseconds: Int64

    /// Reads a date or an RFC 3339 time.
    package static func parse(_ text: String) throws -> DateArgument {
        DateArgument(milliseconds: try Moment(parsing: text).milliseconds)
    }
}

/// A point in time that is given as a date, or as a time ago.
package struct MomentArgument: Sendable {
    /// The one "now" of a command, so that equal durations give equal times. In milliseconds since 1970.
    package static var now: Int64 { Invocation.current.began }

    /// Since 1970.
    package let sinceEpoch: Int64
    /// The last millisecond that the text stands for: a whole second includes all its fractions.
    package let end: Int64
    /// How long ago it is. For a date this is rounded down to days, so that a repeated command asks for the same.
    package let age: Int64

    /// Reads a date, an RFC 3339 time or an age.
    package static func parse(_ text: String) throws -> MomentArgument {
        let moment = try Moment(parsing: text, orTimeBefore: now)
        let isDate = (try? Moment(parsing: text)) != nil
        let age = now - moment.milliseconds
        return MomentArgument(
            sinceEpoch: moment.milliseconds, end: moment.milliseconds + (moment.hasFraction ? 0 : 999),
            age: isDate ? age - age % 86_400_000 : age)
    }

    /// Refuses a time that is still to come.
    package static func parsePast(_ text: String) throws -> MomentArgument {
        let moment = try parse(text)
        guard moment.sinceEpoch <= now else {
            throw ValidationError("this time is in the future; specify a past date, or an age such as 400d")
        }
        return moment
    }
}

/// A duration that is given with its unit.
package struct PeriodArgument: ExpressibleByArgument, CustomStringConvertible {
    /// About 12 million years. Nodes add periods to times, so they stay far from the end of 64 bits.
    private static let longest = Int64(UInt32.max) * 86_400_000

    package let milliseconds: Int64

    package init(_ milliseconds: Int64) { self.milliseconds = milliseconds }

    package init?(argument: String) {
        guard let period = try? Self.parse(argument) else { return nil }
        self = period
    }

    /// Reads a duration such as `90d`.
    package static func parse(_ text: String) throws -> PeriodArgument {
        let milliseconds = try DurationParser.milliseconds(text)
        guard milliseconds <= longest else {
            throw ValidationError("this duration is too long; write it as 90d")
        }
        return PeriodArgument(milliseconds)
    }

    package var description: String {
        DurationFormat.text(milliseconds: milliseconds, inFirstOf: [.days, .hours, .minutes])
    }
}
