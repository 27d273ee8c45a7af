import NIOCore
import NIOTLS

/// Waits for the TLS handshake of an accepted connection, lets the acceptor install the protocol's handlers, and then
/// removes itself from the pipeline.
final class AcceptGate: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    /// Gets the secured channel and the protocol that ALPN has chosen. If it throws, the connection is closed.
    typealias Install = (any Channel, _ negotiated: String?) throws -> Void

    private let diagnosis: HandshakeDiagnosis
    private let handshake: HandshakeLimit.Pending
    private let install: Install
    private let onRefusal: (ConnectionFailure) -> Void
    private var hasReportedFailure = false

    /// Counts and times the channel's handshake from now on.
    init(
        on channel: any Channel, diagnosis: HandshakeDiagnosis, handshakes: HandshakeLimit,
        onRefusal: @escaping (ConnectionFailure) -> Void, install: @escaping Install
    ) {
        let handshake = handshakes.beginInbound(on: channel.eventLoop) { _ in channel.close(promise: nil) }
        channel.closeFuture.whenComplete { _ in handshake.finish() }
        self.diagnosis = diagnosis
        self.handshake = handshake
        self.install = install
        self.onRefusal = onRefusal
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard let event = event as? TLSUserEvent, case .handshakeCompleted(let negotiated) = event else {
            return context.fireUserInboundEventTriggered(event)
        }
        do {
            try install(context.channel, negotiated)
            handshake.finish()
            context.pipeline.syncOperations.removeHandler(self, promise: nil)
        } catch {
            fail(context, with: error)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { fail(context, with: error) }

    /// Closes the connection. A caller that only disconnects, such as a TCP health check, is not reported.
    private func fail(_ context: ChannelHandlerContext, with error: any Error) {
        let hasKnownCause = error is ConnectionFailure.Cause || !TLSErrorCodes(error).all.isEmpty
        if hasKnownCause, !hasReportedFailure {
            hasReportedFailure = true
            let cause = diagnosis.cause(of: error, in: context.pipeline)
            onRefusal(ConnectionFailure(from: context.remoteAddress, cause: cause))
        }
        context.close(promise: nil)
    }
}
