import Addressing
import HTTPServer
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization
import TestSupport
import Transport

/// A service whose paths show the different ways to respond.
final class TestService: HTTPService {
    static let largeBodyBytes = 256 << 10

    private let heldExchanges = Mutex<[HTTPExchange]>([])
    private let handledCount = Atomic<Int>(0)
    private let cancelledCount = Atomic<Int>(0)

    var handled: Int { handledCount.load(ordering: .relaxed) }
    var cancelled: Int { cancelledCount.load(ordering: .relaxed) }

    /// Waits for a request to `/hold`, which the test answers itself.
    func nextHeld() async throws -> HTTPExchange {
        while true {
            if let exchange = heldExchanges.withLock({ $0.popLast() }) { return exchange }
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    func screen(_ request: HTTPRequest) -> HTTPScreening {
        switch request.path {
        case "/elsewhere": .refuse(HTTPResponse(status: .misdirectedRequest, text: "elsewhere"))
        case "/patient": .refuseAfterBody(HTTPResponse(status: .misdirectedRequest, text: "patient"))
        case "/small": .readBody(maximumBytes: 4)
        case "/upload", "/count", "/hold": .readBody(maximumBytes: .max)
        case "/stranger": .readBody(maximumBytes: .max, isStranger: true)
        default: .readBody()
        }
    }

    func handle(_ exchange: HTTPExchange) {
        handledCount.add(1, ordering: .relaxed)
        let request = exchange.request
        switch request.path {
        case "/hold":
            exchange.onCancel { self.cancelledCount.add(1, ordering: .relaxed) }
            heldExchanges.withLock { $0.append(exchange) }
        case "/sleep":
            let milliseconds = request.query.flatMap { Int($0) } ?? 0
            exchange.respondInTask {
                try? await Task.sleep(for: .milliseconds(milliseconds))
                if Task.isCancelled { self.cancelledCount.add(1, ordering: .relaxed) }
                return HTTPResponse(status: .ok, text: "slept")
            }
        case "/large":
            exchange.respond(HTTPResponse(status: .ok, body: ByteBuffer(repeating: 0x61, count: Self.largeBodyBytes)))
        case "/count":
            exchange.respond(HTTPResponse(status: .ok, text: "\(request.body.readableBytes) bytes"))
        case "/no-content":
            exchange.respond(HTTPResponse(status: .noContent, text: "ignored"))
        case "/broken-header":
            exchange.respond(HTTPResponse(status: .ok, headers: ["x-name": "a\r\nx-injected: b"]))
        case "/caller":
            let caller = request.caller
            let text = "\(caller.isEncrypted) \(caller.certificate?.uri ?? "anonymous") \(caller.jurisdiction ?? "-")"
            exchange.respond(HTTPResponse(status: .ok, text: text))
        default:
            let text = "\(request.method.rawValue) \(request.target) [\(String(buffer: request.body))]"
            exchange.respond(HTTPResponse(status: .ok, text: text))
        }
    }
}

/// A server on a free port. It has one event loop, so it accepts connections in the order in which they were made.
final class TestServer: Sendable {
    let service = TestService()
    let server: HTTP1Server
    let address: SocketAddress

    init(
        credentials: TLSCredentials? = nil, configure: (inout HTTPServerConfiguration) -> Void = { _ in },
        onRefusal: @escaping @Sendable (ConnectionFailure) -> Void = { _ in }
    ) async throws {
        // A limit that a test does not set cannot end a connection while the test runs.
        var configuration = HTTPServerConfiguration()
        configuration.handshakeTimeout = .hours(1)
        configuration.requestTimeout = .hours(1)
        configuration.responseTimeout = .hours(1)
        configuration.idleTimeout = .hours(1)
        configuration.lingerTimeout = .hours(1)
        configuration.drainGrace = .hours(1)
        configure(&configuration)
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        if let credentials {
            server = try HTTP1Server(
                service: service, configuration: configuration, group: loop, credentials: credentials,
                onRefusal: onRefusal)
        } else {
            server = HTTP1Server(service: service, configuration: configuration, group: loop)
        }
        address = try await server.listen(at: HostPort(host: "127.0.0.1", port: 0))
    }

    deinit { Task { [server] in await server.shutdown() } }

    func connect(tls credentials: TLSCredentials? = nil) async throws -> RawConnection {
        try await RawConnection(to: self, tls: credentials)
    }

    /// Sends a text on a new connection, and returns all that the server sends before it closes.
    func exchange(_ text: String, tls credentials: TLSCredentials? = nil) async throws -> String {
        let connection = try await connect(tls: credentials)
        connection.send(text)
        return try await connection.receiveUntilClosed()
    }
}

/// Returns the text of a request without a body.
func get(_ target: String, headers: String = "") -> String { "GET \(target) HTTP/1.1\r\nhost: a\r\n\(headers)\r\n" }

/// Returns the head of a request with a body.
func post(_ target: String, headers: String) -> String { "POST \(target) HTTP/1.1\r\nhost: a\r\n\(headers)\r\n" }

let closeHeader = "connection: close\r\n"
