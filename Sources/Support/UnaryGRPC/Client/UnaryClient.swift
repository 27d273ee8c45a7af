import DequeModule
package import NIOCore
import NIOHTTP2
import NIOSSL
import Retrying
import Synchronization
package import TraceContext
package import Transport

/// Calls one server over one connection that is made when needed and again when lost. Never repeats a call: that is for
/// its user, who learns from `GRPCStatus.wasProcessed` whether repeating is safe.
// SAFETY: everything but `mailbox`, `numbers` and the constants is touched on `eventLoop` only.
package final class UnaryClient: @unchecked Sendable {
    package typealias Completion = @Sendable (Result<ByteBuffer, GRPCStatus>) -> Void

    package let eventLoop: any EventLoop
    private let target: UnaryTarget
    private let configuration: UnaryClientConfiguration
    private let identity: ClientIdentity?

    private enum Link {
        case idle, connecting, failed(until: NIODeadline)
        case ready(ClientConnection)
        case closed
    }
    private enum Request {
        case start(OutgoingCall)
        case cancel(UInt64)
    }

    private var link = Link.idle
    /// Whether a connection is being made that is to replace the present one.
    private var isRenewing = false
    private var draining: [ObjectIdentifier: ClientConnection] = [:]
    private var queue: Deque<OutgoingCall> = []
    private var open: [UInt64: OutgoingCall] = [:]
    private var backoff: Backoff
    /// Grows while the server accepts connections and is late with its handshake, as a busy one is.
    private var connectTime: TimeAmount
    /// Why there is no connection, since the last one could not be made. On the loop.
    package private(set) var failure: ConnectionFailure?
    /// Travels with every call that begins from now on. On the loop.
    package var knownIncarnation: ServerIncarnation?
    private var expiry: (at: NIODeadline, timer: Scheduled<Void>)?
    private let mailbox = Mutex<[Request]>([])
    private let numbers = Atomic<UInt64>(0)

    package init(
        target: UnaryTarget, configuration: UnaryClientConfiguration = .init(), eventLoop: any EventLoop
    ) throws(TransportError) {
        self.target = target
        self.configuration = configuration
        self.eventLoop = eventLoop
        self.backoff = Backoff(
            first: Duration(configuration.initialBackoff), longest: Duration(configuration.maximumBackoff),
            jitter: .full)
        self.connectTime = configuration.connectTimeout
        switch target {
        case .tls(_, _, let credentials, _): identity = try ClientIdentity(credentials)
        case .foreignTLS(_, _, let credentials): identity = try ClientIdentity(foreign: credentials)
        case .unixSocket, .cleartext: identity = nil
        }
    }

    // MARK: - Calls, from any thread

    /// One call. Cancelling the task resets the stream.
    ///
    /// - Parameter requestID: travels in the header `RequestID.header` if it is a valid id, and is left out otherwise.
    package func call(
        _ method: String, _ message: ByteBuffer, deadline: NIODeadline, requestID: String? = nil,
        traceParent: TraceParent? = nil
    ) async throws(GRPCStatus) -> ByteBuffer {
        let number = nextNumber()
        let result = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                start(number, method, message, deadline: deadline, requestID: requestID, traceParent: traceParent) {
                    continuation.resume(returning: $0)
                }
            }
        } onCancel: {
            cancel(number)
        }
        return try result.get()
    }

    /// The same with a callback, which runs on the client's loop. Returns the number that `cancel` takes.
    @discardableResult
    package func call(
        _ method: String, _ message: ByteBuffer, deadline: NIODeadline, requestID: String? = nil,
        traceParent: TraceParent? = nil, completion: @escaping Completion
    ) -> UInt64 {
        let number = nextNumber()
        start(
            number, method, message, deadline: deadline, requestID: requestID, traceParent: traceParent,
            completion: completion)
        return number
    }

    /// Gives a call up: its stream is reset and its completion gets `cancelled`.
    package func cancel(_ number: UInt64) { post(.cancel(number)) }

    /// Connects if there is no connection, so that the next call need not wait.
    package func warmUp() { eventLoop.execute { self.connectIfNeeded() } }

    /// Ends the connection; open calls fail as `cancelled`.
    package func close() async { try? await eventLoop.submit { self.closeNow() }.get() }

    /// Whether a call still waits for a connection, so that no server has seen it. On the loop.
    package func isWaiting(_ number: UInt64) -> Bool { open[number].map { $0.streamID == nil } ?? false }

    /// How many calls have begun and not ended, including those that wait for a connection. On the loop.
    package var callsInFlight: Int { open.count }

    private func nextNumber() -> UInt64 { numbers.add(1, ordering: .relaxed).newValue }

    private func start(
        _ number: UInt64, _ method: String, _ message: ByteBuffer, deadline: NIODeadline, requestID: String?,
        traceParent: TraceParent?, completion: @escaping Completion
    ) {
        let requestID = requestID.flatMap { RequestID.isValid($0) ? $0 : nil }
        post(
            .start(
                OutgoingCall(
                    number: number, method: method, message: message, deadline: deadline, requestID: requestID,
                    traceParent: traceParent, limit: configuration.maximumReplyBytes, completion: completion)))
    }

    /// One hop takes all that gathers meanwhile.
    private func post(_ request: sending Request) {
        if eventLoop.inEventLoop { return perform([request]) }
        let wrapped = UncheckedRequest(request)
        let isFirst = mailbox.withLock { waiting in
            waiting.append(wrapped.value)
            return waiting.count == 1
        }
        guard isFirst else { return }
        eventLoop.execute {
            let requests = self.mailbox.withLock { waiting in
                let taken = UncheckedRequests(waiting)
                waiting.removeAll(keepingCapacity: true)
                return taken
            }
            self.perform(requests.value)
        }
    }

    // SAFETY: a request is handed over once, from the caller to the loop, through the mailbox's lock.
    private struct UncheckedRequest: @unchecked Sendable {
        let value: Request
        init(_ value: Request) { self.value = value }
    }
    // SAFETY: as above.
    private struct UncheckedRequests: @unchecked Sendable {
        let value: [Request]
        init(_ value: [Request]) { self.value = value }
    }

    // MARK: - On the loop

    private func perform(_ requests: [Request]) {
        let now = NIODeadline.now()
        for request in requests {
            switch request {
            case .start(let call): admit(call, now: now)
            case .cancel(let number): end(number, GRPCStatus(.cancelled, "the call was cancelled"))
            }
        }
    }

    private func admit(_ call: OutgoingCall, now: NIODeadline) {
        call.knownIncarnation = knownIncarnation
        if case .closed = link {
            return call.finish(.failure(GRPCStatus(.cancelled, "the client is closed", wasProcessed: false)))
        }
        guard call.deadline > now else {
            return call.finish(.failure(GRPCStatus(.deadlineExceeded, "deadline exceeded", wasProcessed: false)))
        }
        guard open.count < configuration.maximumInFlight else {
            return call.finish(
                .failure(GRPCStatus(.resourceExhausted, "too many calls in flight", wasProcessed: false)))
        }
        if case .failed(let until) = link, until > now, !configuration.waitsForReady {
            return call.finish(.failure(noConnection))
        }
        open[call.number] = call
        call.onEnd = { [weak self] in self?.open[call.number] = nil }
        if call.deadline < .distantFuture { armExpiry(call.deadline) }
        if case .ready(let connection) = link, connection.hasRoom, queue.isEmpty {
            connection.start(call, now: now)
        } else {
            queue.append(call)
            connectIfNeeded()
        }
    }

    private func drainQueue() {
        guard case .ready(let connection) = link, !queue.isEmpty else { return }
        let now = NIODeadline.now()
        while connection.hasRoom, let call = queue.popFirst() { connection.start(call, now: now) }
    }

    private func end(_ number: UInt64, _ status: GRPCStatus) {
        guard let call = open[number] else { return }
        if call.streamID == nil {
            queue.removeAll { $0 === call }
            var status = status
            status.wasProcessed = false
            call.finish(.failure(status))
            return
        }
        if case .ready(let connection) = link { connection.cancel(call, .failure(status)) }
        for connection in draining.values { connection.cancel(call, .failure(status)) }
    }

    private func armExpiry(_ at: NIODeadline) {
        if let armed = expiry {
            guard at < armed.at else { return }
            armed.timer.cancel()
        }
        expiry = (at, eventLoop.assumeIsolated().scheduleTask(in: at - .now()) { [weak self] in self?.sweep() })
    }

    private func sweep() {
        expiry = nil
        let now = NIODeadline.now()
        for call in open.values.filter({ $0.deadline <= now }) {
            end(call.number, GRPCStatus(.deadlineExceeded, "deadline exceeded"))
        }
        let next = open.values.lazy.map(\.deadline).min() ?? .distantFuture
        if next < .distantFuture { armExpiry(max(next, now + .milliseconds(1))) }
    }

    private func closeNow() {
        if case .ready(let connection) = link { connection.close() }
        link = .closed
        expiry?.timer.cancel()
        expiry = nil
        for connection in draining.values { connection.close() }
        let waiting = open.values
        open.removeAll()
        queue.removeAll()
        for call in waiting { call.finish(.failure(GRPCStatus(.cancelled, "the client was closed"))) }
    }

    // MARK: - Connecting

    private func connectIfNeeded() {
        switch link {
        case .idle: connect()
        case .failed(let until):
            if until <= .now() { connect() }
        case .connecting, .ready, .closed: break
        }
    }

    private func connect() {
        link = .connecting
        openConnection { client, connection, cause in
            client.failure = cause.map { ConnectionFailure(address: client.target.address, cause: $0) }
            let usual = client.configuration.connectTimeout
            client.connectTime = cause == .silent ? min(client.connectTime * 2, usual * 4) : usual
            client.connectEnded(cause == nil ? connection : nil)
        }
    }

    /// Moves to a new connection if the identity's files have changed since the present one was made. That one serves
    /// until the server has accepted the new one, and then finishes its calls. On the loop.
    package func renewConnection() {
        guard case .ready(let former) = link, !isRenewing, former.edition != identity?.edition ?? 0 else { return }
        isRenewing = true
        openConnection { client, connection, cause in
            client.isRenewing = false
            guard cause == nil else { return }
            guard case .ready(let current) = client.link, current === former else { return connection.close() }
            client.link = .ready(connection)
            client.draining[ObjectIdentifier(former)] = former
            former.beginDrain()
            client.drainQueue()
        }
    }

    /// `completion` gets no cause if the connection is ready.
    private func openConnection(
        completion: @escaping (UnaryClient, ClientConnection, ConnectionFailure.Cause?) -> Void
    ) {
        let dialer = ClientDialer(target: target, configuration: configuration, eventLoop: eventLoop)
        let connection = dialer.makeConnection()
        let attempt = ConnectAttempt(loop: eventLoop, timeout: connectTime)
        connection.onReady = { attempt.succeed() }
        connection.onStreamFree = { [weak self] in self?.drainQueue() }
        connection.onGoAway = { [weak self, weak connection] in
            if let self, let connection { self.retire(connection) }
        }
        connection.onClosed = { [weak self, weak connection] in
            attempt.fail(.closed)
            if let self, let connection { self.lost(connection) }
        }
        attempt.onEnd = { [weak self] cause in
            guard let self else { return connection.close() }
            completion(self, connection, cause)
        }
        guard let identity else { return dialer.dial(connection, attempt, nil) }
        identity.latest(on: eventLoop).assumeIsolated().whenSuccess { [weak self] prepared in
            // The time may have passed, or the client been closed, while the identity was looked at.
            guard let self, attempt.isUnderWay else { return attempt.fail(.closed) }
            if case .closed = self.link { return attempt.fail(.closed) }
            connection.edition = prepared.edition
            dialer.dial(connection, attempt, prepared.context)
        }
    }

    private var noConnection: GRPCStatus {
        GRPCStatus(.unavailable, failure.map { "no connection: \($0)" } ?? "no connection", wasProcessed: false)
    }

    private func connectEnded(_ connection: ClientConnection?) {
        if case .closed = link {
            connection?.close()
            return
        }
        if let connection {
            link = .ready(connection)
            backoff.reset()
            return drainQueue()
        }
        let wait = TimeAmount(backoff.next())
        link = .failed(until: .now() + wait)
        if !configuration.waitsForReady {
            let waiting = queue
            queue = []
            for call in waiting { call.finish(.failure(noConnection)) }
        }
        if configuration.staysWarm || configuration.waitsForReady {
            eventLoop.assumeIsolated().scheduleTask(in: wait) { [weak self] in
                guard let self, self.configuration.staysWarm || !self.queue.isEmpty else { return }
                self.connectIfNeeded()
            }
        }
    }

    /// The server said GOAWAY: what runs there goes on, what comes goes to a new connection.
    private func retire(_ connection: ClientConnection) {
        guard case .ready(let current) = link, current === connection else { return }
        draining[ObjectIdentifier(connection)] = connection
        link = .idle
        if configuration.staysWarm || !queue.isEmpty { connectIfNeeded() }
    }

    private func lost(_ connection: ClientConnection) {
        draining[ObjectIdentifier(connection)] = nil
        guard case .ready(let current) = link, current === connection else { return }
        link = .idle
        if configuration.staysWarm || !queue.isEmpty { connectIfNeeded() }
    }
}
