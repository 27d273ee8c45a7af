import NIOCore
import NIOHPACK
import Synchronization

/// One connection: bytes of HTTP/2 in, calls out, replies back. There is no channel per stream, and all state lives on
/// the loop.
final class ServerConnection: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    let loop: UnaryLoop
    let peer: UnaryPeer
    let configuration: UnaryServerConfiguration
    let ledger: HeldReplyLedger
    private let methods: MethodTable
    /// Set by the server before the handler is added.
    var onGreeting: () -> Void = {}
    var onClose: () -> Void = {}

    var context: ChannelHandlerContext?
    /// The open streams.
    var calls: [UInt32: UnaryCall] = [:]
    /// The highest stream that the client has begun, and the highest that became a call.
    var highestStream: UInt32 = 0
    var lastTakenStream: UInt32 = 0
    /// Bytes of DATA since the connection's window was last widened.
    var unacknowledgedBytes = 0
    var output = ConnectionOutput()
    var backlog = ConnectionBacklog()
    var lifetime = ConnectionLifetime()
    /// Calls that were given up, as long as a service holds them.
    let abandonedCalls = Atomic<Int>(0)
    var controlFrames: ControlFrameLimit
    private(set) var isReading = false
    private var reader: HTTP2FrameReader
    /// No frame is taken any more.
    private(set) var isGivenUp = false
    private var bufferedBytes = 0 {
        didSet { configuration.bufferBudget?.add(bufferedBytes - oldValue) }
    }

    init(
        loop: UnaryLoop, peer: UnaryPeer, configuration: UnaryServerConfiguration, methods: MethodTable,
        ledger: HeldReplyLedger
    ) {
        self.ledger = ledger
        self.loop = loop
        self.peer = peer
        self.configuration = configuration
        self.methods = methods
        reader = HTTP2FrameReader(
            maximumHeaderListBytes: configuration.maximumHeaderListBytes,
            headerFloodBytes: configuration.headerFloodBytes)
        controlFrames = ControlFrameLimit(maximum: configuration.maximumControlFrames, window: configuration.rateWindow)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        // Behind TLS the channel is active by now; a unix socket becomes active later.
        if context.channel.isActive { start() }
    }

    func channelActive(context: ChannelHandlerContext) {
        start()
        context.fireChannelActive()
    }

    private func start() {
        startLifetime()
        output.frames.settings([
            (.maxConcurrentStreams, configuration.maximumStreams), (.initialWindowSize, configuration.streamWindow),
            (.maxHeaderListSize, configuration.maximumHeaderListBytes), (.maxFrameSize, HTTP2FrameReader.largestFrame),
        ])
        // The window of a connection begins at 65535 and is raised by an update, not by a setting.
        output.frames.windowUpdate(configuration.connectionWindow - 65_535)
        flush()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        self.context = nil
        endLifetime()
        endBacklog()
    }

    func channelInactive(context: ChannelHandlerContext) {
        self.context = nil
        endLifetime()
        let open = calls.values
        calls.removeAll()
        bufferedBytes = 0
        endBacklog()
        for call in open { call.cancel() }
        onClose()
        context.fireChannelInactive()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isGivenUp else { return }
        isReading = true
        reader.append(unwrapInboundIn(data))
        do throws(HTTP2Code) {
            while self.context != nil, let frame = try reader.next() {
                lifetime.isSilent = false
                try receive(frame)
            }
        } catch {
            isGivenUp = true
            flush()
            output.frames.goAway(after: lastTakenStream, error)
            closeNow()
        }
    }

    func greeted() {
        guard !lifetime.isGreeted else { return }
        lifetime.isGreeted = true
        onGreeting()
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        isReading = false
        flush()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        output.isWritable = context.channel.isWritable
        guard output.isWritable else { return }
        // A caller that reads is alive, though its answer to a PING may be far behind.
        lifetime.isSilent = false
        backlog.unwritableChecks = 0
        markDirty()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed { closeNow() }
        if event is ChannelShouldQuiesceEvent { drain() }
    }

    // MARK: - Requests

    func isOpen(_ call: UnaryCall) -> Bool { calls[call.stream.id] === call }

    /// Makes a call of a new stream. `headers` is nil if they are above the limit.
    func begin(_ stream: ServerStream, _ headers: HPACKHeaders?) {
        guard let headers else {
            let text = "the metadata is above the limit of \(configuration.maximumHeaderListBytes) bytes; send less"
            return refuse(register(stream, for: nil), .status(GRPCStatus(.resourceExhausted, text)))
        }
        let head: RequestHead
        do throws(RequestHead.Refusal) {
            head = try RequestHead(headers)
        } catch {
            return refuse(register(stream, for: nil), error)
        }
        let call = register(stream, for: methods[head.path])
        let now = NIODeadline.now()
        call.deadline = head.timeout.map { now + $0 }
        call.requestID = head.requestID
        call.traceParent = head.traceParent
        call.knownIncarnation = head.knownIncarnation
        call.expiry = min(call.deadline ?? .distantFuture, now + configuration.requestTimeout)
        guard call.service != nil else {
            let reason = [GRPCStatus.reasonTrailer: GRPCStatus.unknownMethodReason]
            let status = GRPCStatus(.unimplemented, "unknown method", metadata: reason)
            return refuse(call, status, isEnded: stream.isRequestEnded)
        }
        if stream.isRequestEnded { complete(call) } else { armExpiry(call.expiry) }
    }

    private func register(_ stream: ServerStream, for entry: MethodTable.Entry?) -> UnaryCall {
        let call = UnaryCall(
            method: entry?.method ?? "", methodIndex: entry?.index ?? -1, service: entry?.service, connection: self,
            stream: stream, limit: entry?.largerMessageBytes ?? configuration.maximumMessageBytes)
        calls[stream.id] = call
        return call
    }

    private func refuse(_ call: UnaryCall, _ refusal: RequestHead.Refusal) {
        let isEnded = call.stream.isRequestEnded
        switch refusal {
        case .status(let status):
            refuse(call, status, isEnded: isEnded)
        case .http(let code):
            _ = call.claim()
            call.isReplied = true
            dropBody(of: call, isEnded: isEnded)
            let allowed = code == "405" ? HTTP2FrameWriter.field("allow", "POST") : []
            endReply(of: call, with: HTTP2FrameWriter.field(":status", code) + allowed)
            if !isEnded { linger(call) }
        }
    }

    /// Takes a piece of a request's body.
    func receive(_ piece: ByteBuffer, of call: UnaryCall, isLast: Bool) {
        guard call.service != nil, call.body == .arriving else {
            call.discarded += piece.readableBytes
            // Answered already: a short rest is let through, a long one is not worth its window.
            if !isLast, call.discarded > 65_536 { reset(call.stream.id, .noError) }
            return
        }
        let held = call.assembler.count
        let status = call.assembler.append(piece)
        bufferedBytes += call.assembler.count - held
        if let status { return refuse(call, status, isEnded: isLast) }
        if isLast { return complete(call) }
        if isBufferFull { refuse(call, Self.bufferFull, isEnded: false) }
    }

    private var isBufferFull: Bool {
        bufferedBytes > configuration.maximumBufferedBytes || configuration.bufferBudget?.isExceeded == true
    }

    private static let bufferFull = GRPCStatus(.resourceExhausted, "too many unfinished requests", wasProcessed: false)

    /// Takes a call whose request has ended.
    func complete(_ call: UnaryCall) {
        guard isPaused || !backlog.deferred.isEmpty else { return dispatch(call) }
        guard !isBufferFull else { return refuse(call, Self.bufferFull, isEnded: true) }
        deferCall(call)
    }

    /// Hands a call to its service.
    func dispatch(_ call: UnaryCall) {
        releaseBody(of: call)
        call.body = .complete
        switch call.assembler.finish() {
        case .failure(let status):
            call.fail(status)
        case .success(let message):
            call.message = message
            call.expiry = call.deadline ?? .distantFuture
            if let deadline = call.deadline {
                if deadline <= .now() { return expire(call) }
                armExpiry(deadline)
            }
            loop.scheduleTick()
            call.service?.handle(call)
        }
    }

    private func refuse(_ call: UnaryCall, _ status: GRPCStatus, isEnded: Bool) {
        dropBody(of: call, isEnded: isEnded)
        call.fail(status)
        if !isEnded { linger(call) }
    }

    /// Stops counting a body that is arriving or deferred.
    private func releaseBody(of call: UnaryCall) {
        bufferedBytes -= call.assembler.count
        if call.body == .deferred { backlog.deferredBytes -= call.assembler.count + ConnectionBacklog.callOverhead }
    }

    private func dropBody(of call: UnaryCall, isEnded: Bool) {
        releaseBody(of: call)
        call.assembler = MessageAssembler(limit: 0)
        call.body = isEnded ? .complete : .unwanted
    }

    /// Leaves the caller time to end the stream, or to read the rest of the reply.
    private func linger(_ call: UnaryCall) {
        call.isLingering = true
        call.expiry = .now() + .seconds(5)
        armExpiry(call.expiry)
    }

    func streamClosed(_ stream: UInt32) {
        guard let call = calls.removeValue(forKey: stream) else { return }
        if call.stream.heldBytes > 0 { releaseReply(of: call) }
        if call.body == .arriving || call.body == .deferred { dropBody(of: call, isEnded: true) }
        abandon(call)
        streamsChanged()
    }

    /// Tells the service of an unanswered call that nobody waits for it any more.
    private func abandon(_ call: UnaryCall) {
        guard call.claim() else { return }
        abandonedCalls.add(1, ordering: .relaxed)
        call.isAbandoned = true
        call.cancel()
    }

    /// Ends what is left of a call whose time is over.
    func expire(_ call: UnaryCall) {
        guard isOpen(call) else { return }
        if !call.isReplied {
            let isArriving = call.body == .arriving
            if isArriving, postponeExpiry(of: call) { return }
            end(
                call,
                GRPCStatus(.deadlineExceeded, isArriving ? "the request did not arrive in time" : "deadline exceeded"))
        } else if call.isLingering {
            // The caller did not end its stream, or does not read: then the reset is to tell it of its deadline.
            reset(call.stream.id, call.body == .complete ? .cancel : .noError)
        }
        if isOpen(call) { linger(call) }
    }

    /// The time for which uploads got no window does not count against a request. False if it is overdue all the same.
    private func postponeExpiry(of call: UnaryCall) -> Bool {
        guard let withheld = backlog.lastWithheld else { return false }
        let expiry = min(call.deadline ?? .distantFuture, withheld + configuration.requestTimeout)
        guard expiry > .now() else { return false }
        call.expiry = expiry
        return true
    }

    /// Answers a call in its service's stead. What the service says from now on comes too late, even if it is on its
    /// way from another thread.
    func end(_ call: UnaryCall, _ status: GRPCStatus) {
        if call.body == .arriving || call.body == .deferred { dropBody(of: call, isEnded: call.body == .deferred) }
        write(.failure(status), to: call)
        abandon(call)
    }
}
