import NIOCore
import Transport

/// The end of one attempt to connect, whichever comes first: the server's SETTINGS, a failure, or the time limit.
/// Confined to its loop.
final class ConnectAttempt {
    /// Told nil for success, or what was in the way.
    var onEnd: ((ConnectionFailure.Cause?) -> Void)?
    var channel: (any Channel)?
    private var timer: Scheduled<Void>?

    init(loop: any EventLoop, timeout: TimeAmount) {
        timer = loop.assumeIsolated().scheduleTask(in: timeout) {
            self.fail(self.channel?.isActive == true ? .silent : .timedOut)
        }
    }

    var isUnderWay: Bool { onEnd != nil }

    func succeed() { end(nil) }

    func fail(_ cause: ConnectionFailure.Cause) {
        guard onEnd != nil else { return }
        end(cause)
        channel?.close(promise: nil)
    }

    private func end(_ cause: ConnectionFailure.Cause?) {
        timer?.cancel()
        timer = nil
        let body = onEnd
        onEnd = nil
        body?(cause)
    }
}
