import NIOCore
import Wire

/// One timer for the silence of all connections. Bytes that arrive only note the time; they never move the timer.
extension PeerEngine {
    /// Arms the timer unless it is armed: it is never set further ahead than one probe interval.
    func watchConnections() {
        guard livenessTimer == nil else { return }
        checkLiveness(at: .now() + TimeAmount(configuration.timing.probe))
    }

    private func checkLiveness(at deadline: NIODeadline) {
        livenessTimer = loop.scheduleTask(deadline: deadline) { [weak self] in self?.checkLiveness() }
    }

    private func checkLiveness() {
        let now = NIODeadline.now()
        var next = NIODeadline.distantFuture
        for connection in Array(connections.values) where connection.isOpen {
            let heard = witness(for: connection)?.liveness.lastHeard
            switch connection.liveness.check(at: now, witness: heard, timing: configuration.timing) {
            case .wait(let deadline):
                next = min(next, deadline)
            case .probe(let deadline):
                try? connection.send(.probe(isAnswer: false))
                next = min(next, deadline)
            case .dead:
                connection.end(.closed, saying: .goodbye)
            }
        }
        livenessTimer = nil
        if isRunning, next < .distantFuture { checkLiveness(at: next) }
    }

    /// The connection whose life counts for this one. None for a connection on which a call waits for its answer.
    private func witness(for connection: PeerConnection) -> PeerConnection? {
        guard connection.calls.isEmpty, let inbound = link(of: connection)?.inbound, inbound !== connection,
            inbound.process == connection.process
        else { return nil }
        return inbound
    }
}
