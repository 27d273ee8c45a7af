import Files
package import NIOCore
import NIOPosix
import SwiftProtobuf
import Synchronization
import TraceContext
import Transport
import UnaryGRPC

/// A client of a whole federation. It sends each call to a node that may hold the key, the nearest first, and goes on
/// to the next one within the caller's time when a node or a region fails. A key never travels to a node outside its
/// placement, and plaintext never to a holder that the placement's `servePlaintextAt` excludes.
package final class FailoverClient: Sendable {
    private let core: NIOLoopBound<ClientCore>
    private let eventLoop: any EventLoop
    /// Time for a call that names none.
    let defaultTimeout: TimeAmount
    /// Whether nodes are asked that the configuration does not name.
    package let asksOthers: Bool
    private let balance: Balance
    /// Until when no call is spread.
    private let suspension = Mutex<NIODeadline?>(nil)
    let statusRequest: Claviger_V1_NodeStatusRequest
    private let traceParent: TraceParent?
    private let onUnconfirmed: (@Sendable (UnconfirmedMark) -> Void)?
    private let files: FollowedFiles<TLSCredentials>?
    let writtenSecrets = WrittenTokens()

    /// Follows the calls that are made while it is set, of any client.
    @TaskLocal package static var trace: CallTrace?
    /// While it is set, it hears of each page of a list from which policies may hide entries.
    @TaskLocal package static var partialListObserver: PartialListObserver?

    package init(
        _ configuration: ClientConfiguration, defaultTimeout: TimeAmount = .seconds(10),
        eventLoop: (any EventLoop)? = nil
    ) async throws(ClientError) {
        let loop = eventLoop ?? MultiThreadedEventLoopGroup.singleton.any()
        self.eventLoop = loop
        self.defaultTimeout = defaultTimeout
        asksOthers = configuration.asksOthers
        balance = configuration.balance
        statusRequest = configuration.statusRequest
        traceParent = configuration.traceParent
        onUnconfirmed = configuration.onUnconfirmed
        files = configuration.credentials.files
        do {
            core = try await loop.submit {
                let core = ClientCore(configuration: configuration, eventLoop: loop)
                core.startRefreshing()
                return NIOLoopBound(core, eventLoop: loop)
            }.get()
        } catch {
            throw ClientError(.internalError, "the event loop is shut down")
        }
    }

    /// Ends all connections.
    package func close() async {
        let core = core
        try? await eventLoop.submit { core.value.close() }.get()
    }

    /// Looks at the identity's files now, and not only at the next interval. See `FollowedFiles.look`.
    package func lookAtFiles(isAsked: Bool) async {
        let core = core
        try? await eventLoop.flatSubmit { core.value.lookAtFiles(isAsked: isAsked) }.get()
    }

    /// Why the identity's files on disk are not the ones in force; nil if they are.
    package var fileProblem: String? { files?.problem }

    /// The URI of the identity in force, if it comes from followed files.
    package var ownName: String? { files?.value.name }

    /// How many nodes hold a placement.
    package struct HolderCount: Sendable {
        package let all: Int
        /// Those that may see plaintext, whose connection has not failed, and that the client does not avoid.
        package let reachable: Int
    }

    /// What the client knows now, without a call. Nil until the federation has described the key's placement.
    package func holderCount(ofKey name: String) async -> HolderCount? {
        guard let placement = CiphertextRoute.placement(ofKey: name) else { return nil }
        let core = core
        return try? await eventLoop.submit { core.value.holderCount(of: placement) }.get()
    }

    /// Finds nodes by this description until a node gives another one.
    func adopt(_ federation: Claviger_V1_DescribeFederationResponse) async {
        let core = core
        try? await eventLoop.submit { core.value.adopt(federation) }.get()
    }

    private var isSpreading: Bool {
        guard balance != .first else { return false }
        guard let end = suspension.withLock({ $0 }) else { return true }
        return end <= NIODeadline.now()
    }

    /// Sends all calls in the order of preference for a while, as without a `Balance`.
    package func suspendSpreading(for duration: TimeAmount) {
        let end = NIODeadline.now() + duration
        suspension.withLock { $0 = end }
    }

    /// Makes a call that changes nothing. Holders differ about rights and states while one of them is cut off, so a
    /// refusal suspends the spreading, and a call that was spread gets the answer of the first holder instead.
    package func confirmingRefusal<Answer>(
        suspendingFor duration: TimeAmount, _ call: () async throws(ClientError) -> Answer
    ) async throws(ClientError) -> Answer {
        let wasSpreading = isSpreading
        do throws(ClientError) {
            return try await call()
        } catch {
            let refusals: [ClientError.Code] = [.permissionDenied, .keyNotFound, .invalidKeyState]
            guard refusals.contains(error.code) else { throw error }
            suspendSpreading(for: duration)
            guard wasSpreading else { throw error }
        }
        return try await call()
    }

    /// One call: encodes, races, decodes.
    func send<Request: Message, Response: Message>(
        _ method: String, _ request: Request, route: CallRoute, mayHedge: Bool, timeout: TimeAmount?,
        asksOnce: Bool = false, changesNothing: Bool = false, extraTime: TimeAmount = .zero,
        extraReplyTime: TimeAmount = .zero
    ) async throws(ClientError) -> Response {
        let bytes: [UInt8]
        do {
            bytes = try request.serializedBytes()
        } catch {
            throw ClientError(.invalidRequest, "the request cannot be encoded")
        }
        let narrowed = route.narrowed(for: method, spreading: isSpreading)
        let sent = CallRace.Request(
            method: method, message: ByteBuffer(bytes: bytes), route: narrowed, mayHedge: mayHedge,
            deadline: .now() + (timeout ?? defaultTimeout), asksOnce: asksOnce, changesNothing: changesNothing,
            trace: Self.trace, traceParent: TraceParent.current ?? traceParent, extraTime: extraTime,
            extraReplyTime: extraReplyTime)
        // A call that asks once wants to know what one node has, and not what the federation has.
        let reply = try unmarked(await race(sent), telling: asksOnce ? nil : onUnconfirmed)
        guard let response = try? Response(serializedBytes: Array(reply.readableBytesView)) else {
            throw ClientError(.internalError, "the reply cannot be decoded")
        }
        if let observer = Self.partialListObserver, (response as? any FilteredList)?.partial == true {
            observer.notify()
        }
        return response
    }

    private func unmarked(
        _ answer: Result<ByteBuffer, ClientError>, telling listener: (@Sendable (UnconfirmedMark) -> Void)?
    ) throws(ClientError) -> ByteBuffer {
        switch answer {
        case .success(var reply):
            if let mark = UnconfirmedMark(removingFrom: &reply) { listener?(mark) }
            return reply
        case .failure(let error):
            if let mark = error.unconfirmed { listener?(mark) }
            throw error
        }
    }

    /// One call to the holders of a placement. Calls that change nothing may ask a second node.
    func send<Request: Message, Response: Message>(
        _ method: String, _ request: Request, toKey name: String, isWrite: Bool, timeout: TimeAmount?,
        extraTime: TimeAmount = .zero
    ) async throws(ClientError) -> Response {
        let route = try route(toKey: name, isWrite: isWrite)
        return try await send(method, request, route: route, mayHedge: !isWrite, timeout: timeout, extraTime: extraTime)
    }

    /// One call that needs a quorum even if it only reads, so it goes to the placement's leader first.
    func send<Response: Message>(
        _ method: String, _ request: some Message, toLeaderOf name: String, changesNothing: Bool,
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Response {
        try await send(
            method, request, route: try route(toKey: name, isWrite: true), mayHedge: false, timeout: timeout,
            changesNothing: changesNothing)
    }

    /// What a node needs to make or check a key: finding and testing the primes of RSA takes seconds.
    package static func extraTime(for algorithm: String) -> TimeAmount {
        algorithm.lowercased().hasPrefix("rsa") ? .seconds(6) : .zero
    }

    private func race(_ request: CallRace.Request) async -> Result<ByteBuffer, ClientError> {
        let core = core
        let eventLoop = eventLoop
        let handle = RaceHandle()
        return await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                eventLoop.execute {
                    let race = CallRace(core: core.value, request: request) { continuation.resume(returning: $0) }
                    handle.race = race
                    race.start()
                    if handle.isCancelled { race.cancel() }
                }
            }
        } onCancel: {
            eventLoop.execute {
                handle.isCancelled = true
                handle.race?.cancel()
            }
        }
    }

    // SAFETY: both properties are touched on the client's loop only.
    private final class RaceHandle: @unchecked Sendable {
        weak var race: CallRace?
        var isCancelled = false
    }

    // MARK: - Routes and idempotency keys

    func route(toKey name: String, isWrite: Bool) throws(ClientError) -> CallRoute {
        guard let placement = CiphertextRoute.placement(ofKey: name) else {
            throw ClientError(.invalidRequest, "a key's name must have the form placement/tenant/key")
        }
        return .holders(placement: placement, isWrite: isWrite)
    }

    /// 16 random bytes: all attempts of one write carry the same, so that they have one outcome.
    static func newIdempotencyKey() -> [UInt8] {
        // Each draw is a system call.
        withUnsafeBytes(of: (UInt64.random(in: .min ... .max), UInt64.random(in: .min ... .max))) { Array($0) }
    }
}
