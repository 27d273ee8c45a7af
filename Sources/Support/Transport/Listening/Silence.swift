package import NIOCore
import Synchronization

/// A limited time in which a process sends nothing on its connections and ignores what it receives, as if it were gone.
///
/// The monotonic clock decides whether it lasts, so it ends even if nobody calls `end`.
package final class Silence: Sendable {
    private struct State {
        var isHeard: @Sendable (String) -> Bool = { _ in false }
        var waiters: [UInt64: @Sendable () -> Void] = [:]
        var lastWaiter: UInt64 = 0
    }

    /// In nanoseconds of `NIODeadline`, or zero. Every read and write of a connection asks for this one word.
    private let until = Atomic<UInt64>(0)
    private let state = Mutex(State())

    package init() {}

    package var isActive: Bool { remaining > .zero }

    package var remaining: Duration {
        let end = until.load(ordering: .acquiring)
        guard end != 0 else { return .zero }
        return .nanoseconds(end - min(end, NIODeadline.now().uptimeNanoseconds))
    }

    /// Falls silent now.
    ///
    /// - Parameter isHeard: whether a caller with this identity keeps its connections, to end the silence early.
    package func begin(for length: Duration, hearing isHeard: @escaping @Sendable (String) -> Bool) {
        state.withLock { state in
            state.isHeard = isHeard
            until.store((NIODeadline.now() + TimeAmount(length)).uptimeNanoseconds, ordering: .releasing)
        }
    }

    /// Ends the silence, and tells the connections that wait for that. Call it also when the time is over.
    package func end() {
        let waiters = state.withLock { state in
            until.store(0, ordering: .releasing)
            return exchange(&state.waiters, with: [:])
        }
        for waiter in waiters.values { waiter() }
    }

    /// Puts a channel under this silence. Call it on the channel's event loop.
    ///
    /// - Parameter identity: that of the caller, if the protocol itself keeps silent towards those who are heard.
    package func cover(_ channel: any Channel, of identity: String? = nil) throws {
        try channel.pipeline.syncOperations.addHandler(SilenceGate(self, identity: identity), position: .first)
    }

    /// Runs `body` on the channel's event loop after the silence, unless the channel closes first.
    package func whenOver(on channel: any Channel, _ body: @escaping @Sendable () -> Void) {
        let number = state.withLock { state -> UInt64? in
            guard isActive else { return nil }
            state.lastWaiter += 1
            state.waiters[state.lastWaiter] = { channel.eventLoop.execute(body) }
            return state.lastWaiter
        }
        guard let number else { return channel.eventLoop.execute(body) }
        channel.closeFuture.whenComplete { _ in self.state.withLock { $0.waiters[number] = nil } }
    }

    fileprivate func mutes(_ identity: String?) -> Bool {
        guard isActive else { return false }
        guard let identity else { return true }
        let isHeard = state.withLock { $0.isHeard }
        return !isHeard(identity)
    }
}

/// Stands next to the socket, and drops bytes in both directions during a silence. It also holds back the closing of
/// the socket, which would tell the other side to stop waiting.
private final class SilenceGate: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    private let silence: Silence
    private let identity: String?
    /// A stream that has lost bytes cannot go on. It is closed after the silence.
    private var isBroken = false

    init(_ silence: Silence, identity: String?) {
        self.silence = silence
        self.identity = identity
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if passes(context) { context.fireChannelRead(data) }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        if passes(context) { context.write(data, promise: promise) } else { promise?.succeed() }
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        guard !passes(context) else { return context.close(mode: mode, promise: promise) }
        context.channel.closeFuture.cascade(to: promise)
    }

    private func passes(_ context: ChannelHandlerContext) -> Bool {
        guard !isBroken else { return false }
        guard silence.mutes(identity) else { return true }
        isBroken = true
        let bound = context.loopBound
        silence.whenOver(on: context.channel) { bound.value.close(promise: nil) }
        return false
    }
}
