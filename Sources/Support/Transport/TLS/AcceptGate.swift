import NIOCore
import NIOTLS

/// Waits for the TLS handshake of an accepted connection, identifies the caller, installs the protocol's handlers, and
/// then removes itself from the pipeline.
final class AcceptGate: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    /// How long a caller whose certificate is not admitted has to send a request and read the reason.
    private static let refusedConnectionLifetime = TimeAmount.seconds(1)

    private let tls: TLSContext
    private let applicationProtocol: TLSAcceptor.ApplicationProtocol
    private let handshake: HandshakeLimit.Pending
    private let install: TLSAcceptor.Install
    private let onRefusal: (ConnectionFailure) -> Void
    private var hasReportedFailure = false

    init(
        tls: TLSContext, applicationProtocol: TLSAcceptor.ApplicationProtocol, handshake: HandshakeLimit.Pending,
        install: @escaping TLSAcceptor.Install, onRefusal: @escaping (ConnectionFailure) -> Void
    ) {
        self.tls = tls
        self.applicationProtocol = applicationProtocol
        self.handshake = handshake
        self.install = install
        self.onRefusal = onRefusal
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard let event = event as? TLSUserEvent, case .handshakeCompleted(let negotiated) = event else {
            return context.fireUserInboundEventTriggered(event)
        }
        do {
            guard applicationProtocol.accepts(negotiated: negotiated) else {
                throw ConnectionFailure.Cause.otherProtocol
            }
            let caller = try identifyCaller(on: context.channel)
            handshake.finish()
            try install(context.channel, caller)
            context.pipeline.syncOperations.removeHandler(self, promise: nil)
        } catch {
            fail(context, with: error)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { fail(context, with: error) }

    private func identifyCaller(on channel: any Channel) throws(ConnectionFailure.Cause) -> TLSCaller {
        let connection: SecuredConnection
        do throws(ConnectionFailure.Cause) {
            connection = try SecuredConnection(channel)
        } catch {
            guard error == .certificateMissing, tls.admitsAnonymous else { throw error }
            return .anonymous
        }
        do throws(AdmissionRefusal) {
            return .admitted(connection, jurisdiction: try tls.admission?.admit(connection))
        } catch {
            onRefusal(ConnectionFailure(from: channel.remoteAddress, cause: .notAdmitted(reason: error.reason)))
            channel.eventLoop.scheduleTask(in: Self.refusedConnectionLifetime) { connection.abort() }
            return .refused(connection, error)
        }
    }

    /// Closes the connection. A caller that only disconnects, such as a TCP health check, is not reported.
    private func fail(_ context: ChannelHandlerContext, with error: any Error) {
        let hasKnownCause = error is ConnectionFailure.Cause || !TLSErrorCodes(error).all.isEmpty
        if hasKnownCause, !hasReportedFailure {
            hasReportedFailure = true
            let cause = tls.diagnosis.cause(of: error, in: context.pipeline)
            onRefusal(ConnectionFailure(from: context.remoteAddress, cause: cause))
        }
        context.close(promise: nil)
    }
}
