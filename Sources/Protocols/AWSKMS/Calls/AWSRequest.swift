import HTTPFormats
import HTTPServer
import KeyModel
import NIOCore
import NIOHTTP1
import ServiceCore
import Serving
import StrictJSON
import Synchronization

/// An authenticated request on its way through the `CallRunner`.
final class AWSRequest: IncomingCall {
    private static let timeout = Duration.seconds(10)
    /// Longer requests would hold up the loop's other calls while they are decoded.
    private static let maximumBytesOnLoop = 16 << 10

    let operation: AWSOperation
    let user: AWSUser
    let runtime: PlacementRuntime
    let context: RequestContext
    private let exchange: HTTPExchange
    private let body: [UInt8]
    private let bodyHash: String
    /// The runner knows only the services' errors, so the answer to a failed call waits here.
    private let failure = Mutex<AWSError?>(nil)

    init(
        _ exchange: HTTPExchange, operation: AWSOperation, user: AWSUser, runtime: PlacementRuntime, body: [UInt8],
        bodyHash: String
    ) {
        self.exchange = exchange
        self.operation = operation
        self.user = user
        self.runtime = runtime
        self.body = body
        self.bodyHash = bodyHash
        context = RequestContext(
            requestID: HTTPRequestID.random(), principal: user.principal, authentication: user.authentication,
            source: exchange.request.caller.source, door: AWSEndpoint.apiName, receivedAt: monotonicNow(),
            deadline: .now + Self.timeout, traceParent: exchange.request.traceParent)
    }

    var scheduling: CallScheduling {
        guard operation.kind == .use else { return .fairStart(tenant: user.flow) }
        return .fair(tenant: user.flow, executor: body.count <= Self.maximumBytesOnLoop ? LoopExecutor(eventLoop) : nil)
    }

    /// Equal for all attempts of one call, at every node. A client that gives its calls no id gets a new one each time.
    func idempotencyKey() throws(KMSError) -> [UInt8] {
        let headers = exchange.request.headers
        let given = (headers["amz-sdk-invocation-id"] + headers["idempotency-key"]).first { !$0.isEmpty }
        return try sha256(of: Array("\(operation.name) \(bodyHash) \(given ?? context.requestID)".utf8))
    }

    func answer(with services: AWSServices) async throws(KMSError) -> JSON {
        let call = AWSCall(self, services: services)
        do {
            return try await call.run(with: Parameters(parsing: body))
        } catch let error as AWSError {
            let answer = call.concealing(error)
            failure.withLock { $0 = answer }
            throw KMSError(error)
        } catch {
            let cause = error as? KMSError ?? KMSError(.internalError, "the call failed inside the node", cause: error)
            let answer = call.concealing(call.translate(cause))
            failure.withLock { $0 = answer }
            throw cause
        }
    }

    /// Makes a call that the audit log has as served end with an error, as a dry run does. The first error stays.
    func replaceAnswer(with error: AWSError) { failure.withLock { $0 = $0 ?? error } }

    func respond(_ result: Result<JSON, CallFailure>) {
        let prepared = failure.withLock { $0 }
        let error: AWSError
        switch result {
        case .success(let reply):
            guard let prepared else { return exchange.respond(AWSResponse.make(reply, requestID: context.requestID)) }
            error = prepared
        case .failure(.drill):
            error = AWSError(.kmsInternal, "This node is out of service for a drill. Try another holder.")
        case .failure(.fenced): error = AWSError(.kmsInternal, "This node is fenced. Try another holder.")
        case .failure(.tooManyCalls): error = AWSError(.throttling, "Too many calls are running at this node.")
        case .failure(.error(let cause)) where isForNextHolder(cause):
            error = AWSError(.kmsInternal, "This node no longer serves the placement. Try another holder.")
        case .failure(.error(let cause)):
            error = cause.code == .auditUnavailable ? AWSError(cause) : prepared ?? AWSError(cause)
        }
        exchange.respond(error.response(requestID: context.requestID))
    }

    /// The placement's rule can exclude this node while a call runs. A proxy must then go on to the next holder.
    private func isForNextHolder(_ cause: KMSError) -> Bool {
        switch cause.reason {
        case .servedAt, .plaintextServedAt: (exchange.request.findings as? SignedHead)?.isProxied == true
        default: false
        }
    }

    // MARK: IncomingCall

    var principal: String? { user.principal }
    var connectionNumber: UInt64 { exchange.request.caller.connectionNumber }
    var requestBytes: Int { body.count }
    var knownHistory: (lineage: UInt64, incarnation: UInt32)? { nil }
    var eventLoop: any EventLoop { exchange.eventLoop }
    var isCancelled: Bool { exchange.isCancelled }

    func onCancel(_ body: @escaping @Sendable () -> Void) { exchange.onCancel(body) }

    func callerContext() -> RequestContext { context }

    func refusedCall() -> RefusedCall? {
        RefusedCall(operation.action, subject: runtime.name.rawValue)
    }
}
