import KeyModel
import KeyReplication
import Raft

/// Days that pass at the subscriber within seconds, by its dates, by its counted time, or by both.
struct SkippedDays {
    /// Milliseconds.
    let byDate: Int64
    let byCount: Int64
    /// The true time at which the dates jumped.
    let beganAt: UInt64
    /// The true time by which the log had counted them; nil until then.
    var endedAt: UInt64?
}

/// Lets about a week pass while the link is cut, so that copies come close to their wipe, or reach it.
extension SimulatedPartnership {
    private var random: RandomStream { streams[.partnerDays] }

    /// Longer than any lease and the seven days after it.
    private static let overdue = 7 * Milliseconds.day + Milliseconds.hour
    private static let tooShort = 6 * Milliseconds.day
    private static let skips: [(byDate: Int64, byCount: Int64)] = [
        (overdue, overdue), (overdue, overdue), (overdue, overdue), (overdue, tooShort), (tooShort, overdue),
    ]
    /// One tick counts at most ten minutes, so a week takes a thousand entries.
    private static let ticksAtOnce: Int64 = 100
    /// The true time after which the counting is given up.
    private static let longestCounting: UInt64 = 10_000_000_000

    func skipDays() {
        guard history.skipped == nil, !history.appliedLeases.isEmpty, subscriber.federation.phase == .trouble,
            let elapsed = subscriber.view?.lifecycle.elapsed
        else { return }
        let (byDate, byCount) = Self.skips[random.draw(below: Self.skips.count)]
        record("at the subscriber \(byDate / Milliseconds.day) days pass, and \(byCount / Milliseconds.day) count")
        history.skipped = SkippedDays(byDate: byDate, byCount: byCount, beganAt: now)
        for node in subscriber.federation.machines { node.clock.skipped = byDate }
        count(upTo: elapsed + byCount, inHistory: subscriber.history)
    }

    private func count(upTo goal: Int64, inHistory number: Int) {
        guard let skipped = history.skipped, now < skipped.beganAt + Self.longestCounting,
            subscriber.history == number, let elapsed = subscriber.view?.lifecycle.elapsed
        else { return }
        let pause = random.milliseconds(150..<300)
        // The leader needs a moment to see what is due.
        cutUntil = max(cutUntil, now + 3 * pause)
        guard elapsed < goal else {
            history.skipped?.endedAt = now
            return
        }
        prolongTrouble(by: pause)
        after(pause) { [unowned self] in count(upTo: goal, inHistory: number) }
        guard let node = subscriber.federation.leader(of: subscriber.group) else { return }
        let header = CommandHeader(proposedAt: node.clock.date(now), principal: "node/\(node.name)")
        let last = min(goal, elapsed + Self.ticksAtOnce * Deadline.longestTick)
        for start in stride(from: elapsed, to: last, by: Int(Deadline.longestTick)) where node.condition == .running {
            let tick = KeyCommand(.maintenance(.tick(min(start + Deadline.longestTick, last))), header: header)
            subscriber.federation.submit(
                KeyCommandCodec.encode(tick), to: subscriber.group, at: node, for: .maintenance { _ in })
        }
    }

    /// The most that the subscriber's log can have counted since this true time, in milliseconds.
    func mostCounted(since start: UInt64) -> Int64 {
        let fastest = subscriber.federation.machines.map(\.clock.rate).max() ?? 1000
        let skipped = history.skipped.map { start <= $0.endedAt ?? .max ? $0.byCount : 0 } ?? 0
        return Int64((now - start) * fastest / 1000 / SimulatedClock.millisecond) + skipped
    }

    /// I69: silence wipes a copy only when both clocks are seven days past its lease.
    func checkSilence(before subscription: Subscription) {
        note(.copyWipedBySilence)
        let all = history.appliedLeases.filter { $0.lease.key == subscription.key }
        let latest = all.last {
            $0.lease.subscriberHistory == subscriber.history && $0.index < subscription.changeIndex
        }
        // A disaster may have lost later leases, and a copy that has diverged takes none.
        guard let lease = ((subscription.hasDiverged ? nil : latest) ?? all.first)?.lease else {
            return require(false, "I69", "\(subscription.name) was wiped after a lease that it never had")
        }
        let skipped = history.skipped.map { lease.sentAt <= $0.beganAt ? $0.byDate : 0 } ?? 0
        let byDate = Int64((now - lease.sentAt) / SimulatedClock.millisecond) + skipped + 2 * SimulatedClock.longestJump
        let byCount = mostCounted(since: lease.hadNewestCount ? lease.sentAt : 0)
        require(
            min(byDate, byCount) >= lease.length + 7 * Milliseconds.day, "I69",
            "\(subscription.name) was wiped before its lease was seven days over")
    }
}
