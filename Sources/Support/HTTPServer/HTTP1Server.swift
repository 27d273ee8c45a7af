package import Addressing
package import NIOCore
import NIOHTTP1
package import Transport

/// Serves HTTP/1.1 over plain TCP or over TLS 1.3. One server can listen at several addresses.
package final class HTTP1Server: Sendable {
    private let service: any HTTPService
    private let configuration: HTTPServerConfiguration
    private let listener: Listener
    /// Nil for a server without TLS.
    private let tls: TLSAcceptor?
    private let connections: ConnectionLimit<any Channel>
    private let largeBodies: BodyBudgets

    /// Makes a server without TLS.
    package convenience init(
        service: any HTTPService, configuration: HTTPServerConfiguration, group: any EventLoopGroup
    ) {
        self.init(service: service, configuration: configuration, group: group, tls: nil)
    }

    /// Makes a server with TLS. A client certificate is optional if the credentials have `admitsAnonymous` set.
    ///
    /// - Parameter onRefusal: receives the reason why a caller got no connection. It runs on an event loop, and anybody
    ///   who reaches the port can trigger it at any rate.
    package convenience init(
        service: any HTTPService, configuration: HTTPServerConfiguration, group: any EventLoopGroup,
        credentials: TLSCredentials, onRefusal: @escaping @Sendable (ConnectionFailure) -> Void = { _ in }
    ) throws(TransportError) {
        let handshakes = HandshakeLimit(
            maximumInbound: configuration.maximumHandshakes, timeout: configuration.handshakeTimeout)
        let tls = TLSAcceptor(applicationProtocol: .offered("http/1.1"), handshakes: handshakes, onRefusal: onRefusal)
        try tls.replaceCredentials(credentials)
        self.init(service: service, configuration: configuration, group: group, tls: tls)
    }

    private init(
        service: any HTTPService, configuration: HTTPServerConfiguration, group: any EventLoopGroup, tls: TLSAcceptor?
    ) {
        self.service = service
        self.configuration = configuration
        self.tls = tls
        connections = ConnectionLimit(maximum: configuration.maximumConnections)
        largeBodies = BodyBudgets(configuration)

        var options = ListenerOptions(backlog: configuration.backlog)
        options.bytesPerRead = configuration.bytesPerRead
        options.readsPerWakeup = 1
        options.silence = configuration.silence
        // Without TLS an evicted socket closes at once, so the limit on connections also limits the sockets.
        if tls != nil { options.maximumSockets = configuration.maximumSockets }
        listener = Listener(group: group, options: options)
    }

    /// Listens at an address, and returns the bound address. Port 0 selects a free port.
    ///
    /// Throws `ListenError` if the address cannot be bound, and `TransportError` after `shutdown`.
    package func listen(at address: HostPort) async throws -> SocketAddress {
        try await listener.listen(at: address) { channel in
            guard let tls = self.tls else { return try self.install(on: channel, for: nil) }
            try tls.accept(channel) { channel, caller in try self.install(on: channel, for: caller) }
        }
    }

    /// Sets the certificate, key and trust roots for new connections. Throws for a server without TLS.
    package func replaceCredentials(_ credentials: TLSCredentials) throws(TransportError) {
        guard let tls else { throw TransportError("the server does not use TLS") }
        try tls.replaceCredentials(credentials)
    }

    /// The number of open connections, without those that are still in their TLS handshake.
    package var connectionCount: Int { connections.count }

    /// Stops listening, closes idle connections, and lets requests that have begun finish within `drainGrace`.
    package func shutdown() async { await connections.drain(closing: listener) }

    /// Adds the HTTP handlers to the end of the pipeline. `tlsCaller` is nil without TLS.
    private func install(on channel: any Channel, for tlsCaller: TLSCaller?) throws {
        var caller = HTTPCaller(address: channel.remoteAddress, isEncrypted: tlsCaller != nil)
        var refusal: AdmissionRefusal?
        switch tlsCaller {
        case .admitted(let certificate, let jurisdiction):
            caller.certificate = certificate
            caller.jurisdiction = jurisdiction
        case .refused(_, let reason):
            refusal = reason
        case .anonymous, nil:
            break
        }
        if configuration.answersAfterEndOfInput {
            try channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: true)
        }
        let number = try connections.admitUntilClosed(channel)
        caller.connectionNumber = number
        let connection = HTTPConnection(
            service: service, configuration: configuration, caller: caller, refusal: refusal, largeBodies: largeBodies,
            on: channel.eventLoop)
        if configuration.protectsBusyConnections {
            connection.onBusyChange = { [connections] isBusy in
                if isBusy { connections.protect(number) } else { connections.unprotect(number) }
            }
        }
        let rewriter = MethodRewriter()
        try channel.pipeline.syncOperations.addHandlers(
            InputGate(connection: connection), HTTPResponseEncoder(), rewriter, makeDecoder(),
            MethodRewriter.Restorer(for: rewriter), NIOHTTPResponseHeadersValidator(), connection)
    }

    private func makeDecoder() -> ByteToMessageHandler<HTTPRequestDecoder> {
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderListSize = configuration.maximumHeadBytes
        limits.maxHeaderFieldSize = configuration.maximumFieldBytes
        limits.maxHeaderFieldCount = configuration.maximumHeaderCount
        // The decoder's limits do not count whitespace, which it nevertheless buffers after a header's name.
        return ByteToMessageHandler(
            HTTPRequestDecoder(limitConfiguration: limits), maximumBufferSize: configuration.maximumHeadBytes)
    }
}
