import NIOCore
import NIOHPACK
import NIOHTTP2
import UnaryGRPC

/// The open calls of an `HTTP2Client`. It works on frames, without a channel for each stream, so that it takes no more
/// of the shared cores than `UnaryClient`.
final class HTTP2Streams: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame
    typealias OutboundOut = HTTP2Frame

    /// Bytes that a reply may have, and that the server may send ahead.
    static let window = 16 << 20

    private struct Call {
        let deadline: NIODeadline
        let completion: UnaryClient.Completion
        var headers = HPACKHeaders()
        var body = ByteBuffer()
    }

    private let target: HTTP2Target
    private var context: ChannelHandlerContext?
    private var calls: [HTTP2StreamID: Call] = [:]
    private var nextStream = 1
    private var received = 0
    private var isReading = false
    private var hasSettings = false
    private var readiness: EventLoopPromise<Void>?
    private var ending: GRPCStatus?
    private var timer: Scheduled<Void>?

    init(_ target: HTTP2Target) { self.target = target }

    /// Done when the server has sent its settings; fails if it has not within ten seconds.
    func ready(on loop: any EventLoop) -> EventLoopFuture<Void> {
        if let ending { return loop.makeFailedFuture(ending) }
        if hasSettings { return loop.makeSucceededVoidFuture() }
        let promise = loop.makePromise(of: Void.self)
        readiness = promise
        return promise.futureResult
    }

    func send(
        _ path: String, _ message: ByteBuffer, deadline: NIODeadline, completion: @escaping UnaryClient.Completion
    ) {
        guard let context, ending == nil else {
            return completion(.failure(ending ?? GRPCStatus(.unavailable, "there is no connection")))
        }
        let hasBody = message.readableBytes > 0
        let method = hasBody ? "POST" : "GET"
        let fields = target.headers.map { ($0, $1) } + (hasBody ? [("content-type", "application/json")] : [])
        let head = [(":method", method), (":scheme", "https"), (":authority", "127.0.0.1"), (":path", path)]
        let stream = HTTP2StreamID(nextStream)
        nextStream += 2
        calls[stream] = Call(deadline: deadline, completion: completion)
        write(.headers(.init(headers: HPACKHeaders(head + fields), endStream: !hasBody)), to: stream)
        if hasBody { write(.data(.init(data: .byteBuffer(message), endStream: true)), to: stream) }
        if !isReading { context.flush() }
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: .seconds(10)) { self.checkDeadlines() }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        isReading = true
        let frame = unwrapInboundIn(data)
        switch frame.payload {
        case .settings(.settings) where !hasSettings:
            hasSettings = true
            write(.windowUpdate(windowSizeIncrement: Self.window), to: .rootStream)
            readiness.take()?.succeed()
        case .headers(let head):
            calls[frame.streamID]?.headers.add(contentsOf: head.headers)
            if head.endStream { finish(frame.streamID) }
        case .data(let part):
            if case .byteBuffer(let bytes) = part.data {
                calls[frame.streamID]?.body.writeImmutableBuffer(bytes)
                received += bytes.readableBytes
            }
            if received >= Self.window / 2 {
                write(.windowUpdate(windowSizeIncrement: received), to: .rootStream)
                received = 0
            }
            if part.endStream { finish(frame.streamID) }
        case .rstStream(let code):
            calls.removeValue(forKey: frame.streamID)?.completion(.failure(GRPCStatus(.unavailable, "reset: \(code)")))
        default:
            break
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        isReading = false
        context.flush()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { end(GRPCStatus(.unavailable, "\(error)")) }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        end(GRPCStatus(.unavailable, "the connection has ended"))
    }

    private func write(_ payload: HTTP2Frame.FramePayload, to stream: HTTP2StreamID) {
        context?.write(wrapOutboundOut(HTTP2Frame(streamID: stream, payload: payload)), promise: nil)
    }

    private func finish(_ stream: HTTP2StreamID) {
        guard let call = calls.removeValue(forKey: stream) else { return }
        let status = call.headers.first(name: ":status") ?? ""
        guard status.hasPrefix("2") else {
            let text = String(decoding: call.body.readableBytesView.prefix(200).filter { $0 >= 0x20 }, as: UTF8.self)
            return call.completion(.failure(GRPCStatus(.unknown, "HTTP status \(status) \(text)")))
        }
        call.completion(.success(call.body))
    }

    /// One late call ends the connection, which spares each call a timer.
    private func checkDeadlines() {
        let now = NIODeadline.now()
        guard hasSettings, calls.values.allSatisfy({ $0.deadline > now }) else {
            return end(GRPCStatus(.deadlineExceeded, "the server does not answer"))
        }
        timer = context?.eventLoop.assumeIsolated().scheduleTask(in: .seconds(1)) { self.checkDeadlines() }
    }

    private func end(_ status: GRPCStatus) {
        guard ending == nil else { return }
        ending = status
        timer.take()?.cancel()
        readiness.take()?.fail(status)
        let open = calls.values
        calls = [:]
        for call in open { call.completion(.failure(status)) }
        context?.close(promise: nil)
    }
}
