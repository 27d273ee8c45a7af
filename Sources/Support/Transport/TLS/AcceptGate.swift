import NIOCore
import NIOTLS

/// Holds a fresh TLS connection back until its handshake shows who is there; then puts HTTP/2 in place and leaves.
final class AcceptGate: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    private let timeout: TimeAmount
    private let diagnosis: HandshakeDiagnosis
    private let admitsAnonymous: Bool
    private let admit: (ChannelHandlerContext, String?) throws -> Void
    private let onRefusal: (ConnectionFailure) -> Void
    private var timer: Scheduled<Void>?
    private var isRefused = false

    /// - Parameter onRefusal: told why a caller that speaks TLS got no further.
    init(
        timeout: TimeAmount, diagnosis: HandshakeDiagnosis, admitsAnonymous: Bool,
        admit: @escaping (ChannelHandlerContext, String?) throws -> Void,
        onRefusal: @escaping (ConnectionFailure) -> Void
    ) {
        self.timeout = timeout
        self.diagnosis = diagnosis
        self.admitsAnonymous = admitsAnonymous
        self.admit = admit
        self.onRefusal = onRefusal
    }

    func handlerAdded(context: ChannelHandlerContext) {
        let channel = context.channel
        timer = context.eventLoop.scheduleTask(in: timeout) { channel.close(promise: nil) }
    }

    func handlerRemoved(context: ChannelHandlerContext) { timer?.cancel() }

    func channelInactive(context: ChannelHandlerContext) {
        timer?.cancel()
        context.fireChannelInactive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard let event = event as? TLSUserEvent, case .handshakeCompleted(let negotiated) = event else {
            return context.fireUserInboundEventTriggered(event)
        }
        do {
            var identity: String?
            do throws(ConnectionFailure.Cause) {
                identity = try PeerIdentity.check(context.pipeline, negotiated: negotiated)
            } catch {
                guard error == .certificateMissing, admitsAnonymous else { throw error }
            }
            try admit(context, identity)
            context.pipeline.syncOperations.removeHandler(self, promise: nil)
        } catch {
            refuse(context, error)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { refuse(context, error) }

    private func refuse(_ context: ChannelHandlerContext, _ error: any Error) {
        let isReasoned = error is ConnectionFailure.Cause || !TLSErrorCodes(error).all.isEmpty
        if isReasoned, !isRefused {
            isRefused = true
            let cause = diagnosis.cause(of: error, in: context.pipeline)
            onRefusal(ConnectionFailure(from: context.remoteAddress, cause: cause))
        }
        context.close(promise: nil)
    }
}
