package import NIOCore
import Synchronization
package import TraceContext

enum UnaryReply: Sendable {
    case message(ByteBuffer)
    case failure(GRPCStatus)
}

/// One call. It is answered only once; later answers, and answers to a call that was cancelled, are dropped.
// SAFETY: `message`, `deadline`, `requestID` and `methodIndex` are written on the event loop before `handle` gets the
// call and not after; `stream`, `assembler`, `expiry`, `service`, `body`, `discarded`, `isReplied` and `isLingering`
// are used by the connection on its loop, and so is `isAbandoned` until the last reference is gone; the rest is locked
// or atomic.
package final class UnaryCall: @unchecked Sendable {
    package let method: String
    package let methodIndex: Int
    package internal(set) var message = ByteBuffer()
    /// When the caller stops waiting. Nil if it named no timeout.
    package internal(set) var deadline: NIODeadline?
    /// How the caller names the call: 1 to 64 of letters, digits and `._:-`. Only good to be written down. Nil if it
    /// does not.
    package internal(set) var requestID: String?
    /// The caller's trace, if it names one. Written with `requestID`.
    package internal(set) var traceParent: TraceParent?
    /// The incarnation of this server that the caller knows, if it says so. Written with `requestID`.
    package internal(set) var knownIncarnation: ServerIncarnation?
    package var peer: UnaryPeer { connection.peer }
    package var loop: UnaryLoop { connection.loop }
    package var eventLoop: any EventLoop { connection.loop.eventLoop }

    let connection: ServerConnection
    var stream: ServerStream
    let service: (any UnaryService)?
    var assembler: MessageAssembler
    var expiry = NIODeadline.distantFuture
    /// `deferred`: the request is whole, and waits until the caller has read earlier replies.
    enum Body { case arriving, deferred, complete, unwanted }
    var body = Body.arriving
    var discarded = 0
    /// The status is on its way to the caller.
    var isReplied = false
    /// At its next expiry the stream is reset.
    var isLingering = false
    /// The caller has heard the end of it while a service still worked on it.
    var isAbandoned = false

    private let isAnswered = Atomic<Bool>(false)
    private enum Cancellation {
        case none
        case waiting(@Sendable () -> Void)
        case happened
    }
    private let cancellation = Mutex<Cancellation>(.none)

    init(
        method: String, methodIndex: Int, service: (any UnaryService)?, connection: ServerConnection,
        stream: ServerStream, limit: Int
    ) {
        self.method = method
        self.methodIndex = methodIndex
        self.service = service
        self.connection = connection
        self.stream = stream
        self.assembler = MessageAssembler(limit: limit)
    }

    // Nobody works on what nobody holds.
    deinit { if isAbandoned { connection.abandonedCalls.subtract(1, ordering: .relaxed) } }

    /// Answers with a message. From any thread; replies of one tick leave together.
    package func respond(_ message: ByteBuffer) { finish(.message(message)) }

    /// Answers with a failure. From any thread.
    package func fail(_ status: GRPCStatus) { finish(.failure(status)) }

    /// True after the caller reset the stream, its connection ended, or its deadline passed.
    package var isCancelled: Bool {
        cancellation.withLock { if case .happened = $0 { true } else { false } }
    }

    /// Runs `body` once if the call is cancelled before it is answered: at once if it already was. On the loop or on
    /// the calling thread.
    package func onCancel(_ body: @escaping @Sendable () -> Void) {
        let runNow = cancellation.withLock { state in
            if case .happened = state { return true }
            state = .waiting(body)
            return false
        }
        if runNow { body() }
    }

    private func finish(_ reply: UnaryReply) {
        guard claim() else { return }
        if connection.loop.eventLoop.inEventLoop {
            connection.write(reply, to: self)
        } else {
            connection.loop.post(self, reply)
        }
    }

    /// Stands in for an answered call while its reply waits, so that the request is not kept as well. The request
    /// cannot be cleared instead, because a service may still read it on another thread.
    func withoutRequest() -> UnaryCall {
        let call = UnaryCall(
            method: method, methodIndex: methodIndex, service: service, connection: connection, stream: stream, limit: 0
        )
        _ = call.claim()
        call.body = body
        call.expiry = expiry
        call.isReplied = isReplied
        return call
    }

    /// True for the first answer only.
    func claim() -> Bool {
        isAnswered.compareExchange(expected: false, desired: true, ordering: .acquiringAndReleasing).exchanged
    }

    func cancel() {
        let handler: (@Sendable () -> Void)? = cancellation.withLock { state in
            defer { state = .happened }
            if case .waiting(let body) = state { return body }
            return nil
        }
        handler?()
    }
}
