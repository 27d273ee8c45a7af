import NIOCore
import NIOPosix
import NIOSSL
import Synchronization
import TestSupport
import Testing
import Transport
import UnaryGRPC

/// Peers that break the rules. The server stays and serves others.
@Suite(.timeLimit(.minutes(2))) struct HostileTests {
    @Test func `a silent connection is closed after the handshake timeout`() async throws {
        let test = try await TestServer { $0.handshakeTimeout = .milliseconds(200) }
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connect(host: "127.0.0.1", port: test.port).get()
        #expect(await eventually { !channel.isActive }, "the silent connection was not closed")
        // A handshake of the good client may take longer than that where the machine is busy; then it comes again.
        try await test.client { $0.waitsForReady = true }.echo(within: .seconds(60))
    }

    @Test func `silent connections that take all places give them up to who speaks`() async throws {
        let test = try await SocketServer {
            $0.maximumConnections = 4
            $0.handshakeTimeout = .minutes(10)
        }
        let before = try test.client()
        try await before.echo()
        // All at once, so that more than one loop looks for a place at a time.
        let silent = try await withThrowingTaskGroup(of: (any Channel).self) { group in
            for _ in 0..<60 {
                group.addTask {
                    try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                        .connect(unixDomainSocketPath: test.path).get()
                }
            }
            return try await group.reduce(into: []) { $0.append($1) }
        }
        // All but three had to go: the one that speaks has kept its place.
        #expect(await eventually { silent.count(where: { !$0.isActive }) == 57 })
        try await before.echo()
        let after = try (0..<3).map { _ in try test.client() }
        for client in after { try await client.echo() }
        #expect(await eventually { silent.allSatisfy { !$0.isActive } })
        // All speak now, so the next one has to wait until one leaves.
        #expect(try await test.client().refusal() == GRPCStatus(.unavailable))
        await after[0].close()
        #expect(await eventually { test.server.connectionCount == 3 })
        try await test.client().echo()
    }

    @Test func `a crowd of silent connections keeps nobody out`() async throws {
        let test = try await TestServer {
            $0.maximumHandshakes = 4
            $0.handshakeTimeout = .hours(1)
        }
        var crowd = try await silent(12, at: test.port)
        // The oldest make room for the later ones; which those are is as the server's loops came to see them.
        let first = await closed(8, of: crowd)
        #expect(first == 8, "8 of the 12 silent connections were to make room, and nobody else")
        // Its handshake may take longer than a connect may where the machine is busy; then it comes again.
        let client = try test.client { $0.waitsForReady = true }
        try await client.echo()
        // Who is through the handshake takes up no room there.
        crowd += try await silent(8, at: test.port)
        let second = await closed(16, of: crowd)
        #expect(second == 16, "16 of the 20 silent connections were to make room, and nobody else")
        try await client.echo()
        for channel in crowd { channel.close(promise: nil) }
        let last = await closed(20, of: crowd)
        #expect(last == 20, "the client's own ends were told to close")
        #expect(await ends { await test.server.shutdown() }, "the server's shutdown did not end")
    }

    /// Connections that say nothing. Each is there within the ten seconds that NIO gives it, or the test fails.
    private func silent(_ count: Int, at port: Int) async throws -> [any Channel] {
        var channels: [any Channel] = []
        for _ in 0..<count {
            channels.append(
                try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                    .connectTimeout(.seconds(10)).connect(host: "127.0.0.1", port: port).get())
        }
        return channels
    }

    /// How many are closed as soon as that many are, or after ten seconds.
    private func closed(_ wanted: Int, of channels: [any Channel]) async -> Int {
        _ = await eventually { channels.count(where: { !$0.isActive }) >= wanted }
        return channels.count(where: { !$0.isActive })
    }

    @Test func `garbage ends its connection only`() async throws {
        let test = try await TestServer()
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connect(host: "127.0.0.1", port: test.port).get()
        channel.writeAndFlush(ByteBuffer(string: "GET / HTTP/1.1\r\nhost: a\r\n\r\n"), promise: nil)
        #expect(await eventually { !channel.isActive }, "the connection that sent garbage was not closed")
        try await test.client().echo()
    }

    @Test func `a client without a certificate and TLS 1_2 are refused`() async throws {
        let test = try await TestServer()
        let isNamelessServed = try await handshake(test) {
            $0.certificateChain = []
            $0.privateKey = nil
        }
        #expect(!isNamelessServed)
        #expect(try await handshake(test) { $0.maximumTLSVersion = .tlsv12 } == false)
        #expect(try await handshake(test) { _ in } == true)
    }

    @Test func `a certificate of another authority is refused`() async throws {
        let test = try await TestServer()
        let client = try test.client(as: try TestAuthority().issue(TestServer.caller))
        #expect(await client.refusal() == GRPCStatus(.unavailable))
    }

    @Test(arguments: [[], ["spiffe://a/b", "spiffe://a/c"]])
    func `a certificate without exactly one URI name is refused`(names: [String]) async throws {
        let test = try await TestServer()
        let pem = try test.authority.pem(names)
        let credentials = try TLSCredentials(
            caPEM: Array(pem.ca.utf8), certificatePEM: Array(pem.certificate.utf8), keyPEM: Array(pem.key.utf8))
        #expect(try await test.client(as: credentials).refusal() == GRPCStatus(.unavailable))
    }

    @Test func `the client refuses a server with another name`() async throws {
        let test = try await TestServer()
        let client = try test.client(accepts: { $0 == "spiffe://claviger.local/region/us-east/node/b" })
        let status = await client.refusal()
        #expect(status == GRPCStatus(.unavailable) && status?.wasProcessed == false)
    }

    /// True if a call's worth of TLS works: the server's first HTTP/2 bytes arrive.
    private func handshake(_ test: TestServer, _ change: (inout TLSConfiguration) -> Void) async throws -> Bool {
        let credentials = try test.authority.issue(TestServer.caller)
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.certificateChain = credentials.chain.map { .certificate($0) }
        configuration.privateKey = credentials.privateKey.map { .privateKey($0) }
        configuration.trustRoots = .certificates(credentials.trustRoots)
        configuration.certificateVerification = .noHostnameVerification
        configuration.applicationProtocols = ["h2"]
        change(&configuration)
        let context = try NIOSSLContext(configuration: configuration)
        let listener = RawListener()
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(
                        NIOSSLClientHandler(context: context, serverHostname: nil), listener)
                }
            }
            .connect(host: "127.0.0.1", port: test.port).get()
        #expect(await eventually { !listener.heard.withLock { $0.isEmpty } || !channel.isActive })
        try? await channel.close().get()
        return !listener.heard.withLock { $0.isEmpty }
    }
}
