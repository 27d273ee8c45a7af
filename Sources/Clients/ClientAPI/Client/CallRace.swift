import NIOCore
import Retrying
import TraceContext
import Transport
import UnaryGRPC

/// One call over several nodes: an attempt, the next one at once when it fails, a second one beside it when it is slow;
/// the first good answer wins and the others are cancelled. Confined to the client's loop.
final class CallRace {
    struct Request {
        var method: String
        var message: ByteBuffer
        var route: CallRoute
        /// Changes nothing, so two nodes may be asked at a time.
        var mayHedge: Bool
        var deadline: NIODeadline
        /// Each node of the route is asked once at most: the answer says how they are, not what the federation serves.
        var asksOnce = false
        /// For a read that goes to one node at a time, as a write does. Its failure leaves no outcome in doubt.
        var changesNothing = false
        var trace: CallTrace?
        var traceParent: TraceParent?
        /// How much longer than usual a sound node may work on it.
        var extraTime = TimeAmount.zero
        /// How much longer than usual the reply may take if it is large. A second node is asked as early as ever.
        var extraReplyTime = TimeAmount.zero

        var isWrite: Bool { !mayHedge && !asksOnce && !changesNothing }
    }

    private let core: ClientCore
    private let request: Request
    private let began = NIODeadline.now()
    private var completion: ((Result<ByteBuffer, ClientError>) -> Void)?
    private var candidates: [NodeLink] = []
    private var next = 0
    private var backoff = Backoff(first: .milliseconds(40), longest: .milliseconds(640), jitter: .half)
    private var running: [(number: UInt64, link: NodeLink)] = []
    private var attempts: UInt64 = 0
    /// The nodes at which an attempt has failed, and how many probes each had answered at its first failure.
    private var tried: [ClientEndpoint: Int] = [:]
    private var timers: [Scheduled<Void>] = []
    private var lastStatus: GRPCStatus?
    /// The latest refusal of each node that has not failed otherwise since, the most recent last.
    private var refusals: [(link: NodeLink, status: GRPCStatus)] = []
    /// The holders that have refused because their regions may not see the plaintext, the most recent last.
    private var excluded: [(endpoint: ClientEndpoint, status: GRPCStatus)] = []
    /// A denial by a holder that may not have heard of the right. It stands if no other holder knows better.
    private var outdatedDenial: (node: String, status: GRPCStatus)?
    /// Why there was no node to ask.
    private var lastError: ClientError?
    private var mayHaveHappened = false
    /// The node whose answer became the call's.
    private var answeredBy: String?

    init(core: ClientCore, request: Request, completion: @escaping (Result<ByteBuffer, ClientError>) -> Void) {
        self.core = core
        self.request = request
        self.completion = completion
    }

    func start() {
        core.hedges.earn()
        after(request.deadline - .now()) { $0.expire() }
        beginRound()
    }

    func cancel() { finish(.failure(ClientError(.cancelled, "the call was cancelled"))) }

    private func after(_ wait: TimeAmount, _ body: @escaping (CallRace) -> Void) {
        timers.append(
            // The timer keeps the race alive, which nothing else does between two rounds. `finish` cancels it.
            core.eventLoop.assumeIsolated().scheduleTask(in: wait) { body(self) })
    }

    private func beginRound() {
        guard completion != nil else { return }
        core.withCandidates(request.route) { [self] result in
            guard completion != nil else { return }
            switch result {
            case .success(let links):
                candidates = links.filter { link in !excluded.contains { $0.endpoint == link.endpoint } }
                if candidates.isEmpty, let last = excluded.last {
                    answeredBy = last.endpoint.node
                    return finish(.failure(ClientError(last.status)))
                }
                next = 0
                attemptNext()
            case .failure(let error) where error.code == .unreachable && !request.asksOnce:
                lastError = error
                pauseBeforeNextRound()
            case .failure(let error):
                finish(.failure(error))
            }
        }
    }

    private func attemptNext() {
        guard completion != nil else { return }
        guard next < candidates.count else {
            guard running.isEmpty else { return }
            if let outdatedDenial, !(request.isWrite && mayHaveHappened) {
                answeredBy = outdatedDenial.node
                return finish(.failure(ClientError(outdatedDenial.status)))
            }
            if request.asksOnce { finish(.failure(leftOver)) } else { pauseBeforeNextRound() }
            return
        }
        let link = candidates[next]
        next += 1
        attempts += 1
        let attempt = attempts
        if request.mayHedge { hedgeIfSlow(attempt) }
        let bound = NIOLoopBound(self, eventLoop: core.eventLoop)
        running.append((attempt, link))
        let now = NIODeadline.now()
        let usual = core.configuration.attemptTimeout + request.extraTime + request.extraReplyTime
        let allowed = AttemptTime.limit(usual: usual, elapsed: now - began, for: standing(of: link))
        let deadline = min(request.deadline, now + allowed)
        let id = request.trace?.begin(node: link.endpoint.node)
        let number = link.client.call(
            request.method, request.message, deadline: deadline, requestID: id, traceParent: request.traceParent
        ) { result in
            bound.value.ended(attempt, link: bound.value.link(of: attempt), result)
        }
        numbers[attempt] = number
    }

    private func standing(of link: NodeLink) -> AttemptTime.Standing {
        guard let probes = tried[link.endpoint] else { return .untried }
        // A slow node is avoided again after each of its attempts, so only the probes tell it from a lost one.
        let isSilent = link.isAvoided && link.answeredProbes == probes
        return isSilent && candidates.contains { !$0.isAvoided } ? .lost : .slow
    }

    /// Asks one more node beside each slow one, never more than two at a time, as soon as the budget allows it.
    private func hedgeIfSlow(_ attempt: UInt64) {
        guard next < candidates.count else { return }
        after(core.configuration.hedgeDelay + request.extraTime) { race in
            guard race.running.map(\.number) == [attempt] else { return }
            if race.core.hedges.spend() { race.attemptNext() } else { race.hedgeIfSlow(attempt) }
        }
    }

    private var numbers: [UInt64: UInt64] = [:]

    private func link(of attempt: UInt64) -> NodeLink? { running.first { $0.number == attempt }?.link }

    private func ended(_ attempt: UInt64, link: NodeLink?, _ result: Result<ByteBuffer, GRPCStatus>) {
        running.removeAll { $0.number == attempt }
        guard completion != nil, let link else { return }
        if let status = plaintextRefusal(in: result) { return exclude(link, for: status) }
        switch result {
        case .success(let message):
            link.succeeded()
            // Nodes that were asked earlier and are still silent are avoided until a probe is answered.
            for slower in running where slower.number < attempt {
                slower.link.failed()
                core.hedges.refund()
            }
            answeredBy = link.endpoint.node
            core.noteAnswer(from: link, on: request.route)
            finish(.success(message))
        case .failure(let status):
            if tried[link.endpoint] == nil { tried[link.endpoint] = link.answeredProbes }
            let verdict = AttemptVerdict(status, to: request)
            if let trace = request.trace, let name = status.metadata[ErrorMetadata.code],
                let code = ClientError.Code(rawValue: name)
            {
                trace.refused(code)
            }
            if verdict == .finalUnlessAnotherAnswers {
                outdatedDenial = (link.endpoint.node, status)
            } else if status.wasProcessed, verdict != .final {
                mayHaveHappened = true
            }
            if verdict == .elsewhereAndAvoid { link.failed() } else { link.succeeded() }
            if status.metadata[ErrorMetadata.code] != nil, verdict != .final || status.code == .permissionDenied {
                core.refreshSoon()
            }
            note(status, of: link)
            if waitsForLimit(status) { return }
            if verdict == .final {
                answeredBy = link.endpoint.node
                // A status without our code comes from something between client and node, not from the node.
                if status.wasProcessed, status.metadata[ErrorMetadata.code] == nil { mayHaveHappened = true }
                return finish(.failure(ClientError(status)))
            }
            // An earlier refusal tells more than that the next node had too little time.
            if lastStatus == nil || status.code != .deadlineExceeded { lastStatus = status }
            // The call's own timer may fire a moment after its last attempt has ended.
            if request.deadline <= .now() { expire() } else { attemptNext() }
        }
    }

    private func plaintextRefusal(in result: Result<ByteBuffer, GRPCStatus>) -> GRPCStatus? {
        guard request.route.carriesPlaintext else { return nil }
        switch result {
        case .failure(let status):
            return PlaintextCalls.isRefusal(status) ? status : nil
        case .success(let reply):
            // The reply of a batch is decoded twice, so only where a holder can be excluded.
            guard core.mayExcludeHolders(on: request.route) else { return nil }
            return PlaintextCalls.refusal(inReply: reply, to: request.method)
        }
    }

    /// Begins anew without this holder. The rule may have changed, so the other candidates are chosen again too.
    private func exclude(_ link: NodeLink, for status: GRPCStatus) {
        link.succeeded()
        request.trace?.refused(.sovereigntyViolation)
        excluded.append((link.endpoint, status))
        core.notePlaintextRefusal(by: link, on: request.route)
        next = candidates.count
        if running.isEmpty { beginRound() }
    }

    private func note(_ status: GRPCStatus, of link: NodeLink) {
        // A refusal still stands when the next attempt there has too little time.
        guard status.code != .deadlineExceeded else { return }
        refusals.removeAll { $0.link === link }
        let isRefusal =
            status.metadata[ErrorMetadata.code] != nil || status.code == .unavailable && !status.wasProcessed
        if isRefusal { refusals.append((link, status)) }
    }

    /// Begins anew when a rate limit has room again, if the deadline allows. The next holder is not asked: limits count
    /// at each node, so that would multiply them.
    private func waitsForLimit(_ status: GRPCStatus) -> Bool {
        guard !request.asksOnce, let hint = status.metadata[ErrorMetadata.retryAfter].flatMap({ UInt32($0) }) else {
            return false
        }
        lastStatus = status
        next = candidates.count
        guard running.isEmpty else { return true }
        let pause = .milliseconds(Int64(hint)) + TimeAmount(backoff.next())
        // A write that an earlier attempt may have made must end as unknown, not as refused.
        guard .now() + pause < request.deadline || request.isWrite && mayHaveHappened else { return false }
        after(pause) { $0.beginRound() }
        return true
    }

    private func pauseBeforeNextRound() {
        core.refreshSoon()
        after(TimeAmount(backoff.next())) { $0.beginRound() }
    }

    private func expire() { finish(.failure(leftOver)) }

    /// The error of a call that nobody answered: what a node said, or else why nodes were not reached.
    private var leftOver: ClientError {
        let asked = candidates.isEmpty ? core.knownLinks : candidates
        let unreached = asked.compactMap(\.failure)
        var error = outcome(asked: asked, unreached: unreached)
        if error.unreached.isEmpty { error.unreached = unreached }
        return error
    }

    private func outcome(asked: [NodeLink], unreached: [ConnectionFailure]) -> ClientError {
        let refusal = refusal(beside: unreached)
        if request.isWrite, mayHaveHappened || running.contains(where: wasSent) {
            let cause = refusal.map { $0.code == .outcomeUnknown ? "" : "; the last answer was \($0)" } ?? ""
            return ClientError(.outcomeUnknown, "no node confirmed in time whether the change was made\(cause)")
        }
        if let refusal { return refusal }
        if let lastStatus, lastStatus.metadata[ErrorMetadata.code] != nil { return ClientError(lastStatus) }
        // If one node was reached and kept silent, the others are not the reason.
        if !unreached.isEmpty, unreached.count == asked.count { return ClientError(unreached: unreached) }
        if let lastStatus, lastStatus.code != .deadlineExceeded {
            var error = ClientError(lastStatus)
            guard error.code == .unreachable, unreached.count * 2 > asked.count else { return error }
            error.message +=
                "; \(unreached.count) of \(asked.count) nodes are unreachable, so the others may lack a quorum: "
                + "see `claviger doctor`"
            return error
        }
        if let lastError { return lastError }
        let tried = candidates.map { ConnectionFailure.address($0.endpoint.host, $0.endpoint.port) }
        return ClientError(
            .deadlineExceeded,
            "no node answered in time" + (tried.isEmpty ? "" : ": tried \(tried.joined(separator: ", "))"))
    }

    /// What a node that runs has said comes first, and then the nodes that were not reached, which are often its cause.
    private func refusal(beside unreached: [ConnectionFailure]) -> ClientError? {
        let named = refusals.last { $0.status.metadata[ErrorMetadata.code] != nil }
        guard let status = (named ?? refusals.last { $0.link.failure == nil })?.status else { return nil }
        var error = ClientError(status)
        if !unreached.isEmpty { error.message += "; other nodes: \(ConnectionFailure.summary(of: unreached))" }
        return error
    }

    /// Whether a node may have seen the attempt: it does not wait for a connection any more.
    private func wasSent(_ attempt: (number: UInt64, link: NodeLink)) -> Bool {
        numbers[attempt.number].map { !attempt.link.client.isWaiting($0) } ?? true
    }

    private func finish(_ result: Result<ByteBuffer, ClientError>) {
        guard let body = completion else { return }
        completion = nil
        request.trace?.end(answeredBy: answeredBy, mayHaveHappened: mayHaveHappened || running.contains(where: wasSent))
        for timer in timers { timer.cancel() }
        timers = []
        for attempt in running { if let number = numbers[attempt.number] { attempt.link.client.cancel(number) } }
        running = []
        body(result)
    }
}
