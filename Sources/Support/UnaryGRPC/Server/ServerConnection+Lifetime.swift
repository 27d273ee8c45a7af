import NIOCore
import Transport

/// Times and the drain of one connection.
struct ConnectionLifetime {
    /// `announced`: no new call is wanted. `final`: none is taken. `over`: none runs.
    enum Drain { case no, announced, final, over }

    var drain = Drain.no
    var isGreeted = false
    /// Nothing was read since the last keepalive check.
    var isSilent = false
    var isAwaitingKeepalive = false
    /// The caller waits for an answer that fell into a silence of the server.
    var hasWithheldAnswers = false
    var lastActive = NIODeadline.now()
    var expiry: (at: NIODeadline, timer: Scheduled<Void>)?
    var timers: [Scheduled<Void>] = []
    var keepalive: Scheduled<Void>?

    var takesCalls: Bool { drain == .no || drain == .announced }

    static let drainPing: UInt64 = 0x636C_6176_6472_6169
    static let keepalivePing: UInt64 = 0x636C_6176_6B65_6570
}

extension ServerConnection {
    private var eventLoop: any EventLoop { loop.eventLoop }

    func after(_ amount: TimeAmount, _ body: @escaping (ServerConnection) -> Void) -> Scheduled<Void> {
        eventLoop.assumeIsolated().scheduleTask(in: amount) { [weak self] in
            if let self { body(self) }
        }
    }

    func startLifetime() {
        lifetime.timers.append(after(configuration.handshakeTimeout) { if !$0.lifetime.isGreeted { $0.closeNow() } })
        if let age = configuration.maximumAge {
            let spread = age.nanoseconds / 10
            let jitter = TimeAmount.nanoseconds(spread > 0 ? Int64.random(in: -spread...spread) : 0)
            lifetime.timers.append(after(age + jitter) { $0.drain() })
        }
        if let idle = configuration.idleTimeout { armIdle(idle) }
        if let interval = configuration.keepaliveInterval { armKeepalive(interval) }
    }

    func endLifetime() {
        for timer in lifetime.timers { timer.cancel() }
        lifetime.timers = []
        lifetime.keepalive?.cancel()
        lifetime.expiry?.timer.cancel()
        lifetime.expiry = nil
    }

    private func armIdle(_ idle: TimeAmount) {
        let wait = max(.milliseconds(10), (lifetime.lastActive + idle) - .now())
        lifetime.timers = lifetime.timers.suffix(3)
        lifetime.timers.append(
            after(wait) { connection in
                if connection.calls.isEmpty, connection.lifetime.lastActive + idle <= .now() {
                    connection.drain()
                } else {
                    connection.armIdle(idle)
                }
            })
    }

    private func armKeepalive(_ wait: TimeAmount) {
        lifetime.keepalive = after(wait) { $0.checkKeepalive() }
    }

    private func checkKeepalive() {
        guard let interval = configuration.keepaliveInterval else { return }
        guard lifetime.isSilent else {
            lifetime.isSilent = true
            lifetime.isAwaitingKeepalive = false
            return armKeepalive(interval)
        }
        if lifetime.isAwaitingKeepalive { return closeNow() }
        lifetime.isAwaitingKeepalive = true
        output.frames.ping(ConnectionLifetime.keepalivePing, isAck: false)
        flush()
        armKeepalive(configuration.keepaliveTimeout)
    }

    /// Whether the server's silence forbids an answer to a call of this method, or with nil to a PING. The connection
    /// is then drained after the silence, so that a caller without a deadline does not wait for ever.
    func withholdsAnswer(to method: @autoclosure () -> String?) -> Bool {
        guard let silence = configuration.silence, silence.isActive else { return false }
        if let method = method(), configuration.methodsDuringSilence.contains(method) { return false }
        if !lifetime.hasWithheldAnswers, let channel = context?.channel {
            lifetime.hasWithheldAnswers = true
            silence.whenOver(on: channel) { channel.requestDrain() }
        }
        return true
    }

    // MARK: - Deadlines of calls

    /// One timer for all calls of the connection, at the earliest expiry. Most fire on nothing.
    func armExpiry(_ at: NIODeadline) {
        if let armed = lifetime.expiry {
            guard at < armed.at else { return }
            armed.timer.cancel()
        }
        lifetime.expiry = (at, after(at - .now()) { $0.sweep() })
    }

    private func sweep() {
        lifetime.expiry = nil
        let now = NIODeadline.now()
        for call in calls.values.filter({ $0.expiry <= now }) { expire(call) }
        let next = calls.values.lazy.map(\.expiry).min() ?? .distantFuture
        if next < .distantFuture { armExpiry(max(next, now + .milliseconds(1))) }
    }

    // MARK: - Drain

    func streamsChanged() {
        lifetime.lastActive = .now()
        if lifetime.drain == .final, calls.isEmpty { part(within: .seconds(1)) }
    }

    /// Says that no new call is wanted and takes those on their way, which are all there when the PING comes back; then
    /// finishes what runs.
    func drain() {
        guard lifetime.drain == .no, let context else { return }
        guard context.channel.isActive else { return closeNow() }
        lifetime.drain = .announced
        output.frames.goAway(after: UInt32(Int32.max), .noError)
        output.frames.ping(ConnectionLifetime.drainPing, isAck: false)
        flush()
        lifetime.timers.append(after(min(.seconds(2), configuration.drainGrace)) { $0.finishDrain() })
        lifetime.timers.append(after(configuration.drainGrace) { $0.endCalls() })
    }

    func receivePingAck(_ data: UInt64) {
        if data == ConnectionLifetime.drainPing { finishDrain() }
    }

    private func finishDrain() {
        guard lifetime.drain == .announced else { return }
        lifetime.drain = .final
        output.frames.goAway(after: lastTakenStream, .noError)
        markDirty()
        if calls.isEmpty { part(within: .seconds(1)) }
    }

    /// The grace is over: what still runs is answered, not cut off.
    private func endCalls() {
        finishDrain()
        for call in Array(calls.values) { end(call, GRPCStatus(.unavailable, "the server is shutting down")) }
        part(within: .milliseconds(200))
    }

    /// Leaves it to the client to close the connection: it does so when it has read the last reply, and nothing that is
    /// on its way is lost.
    private func part(within time: TimeAmount) {
        lifetime.drain = .over
        lifetime.timers.append(after(time) { $0.closeNow() })
    }

    func closeNow() {
        flush()
        context?.close(promise: nil)
    }
}
