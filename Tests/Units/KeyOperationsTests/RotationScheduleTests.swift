import KeyModel
import KeyOperations
import Testing

@Suite struct RotationScheduleTests {
    @Test("Each key of a schedule comes up in time, and only a few times before")
    func schedule() {
        var (schedule, now, looks) = (RotationSchedule(), Int64(1_800_000_000_123), 0)
        let times = (0..<2000).map { now + Int64($0 * $0) * 77_777 + 1 }
        for (place, due) in times.enumerated() {
            schedule.add(KeyID(high: 0, low: UInt64(place)), due: due, now: now)
        }
        var lateness: [Int64] = []
        while let earliest = schedule.earliest {
            #expect(earliest > now && schedule.takeDue(now: earliest - 1).isEmpty)
            now = earliest
            for key in schedule.takeDue(now: now) {
                looks += 1
                let due = times[Int(key.low)]
                if due <= now { lateness.append(now - due) } else { schedule.add(key, due: due, now: now) }
            }
        }
        #expect(lateness.count == times.count && lateness.allSatisfy { $0 < RotationSchedule.precision })
        #expect(looks < 6 * times.count && schedule.count == 0)
    }
}
