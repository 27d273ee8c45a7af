package import KeyModel
import NIOCore
package import ServiceCore
package import Serving
import Synchronization
package import TraceContext

/// One request message of a known caller. Each of its batch items is a call of its own.
package final class KMIPExchange: Sendable {
    /// What the messages of one connection share.
    final class Session: Sendable {
        let number: UInt64
        let source: String
        let channel: any Channel
        let runner: CallRunner
        let limit: ConcurrencyLimit
        private let lastCall = Atomic<UInt64>(0)

        init(number: UInt64, channel: any Channel, source: String, runner: CallRunner, limit: ConcurrencyLimit) {
            self.number = number
            self.channel = channel
            self.source = source
            self.runner = runner
            self.limit = limit
        }

        func nextRequestID() -> String {
            let call = lastCall.wrappingAdd(1, ordering: .relaxed).newValue
            return RequestContext.ownID("kmip-\(number)-\(String(call, radix: 36))")
        }
    }

    /// The name of the protocol in audit records.
    static let door = "kmip"
    private static let timeout = Duration.seconds(10)

    package let caller: KMIPCaller
    /// The whole message, with its tag, type and length.
    package let message: [UInt8]
    private let session: Session

    init(_ message: [UInt8], from caller: KMIPCaller, in session: Session) {
        self.message = message
        self.caller = caller
        self.session = session
    }

    /// A context for one batch item, with a request id and a deadline of its own.
    package func context(traceParent: TraceParent? = nil) -> RequestContext {
        RequestContext(
            requestID: session.nextRequestID(), principal: caller.principal,
            authentication: .binding(name: caller.binding, placement: caller.placement), source: session.source,
            door: Self.door, receivedAt: monotonicNow(), deadline: .now + Self.timeout,
            jurisdiction: caller.authorityJurisdiction, traceParent: traceParent)
    }

    /// Runs one batch item in its tenant's turn, and counts it.
    ///
    /// - Parameters:
    ///   - action: records an error that no service has recorded; nil for an operation that leaves no records.
    ///   - isSlow: whether the item may take seconds, and so must not keep its tenant's other calls out.
    ///   - traceParent: the trace that the message names.
    package func run<Reply: Sendable>(
        _ operation: ServedOperation, recordedAs action: Action?, isSlow: Bool = false,
        traceParent: TraceParent? = nil,
        _ body: @escaping @Sendable (RequestContext) async throws(KMSError) -> Reply
    ) async throws(KMSError) -> Reply {
        // The rest of a batch does not run for a caller that has left, or whose binding has gone.
        guard session.channel.isActive else { throw KMSError(.deadlineExceeded, "the connection has ended") }
        let call = Item(
            in: session, context: context(traceParent: traceParent), placement: caller.placement, action: action,
            of: message.count)
        let flow = Flow(ofKey: "\(caller.placement)/\(caller.tenant)")
        let result: Result<Reply, CallFailure> = await withCheckedContinuation { continuation in
            session.channel.eventLoop.execute { [session] in
                session.runner.run(
                    call, as: operation, limit: session.limit,
                    scheduling: isSlow ? .fairStart(tenant: flow) : .fair(tenant: flow),
                    body: { () throws(KMSError) in try await body(call.context) },
                    completion: { continuation.resume(returning: $0) })
            }
        }
        switch result {
        case .success(let reply): return reply
        case .failure(.error(let error)), .failure(.fenced(let error)): throw error
        case .failure(.drill): throw CallRunner.drillRefusal
        case .failure(.tooManyCalls): throw KMSError(.overloaded, "too many calls are running at this node")
        }
    }
}

/// A batch item on its way through the `CallRunner`. It is never cancelled: the runner drops a cancelled call that
/// waits for its turn, and the task of its message would wait for ever. Its deadline ends it instead.
private final class Item: IncomingCall {
    let context: RequestContext
    let requestBytes: Int
    private let session: KMIPExchange.Session
    private let placement: PlacementName
    private let action: Action?

    init(
        in session: KMIPExchange.Session, context: RequestContext, placement: PlacementName, action: Action?,
        of requestBytes: Int
    ) {
        self.session = session
        self.context = context
        self.placement = placement
        self.action = action
        self.requestBytes = requestBytes
    }

    var principal: String? { context.principal }
    var connectionNumber: UInt64 { session.number }
    var knownHistory: (lineage: UInt64, incarnation: UInt32)? { nil }
    var eventLoop: any EventLoop { session.channel.eventLoop }
    var isCancelled: Bool { false }

    func onCancel(_ body: @escaping @Sendable () -> Void) {}

    func callerContext() -> RequestContext { context }

    func refusedCall() -> RefusedCall? {
        action.map { RefusedCall($0, subject: placement.rawValue) }
    }
}
