import KeyModel
import KeyOperations
import ServiceCore
import Testing

@Suite("When a placement pulls, and how much a partner may pull")
struct PullScheduleTests {
    private static let second: UInt64 = 1_000_000_000

    private func subscription(to partner: String, changeIndex: UInt64 = 0) throws -> Subscription {
        var subscription = Subscription(
            name: try KeyName(parsing: "dr/t/\(partner)"), partner: partner, cluster: [1],
            source: try KeyName(parsing: "eu/t/k"), createdAt: 1, serial: 1)
        subscription.changeIndex = changeIndex
        return subscription
    }

    @Test func `a partner that does not answer gets no second pull, and delays no other`() throws {
        let all = [try subscription(to: "quick"), try subscription(to: "silent")]
        var schedule = PullSchedule()
        let first = schedule.takeDue(among: all, now: 0)
        schedule.finish("quick")
        let early = schedule.takeDue(among: all, now: Self.second)
        let due = schedule.takeDue(among: all, now: Self.second + (early.wait ?? 0))

        #expect(first.partners == ["quick", "silent"])
        #expect(early.partners.isEmpty)
        #expect(due.partners == ["quick"] && due.wait == nil)
        let interval = Duration.seconds(1) + .nanoseconds(early.wait ?? 0) + PullSchedule.granularity
        #expect(interval == .milliseconds(PullRequest.interval))
    }

    @Test func `a change is reported before the interval is over, but not at once`() throws {
        var schedule = PullSchedule()
        _ = schedule.takeDue(among: [try subscription(to: "shop")], now: 0)
        schedule.finish("shop")
        let changed = [try subscription(to: "shop", changeIndex: 7)]
        let atOnce = schedule.takeDue(among: changed, now: 1)
        let soon = schedule.takeDue(among: changed, now: Self.second)
        schedule.finish("shop")
        let again = schedule.takeDue(among: changed, now: 2 * Self.second)

        #expect([atOnce.partners, soon.partners, again.partners] == [[], ["shop"], []])
    }

    @Test func `a partner's reports are limited in each interval, and another partner's are not affected`() {
        let log = PullLog()
        let admitted = (0..<100).count { _ in log.admit(reports: 64, from: "bank", now: 0) }

        #expect(admitted * 64 == PullLog.maximumReports)
        #expect(!log.admit(reports: 0, from: "bank", now: 0))
        #expect(log.admit(reports: 64, from: "supplier", now: 0))
        #expect(log.admit(reports: 64, from: "bank", now: 5 * Self.second))
    }

    @Test func `what a partner says of a failure is cut to a limit`() {
        let log = PullLog()
        log.notePull(from: "shop", problem: String(repeating: "é", count: 5000), now: 1)
        let length = log.contact(with: "shop").problem?.utf8.count ?? 0

        #expect((1000...PullLog.maximumProblemBytes).contains(length))
    }
}
