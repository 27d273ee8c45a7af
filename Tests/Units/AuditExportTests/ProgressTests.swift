import Administration
import AuditExport
import ClientAPI
import Testing

@Suite("Where the cursor of an export goes")
struct ProgressTests {
    private func progress(at sequence: Int64?) -> ExportProgress {
        var progress = ExportProgress()
        progress.cursor[west] = sequence.map { place($0) }
        return progress
    }

    @Test(
        arguments: [
            (nil, 1, 5, .continues), (5, 1, 5, .continues), (5, 1, 9, .continues), (5, 1, 4, .shrunk(from: 5)),
            (5, 2, 4, .newLog(after: 5)), (5, 2, 9, .newLog(after: 5)),
        ] as [(Int64?, UInt8, Int64, ExportProgress.Continuity)])
    func continuity(read: Int64?, log: UInt8, last: Int64, expected: ExportProgress.Continuity) {
        let page = makePage(next: last, of: 1...last, log: log)
        #expect(progress(at: read).continuity(of: page, from: west) == expected)
    }

    @Test(
        arguments: [(nil, 8, nil), (5, 1, nil), (5, 6, nil), (5, 7, 6...6), (0, 8, 1...7)]
            as [(Int64?, Int64, ClosedRange<Int64>?)])
    func prunedRecords(read: Int64?, first: Int64, pruned: ClosedRange<Int64>?) {
        let page = makePage(next: 9, of: first...9)
        let progress = progress(at: read)
        #expect(progress.pruned(before: page, from: west) == pruned)
        #expect(progress.advance(over: page, from: west, goal: .max, now: 0).missed == Int64(pruned?.count ?? 0))
    }

    @Test(arguments: [(9, .max, true), (8, .max, false), (8, 8, true), (7, 8, false)] as [(Int64, Int64, Bool)])
    func aLogIsCaughtUpAtItsEndOrAtTheGoal(next: Int64, goal: Int64, isCaughtUp: Bool) {
        let advance = progress(at: 5).advance(over: makePage(next: next, of: 1...9), from: west, goal: goal, now: 77)
        #expect(advance.place == place(next))
        #expect(advance.caughtUp == (isCaughtUp ? 77 : nil))
    }

    @Test(arguments: [(6, true, true), (5, true, false), (6, false, false)] as [(Int64, Bool, Bool)])
    func onlyAPartialPageThatMovesTheCursorHidesRecords(next: Int64, isPartial: Bool, hides: Bool) {
        let page = makePage(next: next, of: 1...next, isPartial: isPartial)
        #expect(progress(at: 5).advance(over: page, from: west, goal: .max, now: 0).isPartial == hides)
    }

    @Test func unconfirmedPagesAddUp() {
        var progress = progress(at: 1)
        let first = makePage(next: 5, of: 4...5, isPartial: true)
        progress.unconfirmed[west] = progress.advance(over: first, from: west, goal: .max, now: 77)
        let second = progress.advance(over: makePage(next: 8, of: 7...9), from: west, goal: .max, now: 78)
        #expect(second.missed == 3)
        #expect(second.isPartial)
        #expect(second.caughtUp == 77)
        #expect(progress.continuity(of: makePage(next: 4, of: 1...4), from: west) == .shrunk(from: 5))
    }
}

@Suite("The pauses of a follower")
struct TroubleTests {
    /// Each failure is a text, and the node is away if the text begins with `away`.
    @Test(
        arguments: [
            (["a", "a", "a", "a", "a", "a", "a"], [1000, 2000, 4000, 8000, 16000, 30000, 30000], [0]),
            (["a", "b", "a"], [1000, 2000, 4000], [0, 1, 2]),
            (["away: refused", "away: timed out", "a"], [200, 200, 1000], [0, 2]),
            (["a", "a", "away"], [1000, 2000, 200], [0, 2]),
        ] as [([String], [Int], [Int])])
    func pauses(failures: [String], milliseconds: [Int], told: [Int]) {
        var troubles: [SourceTrouble] = []
        for text in failures {
            troubles.append(SourceTrouble(text, isNodeAway: text.hasPrefix("away"), after: troubles.last))
        }
        let expected = milliseconds.map { Duration.milliseconds($0) }
        let news = troubles.indices.filter { troubles[$0].isNews }
        #expect(troubles.map(\.pause) == expected)
        #expect(news == told)
    }
}
