import NIOCore
import NIOHPACK
import NIOHTTP2
import TraceContext

/// One HTTP/2 connection of a client: calls out as frames, frames in as results. Confined to its loop.
final class ClientConnection: ChannelInboundHandler {
    typealias InboundIn = HTTP2Frame
    typealias OutboundOut = HTTP2Frame

    private let configuration: UnaryClientConfiguration
    private let scheme: String
    private let authority: String
    let goAway = GoAwayObserver()
    /// Set by the client before the handler is added.
    var onReady: () -> Void = {}
    var onStreamFree: () -> Void = {}
    var onGoAway: () -> Void = {}
    var onClosed: () -> Void = {}
    /// The edition of the identity's files that the connection is made with.
    var edition = 0

    private var context: ChannelHandlerContext?
    private(set) var calls: [HTTP2StreamID: OutgoingCall] = [:]
    private var nextStream = 1
    /// What the HTTP/2 library, too, goes by until the server names a number.
    private var maximumStreams = 100
    private var isReady = false
    private(set) var isDraining = false
    private var isReading = false
    private var isFlushScheduled = false
    private var isSilent = false
    private var isAwaitingPing = false
    private var keepalive: Scheduled<Void>?
    private var baseHeaders: [String: HPACKHeaders] = [:]
    private var resets: ResetMemory

    static let window = 8 << 20
    /// The last id is not used: there would be none after it.
    private static let endOfStreams = Int(Int32.max)
    private static let resetPing = HTTP2PingData(withInteger: 0x636C_6176_7265_7365)

    init(configuration: UnaryClientConfiguration, scheme: String, authority: String) {
        self.configuration = configuration
        self.scheme = scheme
        self.authority = authority
        resets = ResetMemory(capacity: configuration.maximumInFlight)
    }

    var hasRoom: Bool {
        isReady && !isDraining && context != nil && calls.count < maximumStreams && !resets.isFull
            && nextStream < Self.endOfStreams
    }

    /// Those that the server may still answer on, and all open calls may join them.
    var rememberedResets: Int { 2 * configuration.maximumInFlight }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        if context.channel.isActive { begin(context) }
    }

    func channelActive(context: ChannelHandlerContext) {
        begin(context)
        context.fireChannelActive()
    }

    private func begin(_ context: ChannelHandlerContext) {
        write(.windowUpdate(windowSizeIncrement: Self.window - 65_535), on: .rootStream)
        context.flush()
        armKeepalive(configuration.keepaliveInterval)
    }

    func handlerRemoved(context: ChannelHandlerContext) { end() }

    func channelInactive(context: ChannelHandlerContext) {
        end()
        context.fireChannelInactive()
    }

    private func end() {
        guard context != nil else { return }
        context = nil
        keepalive?.cancel()
        let open = calls.values
        calls.removeAll()
        for call in open { call.finish(.failure(GRPCStatus(.unavailable, "the connection was lost"))) }
        let closed = onClosed
        onReady = {}
        onStreamFree = {}
        onGoAway = {}
        onClosed = {}
        closed()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard HTTP2Library.concernsStreamOnly(error, goAway) else { return context.close(promise: nil) }
        if resets.add() { askForResets() }
    }

    func close() { context?.close(promise: nil) }

    // MARK: - Out

    func start(_ call: OutgoingCall, now: NIODeadline) {
        let streamID = HTTP2StreamID(nextStream)
        nextStream += 2
        if nextStream >= Self.endOfStreams {
            // Not at once: a connection that drains without calls is closed, and this call is not entered yet.
            context?.eventLoop.assumeIsolated().execute { self.beginDrain() }
        }
        call.streamID = streamID
        calls[streamID] = call
        var headers = headers(for: call.method)
        if call.deadline < .distantFuture {
            headers.add(
                name: "grpc-timeout", value: CallTimeout.text(for: call.deadline - now), indexing: .nonIndexable)
        }
        if let requestID = call.requestID {
            headers.add(name: RequestID.header, value: requestID, indexing: .nonIndexable)
        }
        if let traceParent = call.traceParent {
            headers.add(name: TraceParent.header, value: traceParent.text, indexing: .nonIndexable)
        }
        if let known = call.knownIncarnation { headers.add(name: ServerIncarnation.header, value: known.text) }
        write(.headers(.init(headers: headers)), on: streamID)
        let data = MessageAssembler.frame(call.message, allocator: ByteBufferAllocator())
        write(.data(.init(data: .byteBuffer(data), endStream: true)), on: streamID)
        scheduleFlush()
    }

    /// Gives a call up: the server is told to stop.
    func cancel(_ call: OutgoingCall, _ outcome: Result<ByteBuffer, GRPCStatus>) {
        guard let streamID = call.streamID, calls[streamID] === call else { return }
        call.finish(outcome)
        write(.rstStream(.cancel), on: streamID)
        // HTTP/2 drops a stream that still waits to begin, as while the server does not read, and tells nobody.
        if calls.removeValue(forKey: streamID) != nil { streamsChanged() }
        if resets.add() { askForResets() }
        scheduleFlush()
    }

    private func askForResets() {
        write(.ping(Self.resetPing, ack: false), on: .rootStream)
        scheduleFlush()
    }

    private func headers(for method: String) -> HPACKHeaders {
        if let known = baseHeaders[method] { return known }
        let new = HPACKHeaders([
            (":method", "POST"), (":scheme", scheme), (":path", method), (":authority", authority), ("te", "trailers"),
            ("content-type", "application/grpc"), ("user-agent", "claviger"),
        ])
        if baseHeaders.count < 256 { baseHeaders[method] = new }
        return new
    }

    private func write(_ payload: HTTP2Frame.FramePayload, on streamID: HTTP2StreamID) {
        guard let context else { return }
        context.write(wrapOutboundOut(HTTP2Frame(streamID: streamID, payload: payload)), promise: nil)
    }

    private func scheduleFlush() {
        guard !isReading, !isFlushScheduled, let context else { return }
        isFlushScheduled = true
        context.eventLoop.assumeIsolated().execute {
            self.isFlushScheduled = false
            self.context?.flush()
        }
    }

    // MARK: - In

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        isReading = true
        isSilent = false
        let frame = unwrapInboundIn(data)
        switch frame.payload {
        case .headers(let headers): receive(headers, on: frame.streamID)
        case .data(let data): receive(data, on: frame.streamID)
        case .settings(.settings(let settings)): receive(settings)
        case .goAway(let last, _, _): receiveGoAway(last)
        case .ping(Self.resetPing, ack: true):
            if resets.prove() { askForResets() }
            onStreamFree()
        default: break
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        isReading = false
        context.flush()
        context.fireChannelReadComplete()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        switch event {
        case let closed as StreamClosedEvent:
            streamClosed(closed)
        case let window as NIOHTTP2WindowUpdatedEvent where window.streamID == .rootStream:
            guard let size = window.inboundWindowSize, size >= 0, size < Self.window / 2 else { return }
            write(.windowUpdate(windowSizeIncrement: Self.window - size), on: .rootStream)
            scheduleFlush()
        default:
            break
        }
    }

    private func receive(_ settings: HTTP2Settings) {
        for setting in settings where setting.parameter == .maxConcurrentStreams { maximumStreams = setting.value }
        guard !isReady else { return onStreamFree() }
        isReady = true
        onReady()
    }

    private func receive(_ frame: HTTP2Frame.FramePayload.Headers, on streamID: HTTP2StreamID) {
        guard let call = calls[streamID] else { return }
        settle(call, call.reply.receive(frame.headers, isLast: frame.endStream), isLast: frame.endStream)
    }

    private func receive(_ frame: HTTP2Frame.FramePayload.Data, on streamID: HTTP2StreamID) {
        guard let call = calls[streamID], case .byteBuffer(let piece) = frame.data else { return }
        settle(call, call.reply.receive(piece, isLast: frame.endStream), isLast: frame.endStream)
    }

    /// Ends a call whose outcome is known. What more the server sends is not wanted.
    private func settle(_ call: OutgoingCall, _ outcome: Result<ByteBuffer, GRPCStatus>?, isLast: Bool) {
        guard let outcome else { return }
        if isLast { call.finish(outcome) } else { cancel(call, outcome) }
    }

    private func streamClosed(_ event: StreamClosedEvent) {
        guard let call = calls.removeValue(forKey: event.streamID) else { return }
        if !call.isFinished {
            call.finish(.failure(GRPCStatus(reset: event.reason ?? .noError, isOverdue: call.deadline <= .now())))
        }
        streamsChanged()
    }

    private func streamsChanged() {
        if isDraining, calls.isEmpty {
            closeSoon()
        } else {
            onStreamFree()
        }
    }

    private func receiveGoAway(_ last: HTTP2StreamID) {
        // Before any caller hears of it: who repeats a call at once needs another connection.
        beginDrain()
        // Streams above `last` never reached a handler. The HTTP/2 handler closes them; their callers hear the truth
        // first.
        for (streamID, call) in calls where streamID > last {
            call.finish(.failure(GRPCStatus(.unavailable, "the server is going away", wasProcessed: false)))
        }
    }

    /// Takes no further calls, and closes when the open ones have ended.
    func beginDrain() {
        guard !isDraining else { return }
        isDraining = true
        if calls.isEmpty { closeSoon() }
        onGoAway()
    }

    private func closeSoon() { context?.eventLoop.assumeIsolated().execute { self.close() } }

    // MARK: - Keepalive

    private func armKeepalive(_ wait: TimeAmount) {
        keepalive = context?.eventLoop.assumeIsolated().scheduleTask(in: wait) { [weak self] in self?.checkKeepalive() }
    }

    private func checkKeepalive() {
        guard isSilent else {
            isSilent = true
            isAwaitingPing = false
            return armKeepalive(configuration.keepaliveInterval)
        }
        if isAwaitingPing { return close() }
        isAwaitingPing = true
        write(.ping(HTTP2PingData(withInteger: ConnectionLifetime.keepalivePing), ack: false), on: .rootStream)
        context?.flush()
        armKeepalive(configuration.keepaliveTimeout)
    }
}
