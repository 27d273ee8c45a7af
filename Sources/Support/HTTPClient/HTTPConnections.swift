import Files
package import NIOCore
package import NIOHTTP1
import NIOPosix
package import NIOSSL
import Synchronization
package import Transport

/// Where an HTTP server listens.
package protocol HTTPEndpoint {
    var usesTLS: Bool { get }
    /// A name or an address, without the brackets of an IPv6 address.
    var host: String { get }
    var port: Int { get }
    /// The name for the handshake. The certificate may have that name, or the address of the connection.
    var certifiedName: String { get }
}

extension HTTPEndpoint {
    package var certifiedName: String { host }
}

/// A server's whole answer to one request.
package struct HTTPAnswer: Sendable {
    package let head: HTTPResponseHead
    package var body: [UInt8] = []
}

/// Why an exchange has no answer, where neither the socket nor TLS has an error of its own.
package enum HTTPFailure: Error {
    case tooLarge, tooSlow, closed
}

/// HTTP/1.1 to one server, over connections that are kept. It follows no redirect: the location names the place.
package final class HTTPConnections: Sendable {
    private struct Connection: Sendable {
        let channel: any Channel
        /// It knows why the channel has ended, also after the pipeline has removed it.
        let handler: NIOLoopBound<HTTPExchangeHandler>

        func close() { channel.close(promise: nil) }
    }

    private let endpoint: any HTTPEndpoint & Sendable
    private let tls: ForeignServerTLS?
    private let requiresCloseNotify: Bool
    private let announcesEarlyAnswers: Bool
    private let idle = Mutex<[Connection]>([])

    /// - Parameter authorities: a PEM file to trust in place of the system's authorities.
    package convenience init(endpoint: any HTTPEndpoint & Sendable, authorities: String?) throws {
        var tls: NIOSSLContext?
        if endpoint.usesTLS {
            var configuration = TLSConfiguration.makeClientConfiguration()
            configuration.minimumTLSVersion = .tlsv12
            if let authorities {
                let roots = try FileMemory.read("list of authorities", at: [authorities]) {
                    try TLSCredentials.authorities(inFile: authorities)
                }
                configuration.trustRoots = .certificates(roots)
            }
            tls = try NIOSSLContext(configuration: configuration)
        }
        self.init(endpoint: endpoint, tls: tls, requiresCloseNotify: true)
    }

    /// - Parameters:
    ///   - tls: nil for cleartext.
    ///   - requiresCloseNotify: whether an answer without a stated length needs TLS's closing message, which proves
    ///     that the body is whole. Many small servers never send it.
    ///   - announcesEarlyAnswers: whether the server says `Connection: close` whenever it answers before it has read
    ///     the whole request. Only then is a connection kept after an error.
    package convenience init(
        endpoint: any HTTPEndpoint & Sendable, tls: NIOSSLContext?, requiresCloseNotify: Bool,
        announcesEarlyAnswers: Bool = false
    ) {
        self.init(
            endpoint: endpoint, verifying: tls.map(ForeignServerTLS.init), requiresCloseNotify: requiresCloseNotify,
            announcesEarlyAnswers: announcesEarlyAnswers)
    }

    /// For a server whose certificate may have to show a configured name.
    package init(
        endpoint: any HTTPEndpoint & Sendable, verifying tls: ForeignServerTLS?, requiresCloseNotify: Bool,
        announcesEarlyAnswers: Bool = false
    ) {
        self.announcesEarlyAnswers = announcesEarlyAnswers
        self.endpoint = endpoint
        self.tls = tls
        self.requiresCloseNotify = requiresCloseNotify
    }

    deinit { for connection in idle.withLock({ $0 }) { connection.close() } }

    /// Sends one request and returns its answer.
    /// - Parameters:
    ///   - limit: the most bytes of an answer's body.
    ///   - patience: how long the server may take, apart from the time for the bytes.
    package func exchange(_ head: HTTPRequestHead, body: [UInt8], limit: Int, patience: TimeAmount = .seconds(30))
        async throws -> HTTPAnswer
    {
        let kept = idle.withLock { connections in
            connections.removeAll { !$0.channel.isActive }
            return connections.popLast()
        }
        let connection = if let kept { kept } else { try await connect() }
        let channel = connection.channel
        do {
            let answer = try await withTaskCancellationHandler {
                try await channel.eventLoop.flatSubmit {
                    channel.eventLoop.makeCompletedFuture {
                        try connection.handler.value.send(
                            head, body: body, limit: limit, patience: patience, over: channel)
                    }.flatMap { $0 }
                }.get()
            } onCancel: {
                // Closing alone would wait for a silent server to answer the end of TLS.
                channel.pipeline.fireErrorCaught(CancellationError())
            }
            // A server may refuse before it has read the whole request, and take the rest for the next one.
            let isRequestRead = announcesEarlyAnswers || answer.head.status.code < 300 || body.isEmpty
            let isReusable = answer.head.isKeepAlive && isRequestRead
            if isReusable { idle.withLock { $0.append(connection) } } else { connection.close() }
            return answer
        } catch {
            connection.close()
            throw error
        }
    }

    /// Closes the connections that are kept.
    package func close() {
        for connection in idle.withLock({ Swift.exchange(&$0, with: []) }) { connection.close() }
    }

    /// Returns at once when the task is cancelled, although NIO cannot cancel the attempt itself.
    private func connect() async throws -> Connection {
        let loop = MultiThreadedEventLoopGroup.singleton.any()
        // On another thread, the handshake could fail before the handler is taken from the pipeline.
        let attempt = loop.flatSubmit { self.startConnecting(on: loop) }
        let outcome = loop.makePromise(of: Connection.self)
        attempt.cascade(to: outcome)
        return try await withTaskCancellationHandler {
            try await outcome.futureResult.get()
        } onCancel: {
            outcome.fail(CancellationError())
            attempt.whenSuccess { $0.close() }
        }
    }

    private func startConnecting(on loop: any EventLoop) -> EventLoopFuture<Connection> {
        ClientBootstrap(group: loop).connectTimeout(.seconds(10))
            .channelInitializer { [tls, endpoint, requiresCloseNotify] channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    if let tls { try pipeline.addHandler(tls.handler(for: endpoint.certifiedName)) }
                    try pipeline.addHTTPClientHandlers()
                    try pipeline.addHandler(HTTPExchangeHandler(requiresCloseNotify: requiresCloseNotify))
                }
            }
            .connect(host: endpoint.host, port: endpoint.port)
            .flatMapThrowing { channel in
                let handler = try channel.pipeline.syncOperations.handler(type: HTTPExchangeHandler.self)
                return Connection(channel: channel, handler: NIOLoopBound(handler, eventLoop: loop))
            }
    }
}

/// Collects the answer to one request at a time, within a deadline that grows with the bytes that travel.
private final class HTTPExchangeHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart

    /// 50 kB a second.
    private static let nanosecondsPerByte: Int64 = 20_000

    private let requiresCloseNotify: Bool
    private var promise: EventLoopPromise<HTTPAnswer>?
    private var answer: HTTPAnswer?
    private var failure: (any Error)?
    private var limit = 0
    private var deadline = NIODeadline.now()
    private var timer: Scheduled<Void>?

    init(requiresCloseNotify: Bool) { self.requiresCloseNotify = requiresCloseNotify }

    func send(
        _ head: HTTPRequestHead, body: [UInt8], limit: Int, patience: TimeAmount, over channel: any Channel
    ) throws -> EventLoopFuture<HTTPAnswer> {
        if let failure { throw failure }
        let promise = channel.eventLoop.makePromise(of: HTTPAnswer.self)
        self.promise = promise
        self.limit = limit
        deadline = .now() + patience + .nanoseconds(Int64(body.count) * Self.nanosecondsPerByte)
        watch(on: channel.eventLoop)
        channel.write(HTTPClientRequestPart.head(head), promise: nil)
        channel.write(HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(bytes: body))), promise: nil)
        channel.writeAndFlush(HTTPClientRequestPart.end(nil)).assumeIsolated().whenFailure { self.fail($0) }
        return promise.futureResult
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard promise != nil else { return context.close(promise: nil) }
        switch unwrapInboundIn(data) {
        case .head(let head):
            answer = HTTPAnswer(head: head)
        case .body(let buffer):
            guard (answer?.body.count ?? 0) + buffer.readableBytes <= limit else { return fail(HTTPFailure.tooLarge) }
            buffer.withUnsafeReadableBytes { answer?.body.append(contentsOf: $0) }
            deadline = deadline + .nanoseconds(Int64(buffer.readableBytes) * Self.nanosecondsPerByte)
        case .end:
            timer?.cancel()
            if let answer = answer.take() { promise.take()?.succeed(answer) }
        }
    }

    func channelInactive(context: ChannelHandlerContext) { fail(HTTPFailure.closed) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if case NIOSSLError.uncleanShutdown = error, !requiresCloseNotify { return }
        fail(error)
        context.close(promise: nil)
    }

    private func watch(on loop: any EventLoop) {
        timer = loop.assumeIsolated().scheduleTask(deadline: deadline) {
            if NIODeadline.now() < self.deadline { self.watch(on: loop) } else { self.fail(HTTPFailure.tooSlow) }
        }
    }

    private func fail(_ error: any Error) {
        failure = failure ?? error
        timer?.cancel()
        promise.take()?.fail(error)
    }
}
