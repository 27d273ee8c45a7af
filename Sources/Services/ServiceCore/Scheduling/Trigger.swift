import Dispatch
import Synchronization

/// When a control loop wants its next pass, if nothing changes before.
package enum NextPass: Sendable {
    /// After the loop's pause: work is unfinished, or has failed.
    case soon
    /// When something falls due.
    case after(Duration)
    /// At the next resync.
    case settled

    /// The earlier of the two.
    package func or(_ other: NextPass) -> NextPass {
        switch (self, other) {
        case (.soon, _), (_, .settled): self
        case (_, .soon), (.settled, _): other
        case (.after(let own), .after(let theirs)): .after(min(own, theirs))
        }
    }
}

/// Runs one control loop when something has changed or falls due, and lets it sleep otherwise.
///
/// Passes begin at multiples of the loop's pause on the monotonic clock, so the loops of a node wake together. A change
/// never resumes the task itself: the first one after a pass sets a timer, and the others find a flag set.
package final class Trigger: Sendable {
    /// The time between two passes while nothing changes: for what no event tells of, as a date that jumps.
    package static let resync = Duration.seconds(30)

    private struct Waiter {
        let continuation: CheckedContinuation<Void, Never>
        let pause: Duration
        /// Nanoseconds of `TimerQueue.now`.
        var deadline: UInt64
    }

    private let isFired = Atomic(false)
    private let waiter = Mutex<Waiter?>(nil)

    package init() {}

    /// Asks for a pass that begins after this call. Returns at once, on any thread.
    package func fire() {
        guard !isFired.exchange(true, ordering: .acquiringAndReleasing) else { return }
        waiter.withLock { waiter in
            guard let waiting = waiter else { return }
            let deadline = Self.multiple(of: waiting.pause, after: TimerQueue.now)
            guard deadline < waiting.deadline else { return }
            waiter?.deadline = deadline
            TimerQueue.shared.add(self, at: deadline)
        }
    }

    /// Makes a pass now and further ones until cancelled, at most one in each `pause`. The pass is told whether the
    /// trigger has fired since the one before. One task at a time may run a trigger.
    package func run(
        pause: @autoclosure () -> Duration, resync: Duration = Trigger.resync,
        _ pass: (_ hasFired: Bool) async -> NextPass
    ) async {
        while !Task.isCancelled {
            let next = await pass(isFired.exchange(false, ordering: .acquiringAndReleasing))
            await wait(for: next, pause: pause(), resync: resync)
        }
    }

    private func wait(for next: NextPass, pause: Duration, resync: Duration) async {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                waiter.withLock { waiter in
                    guard !Task.isCancelled else { return continuation.resume() }
                    // Read under the lock: a `fire` that is not seen here finds the waiter.
                    let next = isFired.load(ordering: .acquiring) ? .soon : next
                    let deadline = Self.deadline(of: next, pause: pause, resync: resync, now: TimerQueue.now)
                    waiter = Waiter(continuation: continuation, pause: pause, deadline: deadline)
                    TimerQueue.shared.add(self, at: deadline)
                }
            }
        } onCancel: {
            expire(at: .max)
        }
    }

    /// Resumes the loop if its time has come. The timer also calls for deadlines that a change has overtaken.
    func expire(at now: UInt64) {
        let due = waiter.withLock { waiter in waiter.map { $0.deadline <= now } == true ? waiter.take() : nil }
        due?.continuation.resume()
    }

    private static func deadline(of next: NextPass, pause: Duration, resync: Duration, now: UInt64) -> UInt64 {
        let latest = multiple(of: resync, after: now)
        switch next {
        case .soon: return multiple(of: pause, after: now)
        case .after(let time): return min(latest, multiple(of: pause, after: now + nanoseconds(min(time, resync))))
        case .settled: return latest
        }
    }

    private static func multiple(of period: Duration, after time: UInt64) -> UInt64 {
        let step = max(1, nanoseconds(period))
        return (time / step + 1) * step
    }

    private static func nanoseconds(_ duration: Duration) -> UInt64 {
        UInt64(clamping: duration.attoseconds / 1_000_000_000)
    }
}

/// One timer for all triggers of the process: however many are due at a moment, one thread wakes for them.
private final class TimerQueue: Sendable {
    static let shared = TimerQueue()
    static var now: UInt64 { DispatchTime.now().uptimeNanoseconds }

    private struct State {
        let timer: any DispatchSourceTimer
        var triggers: [UInt64: [ObjectIdentifier: Trigger]] = [:]
        var earliest = UInt64.max

        mutating func arm(at deadline: UInt64) {
            earliest = deadline
            timer.schedule(deadline: DispatchTime(uptimeNanoseconds: deadline))
        }
    }

    private let state: Mutex<State>

    private init() {
        state = Mutex(State(timer: DispatchSource.makeTimerSource(queue: .global())))
        state.withLock { state in
            state.timer.setEventHandler { TimerQueue.shared.expire() }
            state.timer.activate()
        }
    }

    func add(_ trigger: Trigger, at deadline: UInt64) {
        state.withLock { state in
            state.triggers[deadline, default: [:]][ObjectIdentifier(trigger)] = trigger
            if deadline < state.earliest { state.arm(at: deadline) }
        }
    }

    private func expire() {
        let now = Self.now
        let due = state.withLock { state in
            let passed = state.triggers.keys.filter { $0 <= now }
            let due = passed.compactMap { state.triggers.removeValue(forKey: $0) }
            state.earliest = .max
            if let next = state.triggers.keys.min() { state.arm(at: next) }
            return due
        }
        for triggers in due { for trigger in triggers.values { trigger.expire(at: now) } }
    }
}
