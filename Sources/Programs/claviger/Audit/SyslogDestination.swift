import Addressing
import AuditFormats
import Files
import NIOCore
import NIOPosix
import NIOSSL

/// A syslog collector over TLS (RFC 5425) or plain TCP (RFC 6587), with octet counting.
///
/// Syslog acknowledges nothing. So each delivery has a connection of its own, and counts only when the collector has
/// closed it in order after its end: one that dies with unread bytes resets it.
struct SyslogDestination: AuditDestination {
    private let collector: HostPort
    private let format: AuditFormat
    private let tls: NIOSSLContext?
    var end: AuditCursor.FileEnd? { nil }

    /// Without `authorities` the connection is plain. `identity` is a directory with cert.pem and key.pem.
    init(_ collector: HostPort, format: AuditFormat, authorities: String?, identity: String?) throws {
        (self.collector, self.format) = (collector, format)
        guard let authorities else {
            tls = nil
            return
        }
        func read<Content>(_ path: String, _ parse: ([UInt8]) throws -> Content) throws -> Content {
            let text = try TextFile.read(path, limit: 4 << 20, droppingMark: true)
            guard let content = try? parse(Array(text.utf8)) else {
                throw LocatedError(path, "is not the PEM it must be")
            }
            return content
        }
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv12
        configuration.trustRoots = .certificates(try read(authorities, NIOSSLCertificate.fromPEMBytes))
        if let identity {
            let chain = try read("\(identity)/cert.pem", NIOSSLCertificate.fromPEMBytes)
            configuration.certificateChain = chain.map { .certificate($0) }
            configuration.privateKey = .privateKey(
                try read("\(identity)/key.pem") { try NIOSSLPrivateKey(bytes: $0, format: .pem) })
        }
        tls = try NIOSSLContext(configuration: configuration)
    }

    func deliver(_ records: [ExportedRecord]) async throws {
        let messages = records.map { $0.syslog(carrying: format == .ocsf ? $0.ocsf : $0.json) }
        let frames = ByteBuffer(string: messages.map { "\($0.utf8.count) \($0)" }.joined())
        let loop = MultiThreadedEventLoopGroup.singleton.any()
        let closed = loop.makePromise(of: Void.self)
        // An address is compared with the certificate, but is no name for the handshake.
        let name = (try? SocketAddress(ipAddress: collector.host, port: 0)) == nil ? collector.host : nil
        do {
            let channel = try await ClientBootstrap(group: loop).connectTimeout(.seconds(10))
                .connect(host: collector.host, port: collector.port) { [tls] channel in
                    channel.eventLoop.makeCompletedFuture {
                        if let tls {
                            let handler = try NIOSSLClientHandler(context: tls, serverHostname: name)
                            try channel.pipeline.syncOperations.addHandler(handler)
                        }
                        try channel.pipeline.syncOperations.addHandler(Transfer(frames, closed: closed))
                        return channel
                    }
                }
            let limit = loop.scheduleTask(in: .seconds(30)) {
                closed.fail(DeliveryFailure(description: "it did not take the records and close within 30 seconds"))
            }
            defer {
                limit.cancel()
                channel.close(promise: nil)
            }
            try await closed.futureResult.get()
        } catch {
            closed.fail(error)
            throw DeliveryFailure(description: "the collector at \(collector) failed: \(Self.cause(of: error))")
        }
    }

    private static func cause(of error: any Error) -> String {
        switch error {
        case let error as NIOConnectionError:
            error.connectionErrors.first.map { cause(of: $0.error) } ?? "its name does not resolve"
        case let error as IOError: SystemError.phrase(for: error.errnoCode)
        case is NIOSSLError, is BoringSSLError, is NIOSSLExtraError:
            "no TLS with this --syslog-ca and --syslog-identity: \(error)"
        default: "\(error)"
        }
    }
}

/// Sends the frames, ends its side of the connection, and waits for the other.
private final class Transfer: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let frames: ByteBuffer
    private let closed: EventLoopPromise<Void>
    private var isSent = false

    init(_ frames: ByteBuffer, closed: EventLoopPromise<Void>) { (self.frames, self.closed) = (frames, closed) }

    func channelActive(context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(frames)).assumeIsolated().whenComplete { [self] result in
            if case .failure(let error) = result { return closed.fail(error) }
            isSent = true
            context.close(mode: .output, promise: nil)
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {}

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // Many collectors end TLS without its closing message.
        if case NIOSSLError.uncleanShutdown = error { return }
        closed.fail(error)
    }

    func channelInactive(context: ChannelHandlerContext) {
        if isSent { closed.succeed() } else { closed.fail(DeliveryFailure(description: "it closed the connection")) }
    }
}
