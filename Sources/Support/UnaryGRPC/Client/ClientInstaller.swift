import Addressing
import NIOCore
import NIOHTTP2
import NIOSSL
import NIOTLS
import Transport

/// Puts TLS, the check of the server's name and HTTP/2 into a client channel.
struct ClientInstaller: Sendable {
    let target: UnaryTarget
    let tls: TLSContext?

    func install(
        _ channel: any Channel, _ connection: ClientConnection, onRefusal: @escaping (ConnectionFailure.Cause) -> Void
    ) throws {
        guard let tls else { return try installHTTP2(channel, connection) }
        let gate = ServerGate(
            diagnosis: tls.diagnosis,
            admit: { channel in
                if case .tls(_, _, _, let accepts) = target {
                    let identity = try PeerCertificate.uri(in: channel.pipeline)
                    guard accepts(identity) else { throw ConnectionFailure.Cause.otherIdentity(identity) }
                }
                try self.installHTTP2(channel, connection)
            }, onRefusal: onRefusal)
        try channel.pipeline.syncOperations.addHandlers(
            NIOSSLClientHandler(context: tls.ssl, serverHostname: serverName), gate)
    }

    /// An address is compared with the certificate, but is no name for the handshake.
    private var serverName: String? {
        guard case .foreignTLS(let host, _, _) = target, HostKind(host) == .name else { return nil }
        return host
    }

    private func installHTTP2(_ channel: any Channel, _ connection: ClientConnection) throws {
        let settings = [
            HTTP2Setting(parameter: .enablePush, value: 0),
            HTTP2Setting(parameter: .initialWindowSize, value: ClientConnection.window),
            HTTP2Setting(parameter: .maxHeaderListSize, value: 16 << 10),
        ]
        let http2 = HTTP2Library.handler(
            settings: settings, rememberedResets: connection.rememberedResets, goAway: connection.goAway)
        try channel.pipeline.syncOperations.addHandlers(CoalescingHandler(), http2, connection)
    }
}

/// Waits for the handshake and judges the server's name before a byte of HTTP/2 is sent. Stays until the server has
/// said something: in TLS 1.3 it judges the client's certificate only after the client's end of the handshake.
private final class ServerGate: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer

    private let diagnosis: HandshakeDiagnosis
    private let admit: (any Channel) throws -> Void
    private let onRefusal: (ConnectionFailure.Cause) -> Void
    private var isAdmitted = false

    init(
        diagnosis: HandshakeDiagnosis, admit: @escaping (any Channel) throws -> Void,
        onRefusal: @escaping (ConnectionFailure.Cause) -> Void
    ) {
        self.diagnosis = diagnosis
        self.admit = admit
        self.onRefusal = onRefusal
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard let event = event as? TLSUserEvent, case .handshakeCompleted(let negotiated) = event else {
            return context.fireUserInboundEventTriggered(event)
        }
        do {
            guard negotiated == grpcApplicationProtocol else { throw ConnectionFailure.Cause.otherProtocol }
            try admit(context.channel)
            isAdmitted = true
        } catch {
            refuse(context, error)
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        context.fireChannelRead(data)
        if isAdmitted { context.pipeline.syncOperations.removeHandler(self, promise: nil) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { refuse(context, error) }

    func channelInactive(context: ChannelHandlerContext) {
        onRefusal(diagnosis.closed())
        context.fireChannelInactive()
    }

    private func refuse(_ context: ChannelHandlerContext, _ error: any Error) {
        onRefusal(diagnosis.cause(of: error, in: context.pipeline))
        context.close(promise: nil)
    }
}
