import NIOCore
import NIOHTTP2
import NIOPosix
import NIOSSL
import UnaryGRPC

/// A server on this machine that takes JSON by HTTP/2 over TLS.
struct HTTP2Target: Sendable {
    let port: Int
    let tls: NIOSSLContext
    /// Sent with every request.
    let headers: [String: String]
}

/// One connection to an `HTTP2Target`. A call is a POST, or without a body a GET, and only a status of 2xx is an
/// answer. It does not connect again: after its end all calls fail.
final class HTTP2Client: LoadClient {
    private let channel: any Channel
    private let streams: NIOLoopBound<HTTP2Streams>
    var eventLoop: any EventLoop { channel.eventLoop }

    /// Returns when the server has sent its settings.
    init(_ target: HTTP2Target, on loop: any EventLoop) async throws {
        let streams = try await loop.submit { NIOLoopBound(HTTP2Streams(target), eventLoop: loop) }.get()
        self.streams = streams
        channel = try await ClientBootstrap(group: loop).channelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                let settings = [
                    HTTP2Setting(parameter: .enablePush, value: 0),
                    HTTP2Setting(parameter: .initialWindowSize, value: HTTP2Streams.window),
                ]
                try channel.pipeline.syncOperations.addHandlers(
                    NIOSSLClientHandler(context: target.tls, serverHostname: nil), WriteGatherer(),
                    NIOHTTP2Handler(mode: .client, initialSettings: settings), streams.value)
            }
        }.connect(host: "127.0.0.1", port: target.port).get()
        try await loop.flatSubmit { streams.value.ready(on: loop) }.get()
    }

    func send(_ method: String, _ message: ByteBuffer, deadline: NIODeadline, then: @escaping UnaryClient.Completion) {
        streams.value.send(method, message, deadline: deadline, completion: then)
    }

    func close() async {
        channel.close(promise: nil)
        try? await channel.closeFuture.get()
    }
}

/// Joins the writes before a flush, as `UnaryClient` does: each write would be a TLS record for the server to open.
private final class WriteGatherer: ChannelOutboundHandler {
    typealias OutboundIn = IOData
    typealias OutboundOut = ByteBuffer

    private var gathered = ByteBuffer()
    private var promises: [EventLoopPromise<Void>] = []

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        if case .byteBuffer(let bytes) = unwrapOutboundIn(data) { gathered.writeImmutableBuffer(bytes) }
        if let promise { promises.append(promise) }
    }

    func flush(context: ChannelHandlerContext) {
        guard gathered.readableBytes > 0 else { return context.flush() }
        let (bytes, waiting) = (gathered, promises)
        (gathered, promises) = (ByteBuffer(), [])
        guard !waiting.isEmpty else { return context.writeAndFlush(wrapOutboundOut(bytes), promise: nil) }
        let written = context.writeAndFlush(wrapOutboundOut(bytes))
        for promise in waiting { written.cascade(to: promise) }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        for promise in promises { promise.fail(ChannelError.ioOnClosedChannel) }
    }
}
