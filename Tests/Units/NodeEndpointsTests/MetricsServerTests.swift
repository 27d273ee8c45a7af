import Dispatch
import MetricsPort
import NIOCore
import NIOPosix
import NodeEndpoints
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(1))) struct MetricsServerTests {
    /// Sends bytes and returns all that comes back until the server closes the connection.
    private func ask(_ server: MetricsServer, _ request: String) async throws -> String {
        let port = try #require(server.port)
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connect(host: "127.0.0.1", port: port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
                }
            }
        return try await channel.executeThenClose { inbound, outbound in
            try await outbound.write(ByteBuffer(string: request))
            var text = ""
            for try await part in inbound { text += String(buffer: part) }
            return text
        }
    }

    private func get(_ path: String, _ method: String = "GET") -> String {
        "\(method) \(path) HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n"
    }

    private func withServer(
        _ readiness: Readiness = Readiness(isReady: true, reasons: []), watching: [any EventLoop] = [],
        metrics: @escaping @Sendable () -> String = { "claviger_up 1\n" }, _ body: (MetricsServer) async throws -> Void
    ) async throws {
        let server = try await MetricsServer.open(
            on: MultiThreadedEventLoopGroup.singleton, watching: watching, host: "127.0.0.1", port: 0, metrics: metrics,
            readiness: { readiness })
        defer { Task { await server.close() } }
        try await body(server)
    }

    @Test func `metrics, liveness and readiness are answered`() async throws {
        try await withServer { server in
            let metrics = try await ask(server, get("/metrics?x=1"))
            #expect(metrics.hasPrefix("HTTP/1.1 200 ") && metrics.hasSuffix("\r\n\r\nclaviger_up 1\n"))
            #expect(metrics.contains("text/plain; version=0.0.4"))
            for path in ["/livez", "/readyz"] {
                let reply = try await ask(server, get(path))
                #expect(reply.hasPrefix("HTTP/1.1 200 ") && reply.hasSuffix("\r\n\r\nok\n"))
            }
            let head = try await ask(server, get("/livez", "HEAD"))
            #expect(head.hasPrefix("HTTP/1.1 200 ") && head.hasSuffix("\r\n\r\n"))
        }
    }

    @Test func `a node that is not ready says why, and lives nevertheless`() async throws {
        try await withServer(Readiness(isReady: false, reasons: ["the node is draining", "no quorum"])) { server in
            let reply = try await ask(server, get("/readyz"))
            #expect(reply.hasPrefix("HTTP/1.1 503 ") && reply.hasSuffix("\r\n\r\nthe node is draining\nno quorum\n"))
            #expect(try await ask(server, get("/livez")).hasPrefix("HTTP/1.1 200 "))
        }
    }

    @Test func `a node that cannot tell of its quorums counts towards none`() async throws {
        try await withServer { server in
            let reply = try await ask(server, get("/quorumz"))
            #expect(reply.hasPrefix("HTTP/1.1 503 "))
        }
    }

    @Test func `other paths, methods, large bodies and noise are refused`() async throws {
        try await withServer { server in
            for (request, status) in [
                (get("/"), 404), (get("/metrics/../secrets"), 404), (get("/metrics", "POST"), 405),
            ] {
                let reply = try await ask(server, request)
                #expect(reply.hasPrefix("HTTP/1.1 \(status) "))
            }
            let body = String(repeating: "x", count: 5000)
            let large = try? await ask(
                server, "GET /metrics HTTP/1.1\r\nhost: a\r\ncontent-length: 5000\r\n\r\n\(body)")
            #expect(!(large ?? "").contains("claviger_up"))
            let noise = try? await ask(server, "\u{1}\u{2}\u{3}\r\n\r\n")
            #expect(!(noise ?? "").contains("claviger_up"))
            let alive = try await ask(server, get("/livez"))
            #expect(alive.hasPrefix("HTTP/1.1 200 "))
        }
    }

    @Test func `however many ask at once, the metrics are made a few times only, and never stay old`() async throws {
        let counter = Counter()
        let request = "GET /metrics HTTP/1.1\r\nhost: a\r\n\r\n"
        try await withServer(metrics: counter.next) { server in
            let took = try await ContinuousClock().measure {
                let replies = try await ask(server, String(repeating: request, count: 2000) + get("/metrics"))
                #expect(replies.split(separator: "claviger_made ").count == 2002)
            }
            let made = counter.count
            #expect(made <= 2 + Int(took / .milliseconds(20)), "\(made) times in \(took)")
            try await Task.sleep(for: .milliseconds(30))
            #expect(try await ask(server, get("/metrics")).hasSuffix("claviger_made \(made + 1)\n"))
        }
    }

    @Test func `a node whose loops do not turn is not alive, though its metrics are served`() async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let release = DispatchSemaphore(value: 0)
        group.next().execute { release.wait() }
        try await withServer(watching: [group.next()]) { server in
            let answered = Counter()
            let page = Task {
                defer { _ = answered.next() }
                return try await ask(server, get("/livez"))
            }
            #expect(try await ask(server, get("/metrics")).hasSuffix("claviger_up 1\n"))
            try await Task.sleep(for: .milliseconds(100))
            #expect(answered.count == 0)
            release.signal()
            #expect(try await page.value.hasSuffix("ok\n"))
        }
        try await group.shutdownGracefully()
    }
}

/// Numbers the texts that were made.
private final class Counter: Sendable {
    private let made = Atomic<Int>(0)
    var count: Int { made.load(ordering: .relaxed) }
    func next() -> String { "claviger_made \(made.add(1, ordering: .relaxed).newValue)\n" }
}
