import Glibc
import NIOCore
import NIOSSL
import NIOTLS
import Transport

/// The end of a TLS channel's pipeline: gives its bytes to a connection, and writes for it.
final class TLSPipe: ChannelInboundHandler, PeerPipe {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let connection: PeerConnection
    private let tls: TLSContext
    private var context: ChannelHandlerContext?
    private var end = PipeEnd.lost
    private var isSecure = false
    /// In TLS 1.3 a dialer hears only after its own end of the handshake that its certificate was refused.
    private var hasHeard = false
    /// A channel that never became active failed to connect; the dialer tells the connection why.
    private var wasActive = false
    /// What is written during a read is flushed once, at its end: a peer that asks a thousand things in one read must
    /// not hold the loop, which serves all peers, for a thousand system calls.
    private var isReading = false
    private var mustFlush = false

    init(connection: PeerConnection, tls: TLSContext) {
        self.connection = connection
        self.tls = tls
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        wasActive = context.channel.isActive
        connection.attach(self)
    }

    func channelActive(context: ChannelHandlerContext) {
        wasActive = true
        context.fireChannelActive()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        if wasActive { connection.pipeEnded(end) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case TLSUserEvent.handshakeCompleted = event { handshakeCompleted(context) }
        // A connection between nodes has no requests to finish, and the peer dials again.
        if event is ChannelShouldQuiesceEvent { sever() }
        context.fireUserInboundEventTriggered(event)
    }

    private func handshakeCompleted(_ context: ChannelHandlerContext) {
        guard let certificate = try? PeerCertificate.leaf(in: context.pipeline) else {
            end = .insecure(.certificateMissing)
            return context.close(promise: nil)
        }
        if let cause = refusal(of: context.channel) {
            end = .insecure(cause)
            connection.pipeEnded(end)
            return sever()
        }
        isSecure = true
        connection.secured(uri: PeerCertificate.uri(of: certificate))
    }

    private func refusal(of channel: any Channel) -> ConnectionFailure.Cause? {
        guard let admission = tls.admission else { return nil }
        guard let secured = try? SecuredConnection(channel) else { return .certificateNameless }
        do {
            _ = try admission.admit(secured)
            return nil
        } catch {
            return .notAdmitted(reason: error.reason)
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        isReading = true
        hasHeard = true
        connection.received(unwrapInboundIn(data))
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        connection.readCompleted()
        isReading = false
        flush()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { connection.becameWritable() }
    }

    func channelInactive(context: ChannelHandlerContext) {
        connection.pipeEnded(end)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if let error = error as? IOError {
            if [ETIMEDOUT, EHOSTUNREACH, ENETUNREACH].contains(error.errnoCode) {
                end = .unreachable(ConnectionFailure.Cause(connecting: error))
            }
        } else {
            let isLateRefusal = !hasHeard && !TLSErrorCodes(error).all.isEmpty
            if !isSecure || isLateRefusal { end = .insecure(tls.diagnosis.cause(of: error, in: context.pipeline)) }
        }
        context.close(promise: nil)
    }

    // MARK: PeerPipe

    var remoteAddress: String {
        ConnectionFailure(from: context?.remoteAddress, cause: .closed).address
    }

    var isWritable: Bool { context?.channel.isWritable ?? false }

    func write(_ bytes: ByteBuffer) {
        guard let context else { return }
        // The kernel reports a timeout once. When a write gets it, only that write's promise hears of it, and the end
        // of the connection would pass for the death of the peer's process. One promise for each flush is enough.
        let written = mustFlush ? nil : context.eventLoop.makePromise(of: Void.self)
        written?.futureResult.assumeIsolated().whenFailure { error in
            if error is IOError, let context = self.context { self.errorCaught(context: context, error: error) }
        }
        context.write(wrapOutboundOut(bytes), promise: written)
        mustFlush = true
        if !isReading { flush() }
    }

    func close() {
        flush()  // The last word is among it.
        context?.close(promise: nil)
    }

    private func flush() {
        guard mustFlush else { return }
        mustFlush = false
        context?.flush()
    }

    /// Closes below TLS, so that the peer gets no close_notify.
    func sever() { context?.channel.closeWithoutTLSShutdown() }
}
