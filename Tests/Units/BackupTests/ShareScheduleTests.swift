import Backup
import Testing

struct ShareScheduleTests {
    /// An entry whose date has come, named by its position. `written` is by the location's clock.
    private typealias Row = (epoch: UInt32, date: Int64, written: Int64)

    private func schedule(_ rows: [Row], lastBackup: Int64, now: Int64 = 10_000) -> ShareSchedule {
        var writtenAt: [String: Int64] = [:]
        var entries: [ShareSchedule.Entry] = []
        for (place, row) in rows.enumerated() {
            writtenAt["\(place)"] = row.written
            entries.append(
                .init(epoch: row.epoch, checkValue: "\(place)", lastBackup: row.date, wipeAfter: row.date, heldBy: []))
        }
        return ShareSchedule(entries: entries, lastBackup: lastBackup, now: now, writtenAt: writtenAt)
    }

    private func due(_ rows: [Row], lastBackup: Int64, now: Int64 = 10_000) -> [UInt32] {
        let schedule = schedule(rows, lastBackup: lastBackup, now: now)
        return schedule.entries.filter(schedule.isDue).map(\.epoch)
    }

    @Test func sharesBeforeTheNewestBackupAreDueAtTheirDate() {
        let rows: [Row] = [(1, 100, 100), (2, 200, 200), (3, 300, 300), (4, 300, 300)]
        #expect(due(rows, lastBackup: 300) == [1, 2])
        #expect(due(rows, lastBackup: 300, now: 150) == [1])
        #expect(due(rows, lastBackup: 0).isEmpty)
    }

    @Test func anUnfinishedBackupMakesNoShareDue() {
        let rows: [Row] = [(1, 100, 100), (2, 200, 200), (3, 300, 300)]
        #expect(due(rows, lastBackup: 200) == [1])
        // The unfinished backup was of the same epoch, and has moved its date.
        #expect(due(rows, lastBackup: 250) == [1, 2])
        let schedule = schedule(rows, lastBackup: 200)
        #expect(schedule.entries.map(schedule.isOfNewestBackup) == [false, true, false])
        #expect(schedule.entries.map(schedule.isUnfinished) == [false, false, true])
    }

    /// The placement then dates its newest backup by its end, which is after its shares were issued.
    @Test func theNewestSharesStayAfterABackupThatWasDatedInTheFuture() {
        #expect(due([(1, 100, 100), (3, 300, 300), (2, 9000, 200)], lastBackup: 305) == [1])
    }

    @Test func theNewestSharesStayIfTheirClockWasBehind() {
        #expect(due([(2, 50, 200), (1, 100, 100)], lastBackup: 55).isEmpty)
        // The placement was restored from that backup, and has the date of the one before.
        #expect(due([(2, 50, 200), (1, 100, 100)], lastBackup: 100).isEmpty)
    }

    @Test func restoredSharesAreDueAfterANewBackupThoughNumbersBeginAnew() {
        #expect(due([(2, 100, 100), (7, 200, 200), (2, 300, 300)], lastBackup: 300) == [2, 7])
    }

    @Test func theNewestSharesStayAfterARestoreOfABackupFromTheFuture() {
        #expect(due([(2, 300, 300), (7, 9000, 200)], lastBackup: 305).isEmpty)
    }

    @Test func aListThatLacksTheNewestEntriesStillShrinks() {
        let rows: [Row] = (1...1000).map { (UInt32($0), Int64($0), Int64($0)) }
        #expect(due(rows, lastBackup: 5000).count == 999)
    }
}
