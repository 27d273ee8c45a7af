import KeyModel
import NIOCore
import Serving
import TTLV
import Transport

/// Cuts the bytes of one connection into messages, and has them answered one after the other. It stops reading when
/// bytes wait behind a message, so a caller that sends ahead or takes no responses holds little more than that one.
final class KMIPConnection: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum Phase {
        /// The caller's binding is being looked for.
        case admitting
        /// No byte of the next message has come.
        case idle
        case receiving
        /// The service has a message, or its response is being written.
        case answering
        case closing
    }

    private let server: KMIPServer
    private let channel: any Channel
    private var context: ChannelHandlerContext?
    private var phase = Phase.admitting
    /// Nil while the phase is `admitting`.
    private var standing: Result<KMIPCallers.Seat, KMIPRefusal>?
    private var input = ByteBuffer()
    private var timer: Scheduled<Void>?
    private var isReadHeld = false
    private var isDraining = false
    /// Set while a large message counts against the server's limit.
    private var largeMessageOwner: ConcurrencyLimit.Owner?

    init(on channel: any Channel, of server: KMIPServer) {
        self.channel = channel
        self.server = server
    }

    /// Begins to serve or to refuse, once the caller is known.
    func begin(as standing: Result<KMIPCallers.Seat, KMIPRefusal>) {
        guard phase == .admitting else { return }
        self.standing = standing
        if case .failure = standing { abort(after: server.limits.refusalTime) }
        awaitMessage()
    }

    // MARK: Events

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        abort(after: server.limits.handshakeTime)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        timer?.cancel()
        // The task of a running message gives its share back when it ends.
        if phase != .answering { releaseLargeMessage() }
        phase = .closing
    }

    func read(context: ChannelHandlerContext) {
        isReadHeld = input.readableBytes > 0 && (phase == .admitting || phase == .answering)
        if !isReadHeld { context.read() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard phase != .closing else { return }
        var bytes = unwrapInboundIn(data)
        input.writeBuffer(&bytes)
        if phase == .idle || phase == .receiving { receive() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event is ChannelShouldQuiesceEvent else { return context.fireUserInboundEventTriggered(event) }
        isDraining = true
        let cutoff = channel.eventLoop.scheduleTask(in: server.limits.drainTime) { [channel] in
            channel.closeWithoutTLSShutdown()
        }
        channel.closeFuture.whenComplete { _ in cutoff.cancel() }
        if phase == .idle { close() }
    }

    /// Most clients leave without a TLS shutdown, which arrives here as an error.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { channel.closeWithoutTLSShutdown() }

    // MARK: Messages

    private func awaitMessage() {
        guard !isDraining else { return close() }
        phase = .idle
        if case .success(let seat) = standing {
            seat.becomeIdle()
            abort(after: server.limits.idleTime)
        }
        if input.readableBytes > 0 { receive() }
        guard isReadHeld, phase != .answering else { return }
        isReadHeld = false
        context?.read()
    }

    private func receive() {
        guard let standing else { return }
        if phase == .idle, case .success = standing { abort(after: server.limits.transferTime) }
        phase = .receiving
        var message: [UInt8] = []
        do throws(KMIPRefusal) {
            guard let length = try nextLength(as: standing), let bytes = input.readBytes(length: length) else { return }
            message = bytes
            input = ByteBuffer(buffer: input)
            let seat = try standing.get()
            try server.admission.check(seat.pass)
            answer(message, at: seat)
        } catch {
            server.count(error)
            send(KMIPReply(server.service.reply(refusing: message, because: error), endsConnection: true))
        }
    }

    /// The length of the next message; nil until its first bytes have come. Throws if it is not to be read.
    private func nextLength(as standing: Result<KMIPCallers.Seat, KMIPRefusal>) throws(KMIPRefusal) -> Int? {
        let length: Int?
        do {
            length = try TTLVItem.messageLength(startingWith: input.readableBytesView, tag: .requestMessage)
        } catch {
            throw .malformed(error.description)
        }
        guard let length, length > server.limits.smallMessageBytes, largeMessageOwner == nil else { return length }
        let owner = ConcurrencyLimit.Owner.principal(try standing.get().pass.caller.principal)
        guard server.largeMessages.begin(for: owner) else {
            throw .unavailable(KMSError(.overloaded, "too many large messages are being served at this node"))
        }
        largeMessageOwner = owner
        return length
    }

    private func answer(_ message: [UInt8], at seat: KMIPCallers.Seat) {
        phase = .answering
        timer?.cancel()
        seat.becomeBusy()
        let exchange = KMIPExchange(message, from: seat.pass.caller, in: seat.session)
        server.answer(exchange, on: channel.eventLoop).assumeIsolated().whenSuccess { reply in
            self.releaseLargeMessage()
            if self.phase == .answering { self.send(reply) }
        }
    }

    private func send(_ reply: KMIPReply) {
        guard let context else { return }
        phase = reply.endsConnection ? .closing : .answering
        releaseLargeMessage()
        if case .success = standing { abort(after: server.limits.transferTime) }
        let written = context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: reply.message)))
        // The next message starts in a later tick, so that a run of them does not nest.
        written.assumeIsolated().whenComplete { _ in
            self.channel.eventLoop.assumeIsolated().execute {
                if self.phase == .answering { self.awaitMessage() } else { self.close() }
            }
        }
    }

    private func releaseLargeMessage() {
        if let owner = largeMessageOwner.take() { server.largeMessages.end(for: owner) }
    }

    // MARK: Closing

    /// Waits a moment for the caller's end of TLS, because closing a socket with unread bytes can lose a response.
    private func close() {
        guard let context else { return }
        phase = .closing
        input = ByteBuffer()
        abort(after: server.limits.refusalTime)
        context.read()
        context.close(promise: nil)
    }

    private func abort(after delay: TimeAmount) {
        timer?.cancel()
        timer = channel.eventLoop.scheduleTask(in: delay) { [channel] in channel.closeWithoutTLSShutdown() }
    }
}
