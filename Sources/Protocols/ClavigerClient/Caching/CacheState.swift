import ClientAPI
import DataKeyCaching
import StreamEncryption

/// The entries of a `DataKeyCache`, and its calls that are under way. One call serves all who need the same entry.
struct CacheState: Sendable {
    /// What a caller who has waited for a call learns.
    enum Outcome: Sendable {
        /// For the caller who began the call. It may use the answer once, as without a cache.
        case own(MessageKey)
        case cached
        /// The data key must not be shared, so each caller needs a call of its own.
        case uncached
        case failed(ClientError)
    }

    /// What a caller does next. With `startsCall`, it also has to make the call for the entry.
    enum Step: Sendable {
        case use(MessageKey, startsCall: Bool)
        /// A stream, because waiting for one ends when the task is cancelled.
        case wait(AsyncStream<Outcome>, startsCall: Bool)
    }

    private struct Call: Sendable {
        /// Nil for a renewal.
        var initiator: AsyncStream<Outcome>.Continuation?
        var others: [AsyncStream<Outcome>.Continuation] = []
        /// Set when the cache was emptied since the call began.
        var isOutdated = false
    }

    private var entries: CacheEntries<[UInt8], MessageKey>
    private var calls: [[UInt8]: Call] = [:]
    private var counts = DataKeyCache.Statistics()
    /// Whether a task removes expired entries.
    private var isSwept = false

    init(capacity: Int) { entries = CacheEntries(capacity: capacity) }

    var statistics: DataKeyCache.Statistics {
        var present = counts
        present.entries = entries.count
        return present
    }

    mutating func step(for id: [UInt8], at now: UInt64) -> Step {
        if let use = entries.use(id, at: now) {
            counts.hits += 1
            let startsCall = use.isDue && calls[id] == nil
            if startsCall { calls[id] = Call() }
            return .use(use.secret, startsCall: startsCall)
        }
        let (stream, waiter) = AsyncStream.makeStream(of: Outcome.self)
        guard calls[id] != nil else {
            calls[id] = Call(initiator: waiter)
            return .wait(stream, startsCall: true)
        }
        calls[id]?.others.append(waiter)
        return .wait(stream, startsCall: false)
    }

    /// Takes in the end of a shared call. Returns what each waiter is to be told, which happens outside of the lock.
    mutating func finishCall(
        for id: [UInt8], with result: Result<MessageKey, ClientError>, under grant: CacheGrant?, at now: UInt64
    ) -> [(AsyncStream<Outcome>.Continuation, Outcome)] {
        guard let call = calls.removeValue(forKey: id) else { return [] }
        let own: Outcome
        let shared: Outcome
        switch result {
        case .success(let key):
            let used: UInt64 = call.initiator == nil ? 0 : 1
            let isStored = store(key, for: id, under: call.isOutdated ? nil : grant, used: used, at: now)
            countCall(hasSucceeded: true, isCacheable: grant != nil)
            own = .own(key)
            shared = isStored ? .cached : .uncached
        case .failure(let error):
            noteFailure(error, for: id, at: now)
            own = .failed(error)
            shared = own
        }
        var news = call.others.map { ($0, shared) }
        if let initiator = call.initiator { news.append((initiator, own)) }
        return news
    }

    /// A refusal ends the entry. An outage does not, because serving through one is what the age allows.
    mutating func noteFailure(_ error: ClientError, for id: [UInt8], at now: UInt64) {
        countCall(hasSucceeded: false, isCacheable: false)
        if error.isTemporary {
            entries.postponeRenewal(of: id, at: now)
        } else {
            entries.remove(id)
        }
    }

    mutating func countCall(hasSucceeded: Bool, isCacheable: Bool) {
        counts.calls += 1
        if !hasSucceeded { counts.failedCalls += 1 }
        if hasSucceeded, !isCacheable { counts.uncachedCalls += 1 }
    }

    mutating func removeAll() {
        entries.removeAll()
        for id in Array(calls.keys) { calls[id]?.isOutdated = true }
    }

    /// Whether the caller has to start the task that calls `sweep`.
    mutating func beginSweeping() -> Bool {
        guard !isSwept, entries.count > 0 else { return false }
        isSwept = true
        return true
    }

    /// Removes expired entries. Returns false when none is left, and the task then ends.
    mutating func sweep(at now: UInt64) -> Bool {
        entries.removeExpired(at: now)
        isSwept = entries.count > 0
        return isSwept
    }

    /// An answer without bounds also ends the former entry, because the policy has been turned off.
    private mutating func store(
        _ key: MessageKey, for id: [UInt8], under grant: CacheGrant?, used: UInt64, at now: UInt64
    ) -> Bool {
        guard let grant else {
            entries.remove(id)
            return false
        }
        let share = UInt64.random(in: CacheEntries<[UInt8], MessageKey>.renewalShares)
        return entries.store(key, for: id, under: grant, used: used, renewalShare: share, at: now)
    }
}

extension ClientError {
    /// Whether no node has judged the request.
    fileprivate var isTemporary: Bool {
        switch code {
        case .overloaded, .noLeader, .sealed, .auditUnavailable, .stale, .outcomeUnknown, .deadlineExceeded,
            .unreachable, .cancelled, .quotaExceeded, .internalError, .corruption:
            true
        case .invalidRequest, .ciphertextRejected, .unauthenticated, .permissionDenied, .sovereigntyViolation,
            .keyNotFound, .alreadyExists, .invalidKeyState, .generationConflict, .approvalRequired, .unsupported:
            false
        }
    }
}
