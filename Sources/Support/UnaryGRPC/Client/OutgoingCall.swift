import NIOCore
import NIOHTTP2
import TraceContext

/// One call of a client, from the queue to its end. Confined to the client's event loop.
final class OutgoingCall {
    let method: String
    let message: ByteBuffer
    let deadline: NIODeadline
    /// Nil, or an id that may travel.
    let requestID: String?
    let traceParent: TraceParent?
    var knownIncarnation: ServerIncarnation?
    private var completion: (@Sendable (Result<ByteBuffer, GRPCStatus>) -> Void)?
    let number: UInt64

    // What came back so far.
    var streamID: HTTP2StreamID?
    var reply: ReplyReader
    /// Told at the end, before the caller.
    var onEnd: (() -> Void)?

    init(
        number: UInt64, method: String, message: ByteBuffer, deadline: NIODeadline, requestID: String?,
        traceParent: TraceParent?, limit: Int, completion: @escaping @Sendable (Result<ByteBuffer, GRPCStatus>) -> Void
    ) {
        self.number = number
        self.method = method
        self.message = message
        self.deadline = deadline
        self.requestID = requestID
        self.traceParent = traceParent
        self.reply = ReplyReader(limit: limit)
        self.completion = completion
    }

    var isFinished: Bool { completion == nil }

    func finish(_ result: Result<ByteBuffer, GRPCStatus>) {
        let body = completion
        completion = nil
        onEnd?()
        onEnd = nil
        body?(result)
    }
}
