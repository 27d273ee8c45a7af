// CoreFoundation declares the C structs of times again, and in this module the compiler takes that declaration.
import CoreFoundation
import Glibc

/// CPU time that processes used so far.
enum ProcessTime {
    /// User and system time of all living processes among `pids`, in seconds. A process's CPU clock is the sum of the
    /// nanoseconds that the scheduler gave its threads, also those that have ended.
    static func used(by pids: [Int32]) -> Double {
        pids.reduce(0) { sum, pid in
            var (clock, time) = (clockid_t(), timespec())
            guard clock_getcpuclockid(pid, &clock) == 0, clock_gettime(clock, &time) == 0 else { return sum }
            return sum + Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
        }
    }

    /// Our own user and system time, in seconds.
    static func own() -> Double {
        var usage = rusage()
        getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
        func seconds(_ time: timeval) -> Double { Double(time.tv_sec) + Double(time.tv_usec) / 1e6 }
        return seconds(usage.ru_utime) + seconds(usage.ru_stime)
    }
}
