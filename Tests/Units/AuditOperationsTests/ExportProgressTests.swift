import AuditOperations
import Testing

@Suite struct ExportProgressTests {
    private func query(after position: Int64, jurisdictions: [String] = ["EU"]) -> AuditQuery {
        var query = AuditQuery()
        query.placement = "eu"
        query.after = position
        query.jurisdictions = jurisdictions
        return query
    }

    @Test("A search is no export") func searches() {
        let progress = ExportProgress()
        progress.note(query(after: 0, jurisdictions: []), by: "ann", hasRecords: true, now: 1)
        #expect(progress.readers(of: "eu").isEmpty)
    }

    @Test("An exporter is stuck only while it is given the same records again and again") func stalls() {
        let progress = ExportProgress()
        func stall(after position: Int64, hasRecords: Bool, now: UInt64) -> UInt64? {
            progress.note(query(after: position), by: "job", hasRecords: hasRecords, now: now)
            return progress.readers(of: "eu").first?.stall
        }
        for now: UInt64 in [1, 2, 3] { #expect(stall(after: 7, hasRecords: false, now: now) == 0) }
        for now: UInt64 in [10, 20] { #expect(stall(after: 7, hasRecords: true, now: now) == 0) }
        #expect(stall(after: 7, hasRecords: true, now: 50) == 40)
        #expect(stall(after: 9, hasRecords: true, now: 51) == 0)
        #expect(progress.readers(of: "eu").map(\.longestPause) == [30])
    }

    @Test("Only the sixteen latest identities are kept") func bound() {
        let progress = ExportProgress()
        for now: UInt64 in 1...20 { progress.note(query(after: 0), by: "job-\(now)", hasRecords: true, now: now) }
        #expect(progress.readers(of: "eu").map(\.lastReadAt).sorted() == Array(5...20))
    }

    @Test("Records count as delivered up to the first one that an exporter is still given") func delivery() {
        let progress = ExportProgress()
        func delivered(hasRecords: Bool, waited: UInt64 = 0, hasMore: Bool = false, now: UInt64) -> UInt64? {
            progress.note(
                query(after: 7), by: "job", hasRecords: hasRecords, waited: waited, hasMore: hasMore, now: now)
            return progress.readers(of: "eu").first?.deliveredUntil
        }
        #expect(delivered(hasRecords: true, waited: 30, now: 100) == 70)
        #expect(delivered(hasRecords: false, hasMore: true, now: 110) == 70)
        #expect(delivered(hasRecords: false, now: 120) == 120)
    }

    @Test("An export every few minutes does not follow the log") func following() {
        for (pause, follows): (UInt64, Bool) in [(200_000_000, true), (300_000_000_000, false)] {
            let progress = ExportProgress()
            for run: UInt64 in 1...9 { progress.note(query(after: 7), by: "job", hasRecords: false, now: run * pause) }
            #expect(progress.readers(of: "eu").first?.isFollowing == follows)
        }
    }
}
