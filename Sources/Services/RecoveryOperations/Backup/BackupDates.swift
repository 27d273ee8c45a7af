import Synchronization

/// Gives each backup a millisecond of its own, because the date is the name of its manifest.
final class BackupDates: Sendable {
    private static let remembered = 64

    private let recent = Mutex<[Int64]>([])

    /// A time shortly before `now`, or `now`. Each of the `holders` takes only the milliseconds of its own `place`.
    func take(at now: Int64, place: Int, among holders: Int) -> Int64 {
        let step = Int64(max(holders, 1))
        return recent.withLock { recent in
            var time = now - ((now - Int64(place)) % step + step) % step
            while recent.contains(time) { time -= step }
            recent = recent.suffix(Self.remembered - 1) + [time]
            return max(time, 0)
        }
    }
}
