import ServiceCore
import Synchronization
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(5))) struct SchedulingTests {
    private final class Loop: Sendable {
        let trigger = Trigger()
        let state = Mutex((passes: 0, written: 0, seen: 0))
        var passes: Int { state.withLock { $0.passes } }

        func start(_ next: @escaping @Sendable (Int) -> NextPass) -> Task<Void, Never> {
            Task {
                await trigger.run(pause: .milliseconds(20), resync: .seconds(1_000_000)) { _ in
                    next(
                        state.withLock { state in
                            (state.passes, state.seen) = (state.passes + 1, state.written)
                            return state.passes
                        })
                }
            }
        }
    }

    @Test("A loop misses no change, runs at most once in its pause, and not at all without a change")
    func changes() async throws {
        let (loop, began) = (Loop(), ContinuousClock.now)
        let task = loop.start { _ in .settled }
        while .now < began + .milliseconds(300) {
            loop.state.withLock { $0.written += 1 }
            loop.trigger.fire()
            await Task.yield()
        }
        try await eventually("the last change is seen") { loop.state.withLock { $0.seen == $0.written } }
        let passes = loop.passes
        #expect(Double(passes) <= (.now - began) / .milliseconds(20) + 2)
        try await Task.sleep(for: .milliseconds(200))
        #expect(loop.passes <= passes + 1)
        task.cancel()
        await task.value
    }

    @Test("A loop comes again while it is unfinished, and when something is due, but not before")
    func deadlines() async throws {
        let (loop, began) = (Loop(), ContinuousClock.now)
        let task = loop.start { $0 < 3 ? .soon : $0 == 3 ? .after(.milliseconds(300)) : .settled }
        defer { task.cancel() }
        try await eventually("the time has come") { loop.passes == 4 }
        #expect(.now - began >= .milliseconds(300))
    }
}
