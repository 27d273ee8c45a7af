package import Addressing
import HTTPServer
package import NIOCore
import NIOHTTP1
import Synchronization

/// Whether a program can take calls, and why not. The text may be shown to anyone who reaches the metrics port.
package struct Readiness: Sendable {
    package var isReady: Bool
    package var reasons: [String]

    package init(isReady: Bool, reasons: [String]) {
        self.isReady = isReady
        self.reasons = reasons
    }
}

/// Answers `/healthz/NAME` for the parts of a program that can fail alone, such as placements or sockets.
package struct PartProbe: Sendable {
    /// The texts may be shown to anyone who reaches the port, and must not repeat a malformed name.
    package enum Answer: Sendable {
        case serves
        case refuses(String)
        case unknown(String)
    }

    let placeholder: String
    let answer: @Sendable (String) -> Answer

    /// - Parameter placeholder: what the list of paths calls a part's name, such as `PLACEMENT`.
    package init(placeholder: String, answer: @escaping @Sendable (String) -> Answer) {
        self.placeholder = placeholder
        self.answer = answer
    }
}

/// Serves `/metrics`, `/livez`, `/readyz`, `/quorumz` and `/healthz/NAME` over plain HTTP/1.1, for scrapers and probes.
/// No response contains the name of a tenant or a key.
package final class MetricsServer: Sendable {
    /// The number of open connections. One more closes the oldest.
    package static let maximumConnections = 64

    private let server: HTTP1Server
    package let port: Int?

    /// Listens at the address. `/livez` returns 200 while the event loops run tasks. `/readyz` returns 200, or 503 with
    /// the reasons.
    ///
    /// - Parameters:
    ///   - group: preferably a loop of its own, because anybody who reaches the port can keep it busy.
    ///   - watched: the loops that serve callers. The program is alive while they run tasks.
    ///   - metrics: nil for a port that serves only the probes.
    ///   - quorum: answers `/quorumz` in the manner of `/readyz`; nil for a program that is no node.
    ///   - isSilent: whether a hard drill goes on. `/readyz`, `/quorumz` and `/healthz` then get no response, because
    ///     a refusal would turn a load balancer away sooner than a real loss does.
    package static func open(
        at place: HostPort, on group: any EventLoopGroup, watching watched: [any EventLoop],
        metrics: (@Sendable () -> String)?, readiness: @escaping @Sendable () -> Readiness, parts: PartProbe,
        quorum: (@Sendable () -> Readiness)? = nil, isSilent: @escaping @Sendable () -> Bool = { false }
    ) async throws -> MetricsServer {
        let service = ProbeService(
            metrics: metrics.map(CachedText.init), readiness: readiness, quorum: quorum, parts: parts,
            isSilent: isSilent, watched: watched)
        let server = HTTP1Server(service: service, configuration: configuration, group: group)
        let address = try await server.listen(at: place)
        return MetricsServer(server: server, port: address.port)
    }

    private static var configuration: HTTPServerConfiguration {
        var configuration = HTTPServerConfiguration()
        configuration.maximumConnections = maximumConnections
        // Probes that wait for a hanging event loop must not keep a scraper out.
        configuration.protectsBusyConnections = false
        configuration.answersAfterEndOfInput = true
        configuration.backlog = 128
        configuration.maximumHeadBytes = 2 << 20
        configuration.maximumFieldBytes = 80 << 10
        configuration.maximumBodyBytes = 4096
        // All requests of one read are answered before the loop serves another connection, so reads are small.
        configuration.bytesPerRead = 1024
        configuration.requestTimeout = .seconds(30)
        configuration.responseTimeout = .seconds(30)
        configuration.idleTimeout = .seconds(30)
        configuration.drainGrace = .seconds(1)
        return configuration
    }

    private init(server: HTTP1Server, port: Int?) {
        self.server = server
        self.port = port
    }

    /// Stops listening and closes all connections. A request that has begun has one second to finish.
    package func close() async { await server.shutdown() }
}

/// Makes a text on demand and caches it briefly, because making it is costly and anybody may request it.
private final class CachedText: Sendable {
    private static let maximumAge = TimeAmount.milliseconds(20)
    private let make: @Sendable () -> String
    private let cache = Mutex<(made: NIODeadline, text: String)?>(nil)

    init(_ make: @escaping @Sendable () -> String) { self.make = make }

    var current: String {
        cache.withLock { cache in
            if let cache, NIODeadline.now() - cache.made < Self.maximumAge { return cache.text }
            let text = make()
            cache = (.now(), text)
            return text
        }
    }
}

/// Answers the requests of the metrics port.
private struct ProbeService: HTTPService {
    private static let healthPrefix = "/healthz/"
    private static let metricsContentType = "text/plain; version=0.0.4; charset=utf-8"

    let metrics: CachedText?
    let readiness: @Sendable () -> Readiness
    let quorum: (@Sendable () -> Readiness)?
    let parts: PartProbe
    let isSilent: @Sendable () -> Bool
    let watched: [any EventLoop]

    func handle(_ exchange: HTTPExchange) {
        let request = exchange.request
        guard request.method == .GET || request.method == .HEAD else {
            var refusal = HTTPResponse(status: .methodNotAllowed, text: "only GET is served here\n")
            refusal.headers.add(name: "allow", value: "GET, HEAD")
            return exchange.respond(refusal)
        }
        switch request.path {
        case "/metrics":
            guard let metrics else { return respondWithPaths(to: exchange) }
            exchange.respond(HTTPResponse(status: .ok, text: metrics.current, contentType: Self.metricsContentType))
        case "/livez":
            respondWhenAlive(to: exchange)
        case let path
        where isSilent() && (path == "/readyz" || path == "/quorumz" || path.hasPrefix(Self.healthPrefix)):
            break
        case "/readyz":
            respond(with: readiness(), to: exchange)
        case "/quorumz":
            guard let quorum else { return respondWithPaths(to: exchange) }
            respond(with: quorum(), to: exchange)
        case let path where path.hasPrefix(Self.healthPrefix):
            respondWithHealth(of: String(path.dropFirst(Self.healthPrefix.count)), to: exchange)
        default:
            respondWithPaths(to: exchange)
        }
    }

    /// A request that cannot be parsed gets an empty 400. Any other rejection closes the connection without a response.
    func response(to rejection: HTTPRejection, of request: HTTPRequest?) -> HTTPResponse? {
        switch rejection {
        case .malformed, .unknownMethod, .headTooLarge: HTTPResponse(status: .badRequest)
        case .bodyTooLarge, .requestTimedOut, .overloaded, .responseTimedOut, .shuttingDown, .certificateRefused: nil
        }
    }

    private func respond(with state: Readiness, to exchange: HTTPExchange) {
        let text = state.isReady ? "ok\n" : state.reasons.map { "\($0)\n" }.joined()
        exchange.respond(HTTPResponse(status: state.isReady ? .ok : .serviceUnavailable, text: text))
    }

    private func respondWithPaths(to exchange: HTTPExchange) {
        let probes = quorum == nil ? "/livez /readyz" : "/livez /readyz /quorumz"
        let paths = (metrics == nil ? "" : "/metrics ") + "\(probes) \(Self.healthPrefix)\(parts.placeholder)"
        exchange.respond(HTTPResponse(status: .notFound, text: "served here: \(paths)\n"))
    }

    private func respondWithHealth(of name: String, to exchange: HTTPExchange) {
        switch parts.answer(name) {
        // A program whose loops hang serves nothing, so it must not report that it does.
        case .serves: respondWhenAlive(to: exchange)
        case .refuses(let reason): exchange.respond(HTTPResponse(status: .serviceUnavailable, text: "\(reason)\n"))
        case .unknown(let reason): exchange.respond(HTTPResponse(status: .notFound, text: "\(reason)\n"))
        }
    }

    /// Responds once every watched loop has run a task.
    private func respondWhenAlive(to exchange: HTTPExchange) {
        let tasks = watched.map { $0.submit {} }
        EventLoopFuture.andAllSucceed(tasks, on: exchange.eventLoop).whenSuccess {
            exchange.respond(HTTPResponse(status: .ok, text: "ok\n"))
        }
    }
}
