import Chaos
import FederationHarness
import Testing

@Suite("Caches during a destruction") struct CacheCheckTests {
    /// The key is scheduled at 10 s. With a staleness of 5 s and an age of 3 s, caches may serve until 18 s.
    private func kinds(
        _ strictness: Strictness = .withBounds, _ change: (inout RunRecord.CacheRun?) -> Void
    ) -> [Finding.Kind] {
        var sound = RunRecord.CacheRun()
        sound.peak = 50
        sound.killed = 48
        sound.scheduled = HistoryBuilder.time(10)
        sound.promisedEnd = HistoryBuilder.time(18)
        sound.lastServed = HistoryBuilder.time(17.5)
        sound.lastRefused = HistoryBuilder.time(30)
        sound.isReceiptComplete = true
        var history = HistoryBuilder()
        history.record.scenario.caches = CacheChurn(
            placement: "eu", sidecars: 50, maxAge: .seconds(3), destroyAt: .seconds(10))
        history.record.operations.caches = sound
        change(&history.record.operations.caches)
        let judgement = Judgement(of: history.record, staleness: ["eu": .seconds(5)], strictness: strictness)
        return judgement.findings.map(\.kind)
    }

    @Test func `caches that stop in time pass`() {
        let found = kinds { _ in }
        #expect(found.isEmpty)
    }

    @Test func `a use after the date of the receipt is a violation, and so is a date that is too late or missing`() {
        let late = kinds { $0?.lastServed = HistoryBuilder.time(18.1) }
        let generous = kinds { $0?.promisedEnd = HistoryBuilder.time(19) }
        let silent = kinds { $0?.promisedEnd = nil }
        #expect(late == [.servedFromCache] && generous == [.servedFromCache] && silent == [.servedFromCache])
    }

    @Test func `a failed call and an open receipt are violations`() {
        let failed = kinds { $0?.failures = ["kept failed"] }
        let waiting = kinds { $0?.isReceiptComplete = false }
        #expect(failed == [.cacheCall] && waiting == [.turnover])
    }

    @Test func `a run that has not tried the bound does not pass`() {
        let unchecked = kinds { $0 = nil }
        let uncached = kinds { $0?.lastServed = HistoryBuilder.time(9) }
        let short = kinds { $0?.lastRefused = HistoryBuilder.time(17) }
        let few = kinds { $0?.peak = 49 }
        #expect([unchecked, uncached, short, few] == [[.unanswered], [.unanswered], [.unanswered], [.unanswered]])
    }

    @Test func `without bounds fewer sidecars may serve at a time, but they must come and be killed`() {
        let few = kinds(.withoutBounds) { $0?.peak = 30 }
        let constant = kinds(.withoutBounds) { $0?.peak = 2 }
        let spared = kinds(.withoutBounds) { $0?.killed = 47 }
        #expect([few, constant, spared] == [[], [.unanswered], [.unanswered]])
    }
}
