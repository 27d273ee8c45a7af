import Addressing
package import KeyModel
package import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization
import UnaryGRPC

/// Whether the node can take calls, and why not. The text may be shown to anyone who reaches the metrics port.
package struct Readiness: Sendable {
    package var isReady: Bool
    package var reasons: [String]

    package init(isReady: Bool, reasons: [String]) {
        self.isReady = isReady
        self.reasons = reasons
    }
}

/// `GET /metrics`, `/livez`, `/readyz` and `/healthz/PLACEMENT` over plain HTTP/1.1, for scrapers and probes. It tells
/// no names of tenants or keys.
package final class MetricsServer: Sendable {
    private let channel: any Channel

    /// Listens on `host:port`. `/livez` is 200 while the event loops run tasks; `/readyz` is 200, or 503 with the
    /// reasons.
    ///
    /// - Parameters:
    ///   - group: best a loop of its own, because whoever reaches the port can keep it busy.
    ///   - watched: the loops that serve callers. The node is alive while they run tasks.
    ///   - refusal: why the node would not serve an Encrypt in a placement, or nil. Without it the node serves none,
    ///     as while it is sealed.
    package static func open(
        on group: any EventLoopGroup, watching watched: [any EventLoop] = [], host: String, port: Int,
        metrics: @escaping @Sendable () -> String, readiness: @escaping @Sendable () -> Readiness,
        refusal: (@Sendable (PlacementName) -> String?)? = nil
    ) async throws -> MetricsServer {
        let servesNone: @Sendable (PlacementName) -> String? = { _ in
            readiness().reasons.first ?? "this node serves no placement"
        }
        let refusal = refusal ?? servesNone
        let metrics = RecentText(metrics)
        let room = ChannelLimit(limit: mostConnections)
        let bootstrap = ServerBootstrap(group: group)
            .serverChannelOption(.backlog, value: 128)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    room.add(channel)
                    let pipeline = channel.pipeline.syncOperations
                    // Reads nothing more from clients that do not read their answers.
                    try pipeline.addHandler(BackPressureHandler())
                    try pipeline.addHandler(IdleStateHandler(allTimeout: .seconds(30)))
                    try pipeline.configureHTTPServerPipeline(withErrorHandling: true)
                    try pipeline.addHandler(
                        ProbeHandler(metrics: metrics, readiness: readiness, refusal: refusal, watched: watched))
                }
            }
            // All requests of one read are answered before the next one, so a small read bounds them.
            .childChannelOption(.maxMessagesPerRead, value: 1)
            .childChannelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: 1024))
        do {
            return MetricsServer(channel: try await bootstrap.bind(host: host, port: port).get())
        } catch {
            throw ListenError(HostPort(host: host, port: port), code: (error as? IOError)?.errnoCode)
        }
    }

    /// Most connections at a time. One more closes the oldest.
    package static let mostConnections = 64

    private init(channel: any Channel) { self.channel = channel }

    package var port: Int? { channel.localAddress?.port }

    package func close() async { try? await channel.close() }
}

/// Makes a text on demand, and keeps it for a moment: making it is work, and anyone may ask.
private final class RecentText: Sendable {
    private static let age = TimeAmount.milliseconds(20)
    private let make: @Sendable () -> String
    private let last = Mutex<(made: NIODeadline, text: String)?>(nil)

    init(_ make: @escaping @Sendable () -> String) { self.make = make }

    var current: String {
        last.withLock { last in
            if let last, NIODeadline.now() - last.made < Self.age { return last.text }
            let text = make()
            last = (.now(), text)
            return text
        }
    }
}

/// Answers one probe at a time. A body, an unknown path or another method is refused and the connection closed.
private final class ProbeHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private static let healthPrefix = "/healthz/"

    private let metrics: RecentText
    private let readiness: @Sendable () -> Readiness
    private let refusal: @Sendable (PlacementName) -> String?
    private let watched: [any EventLoop]
    private var request: HTTPRequestHead?
    private var bodyBytes = 0

    init(
        metrics: RecentText, readiness: @escaping @Sendable () -> Readiness,
        refusal: @escaping @Sendable (PlacementName) -> String?, watched: [any EventLoop]
    ) {
        self.metrics = metrics
        self.readiness = readiness
        self.refusal = refusal
        self.watched = watched
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            request = head
            bodyBytes = 0
        case .body(let bytes):
            bodyBytes += bytes.readableBytes
            if bodyBytes > 4096 { context.close(promise: nil) }
        case .end:
            guard let head = request else { return }
            request = nil
            answer(head, in: context)
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is IdleStateHandler.IdleStateEvent { context.close(promise: nil) }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    private func answer(_ head: HTTPRequestHead, in context: ChannelHandlerContext) {
        guard head.method == .GET || head.method == .HEAD else {
            return respond(.methodNotAllowed, "only GET is served here\n", "text/plain", to: head, in: context)
        }
        switch head.uri.prefix(while: { $0 != "?" }) {
        case "/metrics":
            respond(.ok, metrics.current, "text/plain; version=0.0.4; charset=utf-8", to: head, in: context)
        case "/livez": answerAlive(to: head, in: context)
        case "/readyz":
            let state = readiness()
            let text = state.isReady ? "ok\n" : state.reasons.map { "\($0)\n" }.joined()
            respond(state.isReady ? .ok : .serviceUnavailable, text, "text/plain", to: head, in: context)
        case let path where path.hasPrefix(Self.healthPrefix):
            answerHealth(of: String(path.dropFirst(Self.healthPrefix.count)), to: head, in: context)
        default:
            let text = "served here: /metrics /livez /readyz /healthz/PLACEMENT\n"
            respond(.notFound, text, "text/plain", to: head, in: context)
        }
    }

    /// A malformed name is not repeated in the answer.
    private func answerHealth(of name: String, to head: HTTPRequestHead, in context: ChannelHandlerContext) {
        guard let placement = try? PlacementName(name) else {
            let text = "a placement's name has 1 to 63 characters of a-z, 0-9 and -\n"
            return respond(.notFound, text, "text/plain", to: head, in: context)
        }
        // A node whose loops hang serves nothing, so it must not say that it does.
        guard let reason = refusal(placement) else { return answerAlive(to: head, in: context) }
        respond(.serviceUnavailable, "\(reason)\n", "text/plain", to: head, in: context)
    }

    /// Answers once every watched loop has run a task.
    private func answerAlive(to head: HTTPRequestHead, in context: ChannelHandlerContext) {
        let turns = watched.map { $0.submit {} }
        let bound = NIOLoopBound((self, context), eventLoop: context.eventLoop)
        EventLoopFuture.andAllSucceed(turns, on: context.eventLoop).whenSuccess {
            let (handler, context) = bound.value
            guard context.channel.isActive else { return }
            handler.respond(.ok, "ok\n", "text/plain", to: head, in: context)
        }
    }

    private func respond(
        _ status: HTTPResponseStatus, _ text: String, _ type: String, to head: HTTPRequestHead,
        in context: ChannelHandlerContext
    ) {
        let body = context.channel.allocator.buffer(string: text)
        var headers = HTTPHeaders()
        headers.add(name: "content-type", value: type)
        headers.add(name: "content-length", value: "\(body.readableBytes)")
        if !head.isKeepAlive { headers.add(name: "connection", value: "close") }
        let response = HTTPResponseHead(version: head.version, status: status, headers: headers)
        context.write(wrapOutboundOut(.head(response)), promise: nil)
        if head.method != .HEAD { context.write(wrapOutboundOut(.body(.byteBuffer(body))), promise: nil) }
        let written = context.eventLoop.makePromise(of: Void.self)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: written)
        if !head.isKeepAlive {
            let channel = context.channel
            written.futureResult.whenComplete { _ in channel.close(promise: nil) }
        }
    }
}
