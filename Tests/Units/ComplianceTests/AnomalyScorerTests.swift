import Compliance
import KeyModel
import Testing

/// One node in virtual time, a minute a step. Usage rows know a key from the minute after its first use.
struct AnomalyScorerTests {
    private var scorer = AnomalyScorer()
    private var now: Int64 = 0
    private var used: [String: Set<UInt64>] = [:]
    private var raised: [AnomalyScorer.Signal] = []
    private var isFlagged: Bool { scorer.flaggedCount(at: now) > 0 }
    private static let day = 1440

    /// So many calls of each kind on each of the keys, every minute.
    private mutating func play(
        _ minutes: Int = 1, _ calls: Int, _ kinds: [AnomalyScorer.Use.Kind] = [.encrypt, .decrypt],
        keys: Range<UInt64> = 0..<1, by principal: String = "shop"
    ) {
        for _ in 0..<minutes {
            let known = used[principal] ?? []
            for key in keys {
                for kind in kinds {
                    var use = AnomalyScorer.Use(principal: principal, kind: kind, key: KeyID(high: 0, low: key))
                    use.count = calls
                    raised += scorer.observe(use, at: now) { known.contains($0.low) }?.raised ?? []
                }
            }
            used[principal, default: []].formUnion(keys)
            now += Milliseconds.minute
        }
    }

    @Test mutating func `a flood is flagged after learning, for a quarter of an hour`() {
        play(Self.day, 1000)
        play(1, 7000)
        #expect(raised == [])
        play(5, 20_000)
        #expect(raised == [.rate] && isFlagged)
        play(13, 1000)
        #expect(isFlagged)
        play(1, 1000)
        #expect(!isFlagged)
    }

    @Test mutating func `a lasting change becomes usual, and not at once`() {
        play(Self.day, 1000)
        play(30, 100_000)
        #expect(isFlagged)
        play(15, 100_000)
        #expect(!isFlagged && raised == [.rate])
    }

    @Test mutating func `a nightly job and a steady stream of new keys are learned`() {
        for minute in 0..<UInt64(4 * Self.day) {
            let isNight = Int(minute) % Self.day == 700
            play(1, isNight ? 500 : 10, [.decrypt], keys: isNight ? minute * 1000..<minute * 1000 + 900 : 0..<1)
        }
        #expect(raised == [])
    }

    @Test mutating func `many new keys flag, and many known ones do not`() {
        used["shop"] = Set(0..<500)
        play(Self.day, 1000)
        play(1, 1, keys: 0..<500)
        #expect(raised == [])
        play(1, 1, [.encrypt], keys: 500..<540)
        #expect(raised == [.manyKeys] && isFlagged)
    }

    @Test mutating func `a principal that only encrypted is noticed at one decrypt, and flagged at many`() {
        play(Self.day, 1000, [.encrypt])
        var other = self
        play(1, 1, [.decrypt])
        #expect(raised == [.decryptOnly] && !isFlagged)
        other.play(1, 101, [.decrypt])
        #expect(other.raised == [.decryptOnly] && other.isFlagged)
    }

    @Test mutating func `a new region flags only together with something else`() {
        used["shop"] = [0]
        scorer.noteServed("shop", here: false, at: now)
        now += 2 * Milliseconds.day
        var failover = self
        play(3, 100_000)
        #expect(raised == [.region] && !isFlagged)
        play(1, 1, [.decrypt], keys: 1..<2)
        #expect(raised == [.region, .decryptOnly] && isFlagged)
        failover.scorer.noteFailover(at: failover.now)
        failover.play(30, 100_000)
        #expect(failover.raised == [])
    }

    @Test mutating func `a node that has seen only hedged calls takes the whole load without a signal`() {
        scorer.noteServed("shop", here: false, at: now)
        for _ in 0..<200 {
            play(1, 1, [.encrypt])
            now += 9 * Milliseconds.minute
        }
        play(3 * Self.day, 100_000)
        #expect(raised == [])
    }

    @Test mutating func `the loss of a holder excuses any rate`() {
        play(Self.day, 100)
        scorer.noteFailover(at: now)
        play(5, 100_000)
        #expect(raised == [])
    }

    @Test mutating func `a non-voter excuses any rate when it leaves, and not while it stays away`() {
        play(Self.day, 100)
        scorer.noteAbsent(nonVoters: [4], at: now)
        var leaving = self
        leaving.play(5, 100_000)
        #expect(leaving.raised == [])
        play(10, 100)
        scorer.noteAbsent(nonVoters: [4], at: now)
        play(5, 100_000)
        #expect(raised.contains(.rate))
    }

    @Test mutating func `many names push no flagged principal out of a bounded table`() {
        scorer = AnomalyScorer(capacity: 16)
        play(Self.day, 1000)
        play(1, 100_000)
        for number in 0..<1000 {
            scorer.noteServed("row-\(number)", here: true, at: now)
            _ = scorer.observe(.init(principal: "new-\(number)", kind: .other, key: nil), at: now) { _ in true }
        }
        #expect(scorer.principalCount <= 16 && isFlagged)
    }
}
