import HTTPFormats
import HTTPServer
import KeyModel
import LoginOperations
import MountOperations
import NIOCore
import NIOHTTP1
import ServiceCore
import Serving
import StrictJSON
import Synchronization

/// A routed request on its way through the `CallRunner`.
final class VaultRequest: IncomingCall {
    private static let timeout = Duration.seconds(10)
    /// Longer requests would hold up the loop's other calls while they are decoded.
    private static let maximumBytesOnLoop = 16 << 10

    private struct Outcome {
        /// The runner knows only the services' errors, so the answer to a failed call waits here.
        var error: VaultError?
        var runtime: PlacementRuntime?
    }

    let exchange: HTTPExchange
    let head: VaultHead
    let match: RouteTable.Match
    /// Nil in an anonymous route.
    let caller: VaultCaller?
    let mount: Mount?
    let context: RequestContext
    private let outcome: Mutex<Outcome>

    init(_ exchange: HTTPExchange, head: VaultHead, match: RouteTable.Match, caller: VaultCaller?, mount: Mount?) {
        self.exchange = exchange
        self.head = head
        self.match = match
        self.caller = caller
        self.mount = mount
        outcome = Mutex(Outcome(runtime: caller?.runtime))
        var context = RequestContext(
            requestID: HTTPRequestID.random(), principal: caller?.token.principal ?? "",
            authentication: caller.map { .token(accessor: $0.token.accessor, placement: $0.placement) } ?? .ownStep,
            source: exchange.request.caller.source, door: VaultEndpoint.apiName, receivedAt: monotonicNow(),
            deadline: .now + Self.timeout, traceParent: exchange.request.traceParent)
        context.narrowing = caller?.token.narrowing
        self.context = context
    }

    var body: [UInt8] { [UInt8](buffer: exchange.request.body) }

    var scheduling: CallScheduling {
        let executor = requestBytes <= Self.maximumBytesOnLoop ? LoopExecutor(eventLoop) : nil
        let flow = caller.map { Flow(ofKey: $0.namespace) }
        return switch match.route.kind {
        case .use: .fair(tenant: flow, executor: executor)
        case .shortWrite: .immediate(executor: executor)
        case .other, .awaitsDatabase: .fairStart(tenant: flow)
        case .anonymous: .immediate()
        }
    }

    /// Whether the caller has seen more of the placement than this replica has.
    func lags(at runtime: PlacementRuntime) -> Bool {
        let applied = runtime.appliedToken
        return head.index.map { $0.group == applied.group && $0.index > applied.index } ?? false
    }

    /// Names the placement whose position the answer reports.
    func answerFrom(_ runtime: PlacementRuntime) { outcome.withLock { $0.runtime = runtime } }

    func answer(with services: VaultServices) async throws(KMSError) -> HTTPResponse {
        do {
            let reply = try await run(with: services)
            return VaultWire.response(reply.body(requestID: context.requestID), status: reply.status)
        } catch let failure as VaultFailure {
            outcome.withLock { $0.error = failure.answer }
            throw failure.cause
        } catch let error as VaultError {
            outcome.withLock { $0.error = error }
            throw KMSError(error)
        } catch {
            throw error as? KMSError ?? KMSError(.internalError, "the call failed inside the node", cause: error)
        }
    }

    private func run(with services: VaultServices) async throws -> VaultReply {
        if let caller { try await admit(caller, with: services) }
        let hasBody = head.target.method == .write || head.target.method == .patch
        let parameters = hasBody ? try VaultParameters(parsing: body) : VaultParameters(query: head.target.query)
        if hasBody { try head.target.refuseFolder() }
        guard head.target.query.allSatisfy({ $0.name != "help" || $0.value.isEmpty }) else {
            throw VaultError.invalid("help on paths is not supported: see docs/reference/vault-api.md")
        }
        try match.route.fields.check(parameters)
        let call = VaultCall(request: self, services: services, parameters: parameters)
        let reply = try await match.route.run(call)
        guard let seconds = head.wrapSeconds, reply.isWrappable else { return reply }
        return try await call.wrap(reply, forSeconds: seconds)
    }

    /// An index may be of a history that a restore has abandoned, so it is not waited for. A quorum read brings all
    /// that was acknowledged.
    private func admit(_ caller: VaultCaller, with services: VaultServices) async throws {
        if lags(at: caller.runtime) {
            let isConfirmed = await services.core.tryQuorumRead(of: caller.runtime.group, in: context)
            guard isConfirmed || !lags(at: caller.runtime) else { throw KMSError.behindIndex }
            guard try services.tokens.token(caller.secret, at: caller.runtime) != nil else {
                throw VaultError.invalidToken
            }
        }
        if caller.token.countsUses || caller.token.isWrapping {
            try await services.tokens.spendUse(of: caller.token, in: context)
        }
        guard !caller.token.isWrapping else {
            throw VaultError.denied("a wrapping token only unwraps, and this use has spent it")
        }
    }

    func respond(_ result: Result<HTTPResponse, CallFailure>) {
        let outcome = outcome.withLock { $0 }
        var response: HTTPResponse
        switch result {
        case .success(let answer): response = answer
        case .failure(let failure): response = error(for: failure, prepared: outcome.error).response()
        }
        if let index = outcome.runtime?.appliedToken {
            response.headers.add(name: VaultWire.indexHeader, value: index.encoded.base64)
        }
        exchange.respond(response)
    }

    private func error(for failure: CallFailure, prepared: VaultError?) -> VaultError {
        switch failure {
        case .drill: return .unavailable("this node is out of service for a drill; try another holder")
        case .fenced: return .unavailable("this node is fenced; try another holder")
        case .tooManyCalls: return VaultError(.tooManyRequests, "too many calls are running at this node")
        case .error(let cause):
            guard let prepared, cause.code != .auditUnavailable else {
                return VaultError(cause, answering: head.target.method)
            }
            return prepared
        }
    }

    // MARK: IncomingCall

    var principal: String? { caller?.token.principal }
    var connectionNumber: UInt64 { exchange.request.caller.connectionNumber }
    var requestBytes: Int { exchange.request.body.readableBytes }
    var knownHistory: (lineage: UInt64, incarnation: UInt32)? { nil }
    var eventLoop: any EventLoop { exchange.eventLoop }
    var isCancelled: Bool { exchange.isCancelled }

    func onCancel(_ body: @escaping @Sendable () -> Void) { exchange.onCancel(body) }

    func callerContext() -> RequestContext { context }

    /// Anybody can send anonymous requests, so their refusals leave no record each.
    func refusedCall() -> RefusedCall? {
        guard let caller, let action = match.route.action else { return nil }
        return RefusedCall(action, subject: caller.namespace)
    }
}

extension VaultReply {
    /// Only a successful answer with content is kept back, and a failed batch, whose other items may have plaintexts.
    fileprivate var isWrappable: Bool {
        switch content {
        case .none, .wrapInfo, .bare: false
        case .data(let data): status == .ok || data["batch_results"] != nil
        case .repeatedData, .auth, .lease: status == .ok
        }
    }
}
