import NIOCore
import NIOPosix
import Synchronization
import TestSupport
import Transport
import UnaryGRPC

/// The echo service on a free TCP port. It ends with its last holder.
final class TestServer: Sendable {
    static let node = "spiffe://claviger.local/region/eu-west/node/a"
    static let caller = "spiffe://claviger.local/workload/test"

    let authority: TestAuthority
    let server: UnaryServer
    let echo = EchoService()
    let port: Int

    /// - Parameters:
    ///   - authority: a new one if nil.
    ///   - port: a free one if zero.
    init(
        authority: TestAuthority? = nil, port wanted: Int = 0,
        _ change: (inout UnaryServerConfiguration) -> Void = { _ in }
    ) async throws {
        self.authority = try authority ?? TestAuthority()
        server = .serving(echo, change)
        let address = try await server.listen(
            host: "127.0.0.1", port: wanted, credentials: try self.authority.issue(Self.node))
        port = address.port ?? 0
    }

    deinit { Task { [server] in await server.shutdown() } }

    func client(
        as credentials: TLSCredentials? = nil, _ change: (inout UnaryClientConfiguration) -> Void = { _ in },
        accepts: @escaping @Sendable (String) -> Bool = { $0 == TestServer.node }
    ) throws -> UnaryClient {
        try .calling(
            .tls(
                host: "127.0.0.1", port: port, credentials: try credentials ?? authority.issue(Self.caller),
                accepts: accepts), change)
    }
}

/// The echo service on a unix socket of its own. It can come back as a new process would, and ends with its last
/// holder.
final class SocketServer: Sendable {
    let path = freshSocketPath()
    let echo = EchoService()
    private let current: Mutex<UnaryServer>

    init(_ change: (inout UnaryServerConfiguration) -> Void = { _ in }) async throws {
        current = Mutex(.serving(echo, change))
        try await server.listen(unixSocket: UnixSocketOptions(path: path))
    }

    deinit { Task { [server] in await server.shutdown() } }

    var server: UnaryServer { current.withLock { $0 } }

    func restart() async throws {
        await server.shutdown()
        current.withLock { $0 = .serving(echo) }
        try await server.listen(unixSocket: UnixSocketOptions(path: path))
    }

    func client(_ change: (inout UnaryClientConfiguration) -> Void = { _ in }) throws -> UnaryClient {
        try .calling(.unixSocket(path: path), change)
    }
}

func freshSocketPath() -> String { "/tmp/grpc-\(UInt32.random(in: 0 ... .max)).sock" }

func soon(_ seconds: Int64 = 20) -> NIODeadline { .now() + .seconds(seconds) }

extension UnaryServer {
    /// One that listens nowhere yet.
    static func serving(
        _ service: any UnaryService = EchoService(), _ change: (inout UnaryServerConfiguration) -> Void = { _ in }
    ) -> UnaryServer {
        var configuration = UnaryServerConfiguration()
        change(&configuration)
        return UnaryServer(
            services: [service], configuration: configuration, group: MultiThreadedEventLoopGroup.singleton)
    }
}

extension UnaryClient {
    static func calling(
        _ target: UnaryTarget, _ change: (inout UnaryClientConfiguration) -> Void = { _ in }
    ) throws(TransportError) -> UnaryClient {
        var configuration = UnaryClientConfiguration()
        change(&configuration)
        return try UnaryClient(
            target: target, configuration: configuration, eventLoop: MultiThreadedEventLoopGroup.singleton.any())
    }

    /// Calls a method of the echo service.
    @discardableResult
    func echo(
        _ method: String = "Echo", _ message: ByteBuffer = ByteBuffer(), within time: TimeAmount = .seconds(20)
    ) async throws(GRPCStatus) -> ByteBuffer {
        try await call("/test.Echo/\(method)", message, deadline: .now() + time)
    }

    /// The status that such a call fails with, or nil if it succeeds.
    func refusal(
        of method: String = "Echo", _ message: ByteBuffer = ByteBuffer(), within time: TimeAmount = .seconds(20)
    ) async -> GRPCStatus? {
        do throws(GRPCStatus) {
            try await echo(method, message, within: time)
            return nil
        } catch {
            return error
        }
    }
}
