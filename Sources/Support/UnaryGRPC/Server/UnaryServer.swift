import Addressing
import Glibc
package import NIOCore
import Synchronization
package import Transport

/// Serves unary calls on TCP with mutual TLS, and on Unix sockets. One server can listen at several addresses, and
/// `shutdown` drains them all.
package final class UnaryServer: Sendable {
    private let methods: MethodTable
    private let configuration: UnaryServerConfiguration
    private let listener: Listener
    private let tls: TLSAcceptor
    /// A connection can be evicted until its client has sent the HTTP/2 preface.
    private let connections: ConnectionLimit<any Channel>
    private let loops = Mutex<[ObjectIdentifier: UnaryLoop]>([:])
    private let ledger: HeldReplyLedger
    private let onRefusal: @Sendable (ConnectionFailure) -> Void

    /// - Parameter onRefusal: receives the reason why a caller got no connection. It runs on an event loop, and anybody
    ///   who reaches the port can trigger it at any rate.
    package init(
        services: [any UnaryService], configuration: UnaryServerConfiguration = .init(), group: any EventLoopGroup,
        onRefusal: @escaping @Sendable (ConnectionFailure) -> Void = { _ in }
    ) {
        self.configuration = configuration
        self.onRefusal = onRefusal
        methods = MethodTable(services, largerMessageBytes: configuration.largerMessageBytes)
        ledger = HeldReplyLedger(limits: configuration.heldReplies)
        connections = ConnectionLimit(maximum: configuration.maximumConnections)

        var options = ListenerOptions(backlog: 1024)
        options.maximumSockets = configuration.maximumSockets
        options.bytesPerRead = 32 << 10
        listener = Listener(group: group, options: options)

        let handshakes = HandshakeLimit(
            maximumInbound: configuration.maximumHandshakes, timeout: configuration.handshakeTimeout)
        tls = TLSAcceptor(
            applicationProtocol: .required(grpcApplicationProtocol), handshakes: handshakes,
            verifier: configuration.verifier, onRefusal: onRefusal)
    }

    /// Listens on TCP with mutual TLS 1.3, and returns the bound address. Port 0 selects a free port.
    package func listen(host: String, port: Int, credentials: TLSCredentials) async throws(TransportError)
        -> SocketAddress
    {
        try replaceCredentials(credentials)
        return try await listen(host: host, port: port)
    }

    /// Listens at one more address, with the current credentials.
    package func listen(host: String, port: Int) async throws(TransportError) -> SocketAddress {
        do {
            return try await listener.listen(at: HostPort(host: host, port: port)) { channel in
                try self.tls.accept(channel) { channel, caller in try self.install(on: channel, for: caller) }
            }
        } catch {
            throw TransportError("\(error)")
        }
    }

    /// Listens on a Unix socket without TLS. The file's owner and mode decide who may connect. If this server had a
    /// socket at the same path whose file is gone, that socket is closed and its connections stay open.
    @discardableResult
    package func listen(unixSocket options: UnixSocketOptions) async throws(TransportError) -> SocketAddress {
        try await listener.listen(unixSocket: options) { channel in
            try self.install(on: channel, serving: self.methods, process: UnaryPeer.Credentials(of: channel))
        }
    }

    /// Whether clients reach this server at a path. The socket's file may have been removed or replaced.
    package func isFound(atUnixSocket path: String) -> Bool { listener.isFound(atUnixSocket: path) }

    /// Sets the certificate, key and trust roots for new connections.
    package func replaceCredentials(_ new: TLSCredentials) throws(TransportError) { try tls.replaceCredentials(new) }

    /// The number of open connections, for metrics and tests.
    package var connectionCount: Int { connections.count }

    /// The replies that are held for callers that read slowly, for metrics and tests.
    package var heldReplies: HeldReplyStatistics { ledger.statistics }

    /// Stops listening, sends GOAWAY, lets running calls finish within `drainGrace`, and removes Unix sockets.
    package func shutdown() async { await connections.drain(closing: listener) }

    // MARK: - Accepting

    private func install(on channel: any Channel, for caller: TLSCaller) throws {
        switch caller {
        case .anonymous:
            try install(on: channel, serving: methods)
        case .admitted(let secured, let jurisdiction):
            try install(on: channel, serving: methods, secured: secured, jurisdiction: jurisdiction)
        case .refused(let secured, let refusal):
            let refusing = RefusingService(methods: methods.services.flatMap(\.methods), refusal: refusal)
            try install(on: channel, serving: MethodTable([refusing]), secured: secured)
        }
    }

    /// Adds the handler of a connection to the end of the pipeline. Runs on the channel's event loop.
    private func install(
        on channel: any Channel, serving methods: MethodTable, secured: SecuredConnection? = nil,
        jurisdiction: String? = nil, process: UnaryPeer.Credentials? = nil
    ) throws {
        try configuration.silence?.cover(channel, of: secured?.uri)
        let number = try connections.admitUntilClosed(channel)
        let peer = UnaryPeer(
            identity: secured?.uri, address: channel.remoteAddress, credentials: process, number: number,
            secured: secured, jurisdiction: jurisdiction)
        let connection = ServerConnection(
            loop: loop(for: channel.eventLoop), peer: peer, configuration: configuration, methods: methods,
            ledger: ledger)
        connection.onGreeting = { self.connections.protect(number) }
        connection.onClose = { self.connectionClosed(of: peer) }
        try channel.pipeline.syncOperations.addHandler(connection)
    }

    /// Reports a caller that completed TLS and then left without the HTTP/2 preface.
    private func connectionClosed(of peer: UnaryPeer) {
        let leftBeforePreface = connections.isEvictable(peer.number)
        connections.remove(peer.number)
        if leftBeforePreface, let identity = peer.identity {
            onRefusal(ConnectionFailure(from: peer.address, cause: .declined(by: identity)))
        }
    }

    /// Returns the state that the connections of an event loop share. Runs on that event loop.
    private func loop(for eventLoop: any EventLoop) -> UnaryLoop {
        let key = ObjectIdentifier(eventLoop)
        if let known = loops.withLock({ $0[key] }) { return known }
        let loop = UnaryLoop(eventLoop: eventLoop)
        loops.withLock { $0[key] = loop }
        for service in methods.services { service.prepare(loop) }
        return loop
    }
}

extension UnaryPeer.Credentials {
    /// SO_PEERCRED of a connected unix socket.
    init?(of channel: any Channel) {
        guard let provider = channel as? any SocketOptionProvider else { return nil }
        let future: EventLoopFuture<Self> = provider.unsafeGetSocketOption(
            level: .init(rawValue: SOL_SOCKET), name: .init(rawValue: SO_PEERCRED))
        // On the channel's loop the answer is there at once.
        var found: Self?
        future.assumeIsolated().whenSuccess { found = $0 }
        guard let found else { return nil }
        self = found
    }
}
