import ArgumentParser
import FoundationEssentials
import ProgramSupport
import TimeFormats

// Options take these types by `transform:`, because only then the argument parser shows why a value is refused.

/// A point in time that is given as a date.
struct DateArgument: Sendable {
    /// Since 1970.
    let milliseconds: Int64

    static func parse(_ text: String) throws -> DateArgument {
        DateArgument(milliseconds: try Moment(parsing: text).milliseconds)
    }
}

/// A point in time that is given as a date, or as a time ago.
struct MomentArgument: Sendable {
    /// The one "now" of a command, so that equal durations give equal times. In milliseconds since 1970.
    static let now = Int64(Date().timeIntervalSince1970 * 1000)

    /// Since 1970.
    let sinceEpoch: Int64
    /// The last millisecond that the text stands for: a whole second includes all its fractions.
    let end: Int64
    /// How long ago it is. For a date this is rounded down to days, so that a repeated command asks for the same.
    let age: Int64

    static func parse(_ text: String) throws -> MomentArgument {
        let moment = try Moment(parsing: text, orTimeBefore: now)
        let isDate = (try? Moment(parsing: text)) != nil
        let age = now - moment.milliseconds
        return MomentArgument(
            sinceEpoch: moment.milliseconds, end: moment.milliseconds + (moment.hasFraction ? 0 : 999),
            age: isDate ? age - age % 86_400_000 : age)
    }

    /// Refuses a time that is still to come.
    static func parsePast(_ text: String) throws -> MomentArgument {
        let moment = try parse(text)
        guard moment.sinceEpoch <= now else {
            throw ValidationError("this time is in the future; specify a past date, or an age such as 400d")
        }
        return moment
    }
}

/// A duration that is given with its unit.
struct PeriodArgument: ExpressibleByArgument, CustomStringConvertible {
    /// About 12 million years. Nodes add periods to times, so they stay far from the end of 64 bits.
    private static let longest = Int64(UInt32.max) * 86_400_000

    let milliseconds: Int64

    init(_ milliseconds: Int64) { self.milliseconds = milliseconds }

    init?(argument: String) {
        guard let period = try? Self.parse(argument) else { return nil }
        self = period
    }

    static func parse(_ text: String) throws -> PeriodArgument {
        let milliseconds = try DurationParser.milliseconds(text)
        guard milliseconds <= longest else {
            throw ValidationError("this duration is too long; write it as 90d")
        }
        return PeriodArgument(milliseconds)
    }

    var description: String { DurationFormat.text(milliseconds: milliseconds, inFirstOf: [.days, .hours, .minutes]) }
}
