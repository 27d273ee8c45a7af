import Glibc
import TimeFormats

/// A moment of the wall clock, in nanoseconds since 1970 (UTC).
package struct Timestamp: Hashable, Comparable, Sendable {
    package var nanoseconds: Int64

    package init(nanoseconds: Int64) { self.nanoseconds = nanoseconds }

    /// Reads the wall clock. Good for people and records; durations are measured with `MonotonicTime`.
    package static func now() -> Timestamp {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return Timestamp(nanoseconds: Int64(time.tv_sec) &* 1_000_000_000 &+ Int64(time.tv_nsec))
    }

    package static func < (a: Timestamp, b: Timestamp) -> Bool { a.nanoseconds < b.nanoseconds }

    /// ISO 8601 with milliseconds, `2026-11-23T21:33:00.123Z`.
    package var text: String {
        var seconds = nanoseconds / 1_000_000_000
        var rest = nanoseconds % 1_000_000_000
        if rest < 0 {
            seconds -= 1
            rest += 1_000_000_000
        }
        return Self.text(seconds: seconds, milliseconds: rest / 1_000_000)
    }

    /// As `text`, also for a moment after the year 2262, which nanoseconds do not reach.
    package static func text(seconds: Int64, milliseconds: Int64) -> String {
        TimestampFormat.text(seconds: seconds, milliseconds: milliseconds)
    }
}

/// A moment of the clock that never runs back, in nanoseconds since some start.
package enum MonotonicTime {
    /// Reads the clock.
    package static func now() -> Int64 {
        var time = timespec()
        clock_gettime(CLOCK_MONOTONIC, &time)
        return Int64(time.tv_sec) &* 1_000_000_000 &+ Int64(time.tv_nsec)
    }
}
