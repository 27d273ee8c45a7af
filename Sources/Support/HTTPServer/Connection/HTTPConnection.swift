import DequeModule
import NIOCore
import NIOHTTP1
import Transport

/// Serves the requests of one connection, one at a time and in order. All state is confined to the event loop.
///
/// Decoded input waits in a queue while the service works, and while the client does not read its responses. The socket
/// is not read while that queue has entries, so a client that pipelines requests cannot fill the server's memory.
final class HTTPConnection: ChannelDuplexHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart
    typealias OutboundOut = HTTPServerResponsePart

    private enum Phase {
        case idle
        case readingHead
        case readingBody(of: HTTPRequest, maximumBytes: Int)
        /// The service has refused a request, whose end the response waits for. Its body is discarded.
        case refusing(HTTPRequest, with: HTTPResponse)
        case handling(HTTPExchange)
        /// No further request is served, and input is discarded.
        case closing
    }

    private enum Input {
        case part(HTTPServerRequestPart)
        /// A decoding error waits in the queue too, so that the requests before it are answered first.
        case error(HTTPRejection)
        /// The client has closed its output.
        case end
    }

    /// The bytes that may arrive although reading is paused. When a client closes its side, NIO reads all that the
    /// kernel holds, whether or not a read was requested.
    private static let maximumBytesWhilePaused = 64 << 10

    /// Receives true when the service gets a request, and false when that request has ended.
    var onBusyChange: (Bool) -> Void = { _ in }

    private let service: any HTTPService
    private let configuration: HTTPServerConfiguration
    private let caller: HTTPCaller
    /// Set if the client's certificate was not admitted. The first request is then rejected.
    private let refusal: AdmissionRefusal?
    private let largeBodies: BodyBudgets
    /// Limits the duration of the current phase.
    private let timer: DeadlineTimer

    private var context: ChannelHandlerContext?
    private var phase = Phase.idle
    private var queue: Deque<Input> = []
    private var body = IncomingBody()
    private var bytesWhilePaused = 0
    private var hasDecoderFailed = false
    private var hasInputEnded = false
    private var hasDeferredRead = false
    private var isProcessingQueue = false
    private var isWriting = false
    /// Completes when the socket has taken the last response.
    private var lastWrite: EventLoopFuture<Void>?
    /// Set once a drain has begun. It fires at the end of the grace period.
    private var drainTimer: Scheduled<Void>?

    init(
        service: any HTTPService, configuration: HTTPServerConfiguration, caller: HTTPCaller,
        refusal: AdmissionRefusal?, largeBodies: BodyBudgets, on eventLoop: any EventLoop
    ) {
        self.service = service
        self.configuration = configuration
        self.caller = caller
        self.refusal = refusal
        self.largeBodies = largeBodies
        timer = DeadlineTimer(on: eventLoop)
    }

    // MARK: - Channel events

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        timer.start(timeout: configuration.idleTimeout) { self.phaseTimedOut() }
    }

    func handlerRemoved(context: ChannelHandlerContext) { releaseResources() }

    func channelInactive(context: ChannelHandlerContext) {
        releaseResources()
        context.fireChannelInactive()
    }

    /// Notes that bytes have arrived, and returns whether they should be decoded.
    func admitInput(byteCount: Int) -> Bool {
        bytesWhilePaused = queue.isEmpty ? 0 : bytesWhilePaused + byteCount
        if bytesWhilePaused > Self.maximumBytesWhilePaused { closeNow() }
        if case .closing = phase { return false }
        beginRequestIfIdle()
        return !hasDecoderFailed
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { enqueue(.part(unwrapInboundIn(data))) }

    func read(context: ChannelHandlerContext) {
        if queue.isEmpty { context.read() } else { hasDeferredRead = true }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { processQueue() }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent { drain() }
        if event is IncomingBody.ShareGranted { resumeBody() }
        guard event as? ChannelEvent == .inputClosed else { return }
        hasInputEnded = true
        if case .closing = phase { return closeAfterLastWrite(lingers: false) }
        enqueue(.end)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // An invalid response header raises the same type of error as an invalid request.
        guard !isWriting, let rejection = HTTPRejection(decoderError: error) else { return closeNow() }
        hasDecoderFailed = true
        enqueue(.error(rejection))
    }

    // MARK: - Requests

    private func enqueue(_ input: Input) {
        if case .closing = phase { return }
        queue.append(input)
        processQueue()
    }

    private var canProcessInput: Bool {
        switch phase {
        case .idle, .readingHead: context?.channel.isWritable ?? false
        case .readingBody: !body.isWaiting
        case .refusing: true
        case .handling, .closing: false
        }
    }

    private func processQueue() {
        // A service that responds at once comes back here. The loop below continues instead, so the stack stays flat.
        guard !isProcessingQueue else { return }
        isProcessingQueue = true
        while canProcessInput, let input = queue.popFirst() {
            switch input {
            case .part(.head(let head)): receiveHead(head)
            case .part(.body(let bytes)): receiveBody(bytes)
            case .part(.end): receiveEnd()
            case .error(let rejection): reject(rejection, request: currentRequest)
            case .end:
                beginClosing()
                closeAfterLastWrite(lingers: false)
            }
        }
        isProcessingQueue = false
        resumeReading()
    }

    private func resumeReading() {
        guard hasDeferredRead, queue.isEmpty else { return }
        hasDeferredRead = false
        context?.read()
    }

    private var currentRequest: HTTPRequest? {
        switch phase {
        case .readingBody(let request, _), .refusing(let request, _): request
        case .handling(let exchange): exchange.request
        case .idle, .readingHead, .closing: nil
        }
    }

    private func beginRequestIfIdle() {
        guard case .idle = phase else { return }
        phase = .readingHead
        timer.restart(timeout: configuration.requestTimeout)
    }

    private func receiveHead(_ head: HTTPRequestHead) {
        beginRequestIfIdle()
        var request = HTTPRequest(head: head, caller: caller)
        if let refusal { return reject(.certificateRefused(refusal), request: request) }
        guard request.hasKnownMethod else { return reject(.unknownMethod, request: request) }
        switch service.screen(request) {
        case .refuse(let response):
            refuse(request, with: response, discardingUpTo: 0)
        case .refuseAfterBody(let response):
            refuse(
                request, with: response, discardingUpTo: request.expectsContinue ? 0 : configuration.maximumBodyBytes)
        case .readBody(let maximumBytes, let isStranger, let findings):
            body.isFromStranger = isStranger
            request.findings = findings
            let limit = maximumBytes.map { min($0, configuration.maximumLargeBodyBytes) }
            beginBody(of: request, maximumBytes: limit ?? configuration.maximumBodyBytes)
        }
    }

    private func refuse(_ request: HTTPRequest, with response: HTTPResponse, discardingUpTo bytes: Int) {
        guard request.allowsNextRequest, !request.mayHaveBody(above: bytes) else {
            return sendLast(response, to: request, lingers: true)
        }
        phase = .refusing(request, with: response)
    }

    private func beginBody(of request: HTTPRequest, maximumBytes: Int) {
        if let announced = request.headers.announcedBodyBytes, announced > maximumBytes {
            return reject(.bodyTooLarge(maximumBytes: maximumBytes), request: request)
        }
        phase = .readingBody(of: request, maximumBytes: maximumBytes)
        guard request.expectsContinue else { return }
        let interim = HTTPResponseHead(version: .http1_1, status: .continue)
        context?.writeAndFlush(wrapOutboundOut(.head(interim)), promise: nil)
    }

    private func receiveBody(_ bytes: ByteBuffer) {
        guard case .readingBody(let request, let maximumBytes) = phase else { return }
        let total = body.bytes.readableBytes + bytes.readableBytes
        guard total <= maximumBytes else { return reject(.bodyTooLarge(maximumBytes: maximumBytes), request: request) }
        // The share is claimed only now, so that a client cannot take one by announcing bytes that it never sends.
        if total > configuration.maximumBodyBytes, body.share == nil {
            claimShare(bytes: request.headers.announcedBodyBytes.map { Int($0) } ?? maximumBytes)
            if body.isWaiting { return queue.prepend(.part(.body(bytes))) }
        }
        body.bytes.writeImmutableBuffer(bytes)
    }

    private func claimShare(bytes: Int) {
        guard let channel = context?.channel else { return }
        let budget = body.isFromStranger ? largeBodies.strangers : largeBodies.known
        let share = budget.claim(bytes: bytes) {
            channel.eventLoop.execute { channel.pipeline.fireUserInboundEventTriggered(IncomingBody.ShareGranted()) }
        }
        body.share = share
        body.isWaiting = !share.isGranted
    }

    private func resumeBody() {
        guard body.isWaiting, body.share?.isGranted == true else { return }
        body.isWaiting = false
        timer.restart(timeout: configuration.requestTimeout)
        processQueue()
    }

    private func receiveEnd() {
        if case .refusing(let request, let response) = phase { return finish(request, with: response) }
        guard case .readingBody(var request, _) = phase, let context else { return }
        request.body = body.bytes
        request.bodyShare = body.share
        body = IncomingBody()
        let exchange = HTTPExchange(request: request, connection: self, eventLoop: context.eventLoop)
        phase = .handling(exchange)
        timer.restart(timeout: configuration.responseTimeout)
        onBusyChange(true)
        service.handle(exchange)
    }

    // MARK: - Responses

    /// Sends the service's response, unless the server has ended the request in the meantime.
    func complete(_ exchange: HTTPExchange, with response: HTTPResponse) {
        guard case .handling(let current) = phase, current === exchange else { return }
        finish(exchange.request, with: response)
    }

    private func finish(_ request: HTTPRequest, with response: HTTPResponse) {
        let isDraining = drainTimer != nil
        guard request.allowsNextRequest, !isDraining else {
            return sendLast(response, to: request, lingers: request.allowsNextRequest)
        }
        phase = .idle
        timer.restart(timeout: configuration.idleTimeout)
        onBusyChange(false)
        write(response, to: request, isLast: false)
        processQueue()
    }

    private func reject(_ rejection: HTTPRejection, request: HTTPRequest?) {
        guard let response = service.response(to: rejection, of: request) else { return closeNow() }
        sendLast(response, to: request, lingers: true)
    }

    private func sendLast(_ response: HTTPResponse, to request: HTTPRequest?, lingers: Bool) {
        beginClosing()
        write(response, to: request, isLast: true)
        closeAfterLastWrite(lingers: lingers)
    }

    private func write(_ response: HTTPResponse, to request: HTTPRequest?, isLast: Bool) {
        guard let context else { return }
        let head = response.head(version: request?.version ?? .http1_1, isLast: isLast)
        let sendsBody = request?.method != .HEAD && response.status.mayHaveResponseBody
        let written = context.eventLoop.makePromise(of: Void.self)
        lastWrite = written.futureResult
        isWriting = true
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        isWriting = false
        if sendsBody { context.write(wrapOutboundOut(.body(.byteBuffer(response.body))), promise: nil) }
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: written)
    }

    // MARK: - Closing

    private func phaseTimedOut() {
        switch phase {
        case .idle, .readingHead, .refusing: closeNow()
        case .readingBody(let request, _): reject(body.isWaiting ? .overloaded : .requestTimedOut, request: request)
        case .handling(let exchange): reject(.responseTimedOut, request: exchange.request)
        case .closing: context?.channel.closeWithoutTLSShutdown()
        }
    }

    /// Closes an idle connection. Any other connection closes after its next response, or when the grace period ends.
    private func drain() {
        guard drainTimer == nil, let context else { return }
        drainTimer = context.eventLoop.assumeIsolated().scheduleTask(in: configuration.drainGrace) {
            if case .handling(let exchange) = self.phase { self.reject(.shuttingDown, request: exchange.request) }
            self.context?.channel.closeWithoutTLSShutdown()
        }
        guard case .idle = phase, queue.isEmpty else { return }
        beginClosing()
        closeAfterLastWrite(lingers: false)
    }

    /// Drops the current request and all queued ones.
    private func beginClosing() {
        let previous = exchange(&phase, with: .closing)
        queue.removeAll()
        body = IncomingBody()
        if case .handling(let abandoned) = previous {
            onBusyChange(false)
            abandoned.cancel()
        }
    }

    /// - Parameter lingers: whether the client may still be sending. Closing a socket with unread input resets the
    ///   connection, and the client could lose the response. A lingering connection therefore closes only its output,
    ///   and discards input until the client closes or `lingerTimeout` passes.
    private func closeAfterLastWrite(lingers: Bool) {
        guard let context else { return }
        timer.restart(timeout: configuration.idleTimeout)
        resumeReading()
        let written = lastWrite ?? context.eventLoop.makeSucceededVoidFuture()
        written.assumeIsolated().whenComplete { _ in
            self.timer.restart(timeout: self.configuration.lingerTimeout)
            self.context?.close(mode: lingers && !self.hasInputEnded ? .output : .all, promise: nil)
        }
    }

    /// Closes without waiting for unsent responses. The timer ends a TLS shutdown that the client does not answer.
    private func closeNow() {
        beginClosing()
        timer.restart(timeout: configuration.lingerTimeout)
        context?.close(promise: nil)
    }

    private func releaseResources() {
        context = nil
        timer.stop()
        drainTimer?.cancel()
        beginClosing()
    }
}
