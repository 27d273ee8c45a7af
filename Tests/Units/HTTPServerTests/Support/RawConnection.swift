import NIOCore
import NIOPosix
import NIOSSL
import Synchronization
import TestSupport
import Transport

/// A client connection that sends text unchanged and collects what it receives.
struct RawConnection {
    private final class Collector: ChannelInboundHandler, Sendable {
        typealias InboundIn = ByteBuffer

        let received = Mutex(ByteBuffer())

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            let bytes = unwrapInboundIn(data)
            received.withLock { _ = $0.writeImmutableBuffer(bytes) }
        }
    }

    let channel: any Channel
    private let collector: Collector
    /// Keeps the server running while the connection is in use.
    private let server: TestServer

    /// - Parameters:
    ///   - reads: if false, the client reads nothing until `startReading`.
    ///   - staysOpen: if true, the client keeps its side open when the server closes its own.
    init(
        to server: TestServer, tls credentials: TLSCredentials? = nil, reads: Bool = true, staysOpen: Bool = false
    ) async throws {
        let collector = Collector()
        let tls = try credentials?.clientContext(protocols: [])
        self.collector = collector
        self.server = server
        channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .channelOption(.autoRead, value: reads)
            .channelOption(.allowRemoteHalfClosure, value: staysOpen)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    if let tls { try pipeline.addHandler(NIOSSLClientHandler(context: tls, serverHostname: nil)) }
                    try pipeline.addHandler(collector)
                }
            }
            .connect(to: server.address).get()
    }

    var isOpen: Bool { channel.isActive }
    var text: String { collector.received.withLock { String(buffer: $0) } }
    var byteCount: Int { collector.received.withLock { $0.readableBytes } }

    func send(_ text: String) { channel.writeAndFlush(ByteBuffer(string: text), promise: nil) }

    func startReading() async throws { try await channel.setOption(.autoRead, value: true).get() }

    func close() { channel.close(promise: nil) }

    /// Waits until the received text ends with `suffix`.
    func receive(until suffix: String) async throws {
        try await eventually("the server sends '\(suffix)'") { text.hasSuffix(suffix) }
    }

    func receiveUntilClosed() async throws -> String {
        try await eventually("the server closes the connection") { !isOpen }
        return text
    }
}

extension String {
    /// The status codes of the responses in this text.
    var statusCodes: [Int] { matches(of: /HTTP\/1\.[01] (\d{3})/).compactMap { Int($0.1) } }
}
