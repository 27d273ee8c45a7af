import Glibc
import KeyModel

/// What one node has learned of one principal.
struct Profile: Sendable {
    typealias Signal = AnomalyScorer.Signal

    /// Of one window, or the highest of all windows.
    struct Counts: Sendable {
        var calls = 0.0
        /// Keys that the principal had never used, at any holder.
        var newKeys = 0.0
        /// Decrypts under such keys, or by a principal that only ever encrypted.
        var newDecrypts = 0.0
    }

    struct Window: Sendable {
        var start: Int64
        var counts = Counts()
        /// Keys that were looked up, and whether decrypting under them is new.
        var keys: [KeyID: Bool] = [:]
        var hasDecrypted = false
    }

    /// Above what a failover among seven holders can do to one of them.
    private static let factor = 10.0
    /// Below these nothing is remarkable, however quiet the principal was.
    private static let floor = (callsPerSecond: 50.0, newKeys: 30.0, newDecrypts: 100.0)
    private static let maximumKeys = 64

    private let firstSeen: Int64
    private(set) var window: Window
    private(set) var flaggedUntil = Int64.min
    private var peak = Counts()
    private var activeWindows: Int64 = 0
    private var hasEncrypted = false
    private var hasDecrypted = false
    private var isServedHere = false
    private var isServedElsewhere = false
    private var signals: [Signal: (points: Int, until: Int64)] = [:]

    init(at now: Int64) {
        firstSeen = now
        window = Window(start: now)
    }

    mutating func noteServed(here: Bool) { if here { isServedHere = true } else { isServedElsewhere = true } }

    mutating func observe(
        _ use: AnomalyScorer.Use, at now: Int64, _ timing: AnomalyScorer.Timing, isFailover: Bool,
        hasUsed: (KeyID) -> Bool
    ) -> AnomalyScorer.Verdict? {
        if now - window.start >= timing.window { learn(at: now, timing) }
        let isNewHere = !isServedHere && isServedElsewhere
        isServedHere = true
        let isAtHome = isAtHome(at: now, timing)
        count(use, isAtHome: isAtHome && !isFailover, hasUsed: hasUsed)
        // A window that began while learning is not judged: its counts are not in the peaks yet.
        guard window.start - firstSeen >= timing.learning else { return nil }
        let counts = window.counts
        let weight = isAtHome && !isFailover ? 2 : 1
        var seen: [(Signal, Int)] = []
        if isNewHere, !isFailover { seen.append((.region, 1)) }
        if weight == 2, counts.calls > max(Self.leastCalls(timing), Self.factor * peak.calls) {
            seen.append((.rate, 2))
        }
        if !isFailover, counts.newKeys > max(Self.floor.newKeys, Self.factor * peak.newKeys) {
            seen.append((.manyKeys, weight))
        }
        if counts.newDecrypts > Self.factor * peak.newDecrypts {
            seen.append((.decryptOnly, counts.newDecrypts > Self.floor.newDecrypts ? weight : 1))
        }
        return seen.isEmpty ? nil : score(seen, at: now, timing)
    }

    private static func leastCalls(_ timing: AnomalyScorer.Timing) -> Double {
        floor.callsPerSecond * Double(timing.window) / 1000
    }

    /// Whether the peaks stand for the principal. A node that it calls only when its own is slow has seen a trickle,
    /// and would take every failover for a flood.
    private func isAtHome(at now: Int64, _ timing: AnomalyScorer.Timing) -> Bool {
        activeWindows > 0 && (!isServedElsewhere || activeWindows * 2 * timing.window >= now - firstSeen)
    }

    private mutating func count(_ use: AnomalyScorer.Use, isAtHome: Bool, hasUsed: (KeyID) -> Bool) {
        window.counts.calls += Double(use.count)
        guard let key = use.key else { return }
        var isNew = window.keys[key]
        if isNew == nil {
            if window.keys.count >= Self.maximumKeys { window.keys.removeAll(keepingCapacity: true) }
            isNew = !hasUsed(key)
            window.keys[key] = isNew
            if isNew == true { window.counts.newKeys += 1 }
        }
        switch use.kind {
        case .encrypt:
            hasEncrypted = true
            if isNew == true { window.keys[key] = false }
        case .decrypt:
            window.hasDecrypted = true
            let hasOnlyEncrypted = isAtHome && hasEncrypted && !hasDecrypted
            if isNew == true || hasOnlyEncrypted { window.counts.newDecrypts += Double(use.count) }
        case .other: break
        }
    }

    /// Ends the window. A peak halves in seven learning periods. Once it is judged by, it grows by a tenth in a window
    /// at most: a flood does not become usual at once, and a lasting change does.
    private mutating func learn(at now: Int64, _ timing: AnomalyScorer.Timing) {
        let isJudged = window.start - firstSeen >= timing.learning && isAtHome(at: now, timing)
        let decay = exp2(-Double(now - window.start) / Double(7 * timing.learning))
        func next(_ peak: Double, _ count: Double, floor: Double) -> Double {
            max(peak, isJudged ? min(count, 1.1 * max(peak, floor / Self.factor)) : count) * decay
        }
        let counts = window.counts
        peak = Counts(
            calls: next(peak.calls, counts.calls, floor: Self.leastCalls(timing)),
            newKeys: next(peak.newKeys, counts.newKeys, floor: Self.floor.newKeys),
            newDecrypts: next(peak.newDecrypts, counts.newDecrypts, floor: Self.floor.newDecrypts))
        if counts.calls > 0 { activeWindows += 1 }
        hasDecrypted = hasDecrypted || window.hasDecrypted
        window = Window(start: now)
    }

    /// Nil unless a signal is new or stronger, or was last renewed a window ago.
    private mutating func score(
        _ seen: [(Signal, Int)], at now: Int64, _ timing: AnomalyScorer.Timing
    ) -> AnomalyScorer.Verdict? {
        var raised = [Signal]()
        var isChanged = false
        for (signal, points) in seen {
            let before = signals[signal].flatMap { $0.until > now ? $0 : nil }
            if let before, before.points > points { continue }
            if let before, before.points == points, before.until > now + timing.hold - timing.window { continue }
            if before == nil { raised.append(signal) }
            signals[signal] = (points, now + timing.hold)
            isChanged = true
        }
        guard isChanged else { return nil }
        signals = signals.filter { $0.value.until > now }
        let score = signals.values.reduce(0) { $0 + $1.points }
        let isFlagged = score >= AnomalyScorer.threshold
        let wasFlagged = flaggedUntil > now
        if isFlagged { flaggedUntil = now + timing.hold }
        return AnomalyScorer.Verdict(
            raised: raised, signals: Signal.allCases.filter { signals[$0] != nil }, score: score,
            flaggedUntil: isFlagged ? flaggedUntil : nil, beginsFlag: isFlagged && !wasFlagged)
    }
}
