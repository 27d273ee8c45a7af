import Retrying
import Testing

@Suite("Backoff")
struct BackoffTests {
    @Test func `the pause doubles up to its limit, and a reset ends it`() {
        var backoff = Backoff(first: .seconds(1), longest: .seconds(5))
        #expect(backoff.pause == .zero)
        #expect((0..<5).map { _ in backoff.next() } == [1, 2, 4, 5, 5].map { Duration.seconds($0) })
        backoff.reset()
        #expect(backoff.pause == .zero)
        #expect(backoff.next() == .seconds(1))
    }

    @Test(arguments: [(-1, 0), (0, 0), (1, 1), (3, 4), (Int.max, 60)])
    func `any count of failures has a pause`(count: Int, seconds: Int) {
        #expect(Backoff(first: .seconds(1), longest: .seconds(60)).pause(afterFailures: count) == .seconds(seconds))
    }

    @Test(arguments: [(Backoff.Jitter.half, 4), (.full, 0)])
    func `jitter shortens a pause, and never the ones after it`(jitter: Backoff.Jitter, shortest: Int) {
        var backoff = Backoff(first: .seconds(8), longest: .seconds(8), jitter: jitter)
        let pauses = (0..<1000).map { _ in backoff.next() }
        #expect(pauses.allSatisfy { (Duration.seconds(shortest)...Duration.seconds(8)).contains($0) })
        #expect(pauses.contains { $0 < .seconds(shortest + 1) })
        #expect(pauses.suffix(500).contains { $0 > .seconds(7) })
    }
}
