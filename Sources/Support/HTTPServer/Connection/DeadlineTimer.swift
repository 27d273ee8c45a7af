import NIOCore

/// A timer whose deadline moves several times for each request. Moving the deadline to a later time schedules nothing:
/// the earlier task fires, and then waits for the remaining time. Use it only on its event loop.
final class DeadlineTimer {
    private let eventLoop: any EventLoop
    private var deadline = NIODeadline.distantFuture
    private var scheduled: (time: NIODeadline, task: Scheduled<Void>)?
    /// Nil before `start` and after `stop`.
    private var onExpiry: (() -> Void)?

    init(on eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    func start(timeout: TimeAmount, onExpiry: @escaping () -> Void) {
        self.onExpiry = onExpiry
        restart(timeout: timeout)
    }

    /// Replaces the deadline. Does nothing after `stop`.
    func restart(timeout: TimeAmount) {
        guard onExpiry != nil else { return }
        deadline = .now() + timeout
        if let scheduled, scheduled.time <= deadline { return }
        schedule()
    }

    func stop() {
        onExpiry = nil
        scheduled?.task.cancel()
        scheduled = nil
    }

    private func schedule() {
        scheduled?.task.cancel()
        let task = eventLoop.assumeIsolated().scheduleTask(deadline: deadline) { self.fire() }
        scheduled = (time: deadline, task: task)
    }

    private func fire() {
        scheduled = nil
        guard let onExpiry else { return }
        if NIODeadline.now() < deadline { schedule() } else { onExpiry() }
    }
}
