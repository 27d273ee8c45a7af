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

    /// The data key of an entry. With `startsRenewal`, the caller also has to make the call for its successor.
    struct Hit: Sendable {
        let key: MessageKey
        let startsRenewal: Bool
    }

    /// What a caller does next. With `startsCall`, it also has to make the call for the entry.
    enum Step: Sendable {
        case use(Hit)
        /// A stream, because waiting for one ends when the task is cancelled. The ticket is for `stopWaiting`.
        case wait(AsyncStream<Outcome>, ticket: UInt64, startsCall: Bool)
        case overloaded
    }

    private struct Call: Sendable {
        /// Nil for a renewal.
        var initiator: AsyncStream<Outcome>.Continuation?
        /// By their tickets.
        var others: [UInt64: AsyncStream<Outcome>.Continuation] = [:]
        /// Set when the cache was emptied since the call began.
        var isOutdated = false
    }

    private let capacity: Int
    /// A call outlives the callers who give up on it, so their number does not bound the calls.
    private let maximumCalls: Int
    private var entries: CacheEntries<[UInt8], MessageKey>
    /// The key names under which entries seal, by the prefix of their key version. It spares most refusals a search of
    /// all entries, and may list versions whose entries are gone.
    private var sealingNames: [[UInt8]: Set<String>] = [:]
    private var lastTicket: UInt64 = 0
    private var calls: [[UInt8]: Call] = [:]
    private var counts = DataKeyCache.Statistics()
    /// Whether a task removes expired entries.
    private var isSwept = false

    init(capacity: Int, maximumCalls: Int) {
        self.capacity = max(1, capacity)
        self.maximumCalls = maximumCalls
        entries = CacheEntries(capacity: capacity)
    }

    var statistics: DataKeyCache.Statistics {
        var present = counts
        present.entries = entries.count
        return present
    }

    /// Counts one message. Nil if there is no entry within its bounds.
    mutating func hit(for id: [UInt8], at now: UInt64) -> Hit? {
        guard let use = entries.use(id, at: now) else { return nil }
        counts.hits += 1
        // Renewals have more room, so that misses of one placement do not keep the entries of another from renewal.
        let startsRenewal = use.isDue && calls[id] == nil && calls.count / 2 < maximumCalls
        if startsRenewal { calls[id] = Call() }
        return Hit(key: use.secret, startsRenewal: startsRenewal)
    }

    mutating func step(for id: [UInt8], at now: UInt64) -> Step {
        if let found = hit(for: id, at: now) { return .use(found) }
        let startsCall = calls[id] == nil
        if startsCall, calls.count >= maximumCalls { return .overloaded }
        let (stream, waiter) = AsyncStream.makeStream(of: Outcome.self)
        lastTicket += 1
        let ticket = lastTicket
        if startsCall {
            calls[id] = Call(initiator: waiter)
        } else {
            calls[id]?.others[ticket] = waiter
        }
        return .wait(stream, ticket: ticket, startsCall: startsCall)
    }

    /// Forgets a caller who has given up. The call goes on.
    mutating func stopWaiting(for id: [UInt8], ticket: UInt64) { calls[id]?.others[ticket] = nil }

    /// Takes in the end of a shared call. Returns what each waiter is to be told, which happens outside of the lock.
    mutating func finishCall(
        for request: DataKeyRequest, id: [UInt8], with result: Result<MessageKey, ClientError>,
        under grant: CacheGrant?, at now: UInt64
    ) -> [(AsyncStream<Outcome>.Continuation, Outcome)] {
        guard let call = calls.removeValue(forKey: id) else { return [] }
        let own: Outcome
        let shared: Outcome
        switch result {
        case .success(let key):
            let used: UInt64 = call.initiator == nil ? 0 : 1
            let isStored = store(key, for: id, under: call.isOutdated ? nil : grant, used: used, at: now)
            if isStored, request.wrappedDataKey == nil { noteSealing(with: key, under: request.key) }
            countCall(hasSucceeded: true, isCacheable: grant != nil)
            own = .own(key)
            shared = isStored ? .cached : .uncached
        case .failure(let error):
            noteFailure(error, of: request, id: id, at: now)
            own = .failed(error)
            shared = own
        }
        var news = call.others.values.map { ($0, shared) }
        if let initiator = call.initiator { news.append((initiator, own)) }
        return news
    }

    /// A refusal ends the entry. An outage does not, because serving through one is what the age allows.
    mutating func noteFailure(_ error: ClientError, of request: DataKeyRequest, id: [UInt8], at now: UInt64) {
        countCall(hasSucceeded: false, isCacheable: false)
        if error.isTemporary {
            entries.postponeRenewal(of: id, at: now)
        } else {
            entries.remove(id)
            stopSealing(after: error, of: request)
        }
    }

    mutating func countCall(hasSucceeded: Bool, isCacheable: Bool) {
        counts.calls += 1
        if !hasSucceeded { counts.failedCalls += 1 }
        if hasSucceeded, !isCacheable { counts.uncachedCalls += 1 }
    }

    mutating func removeAll() {
        entries.removeAll()
        sealingNames = [:]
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

    private mutating func noteSealing(with key: MessageKey, under name: String) {
        guard let version = CiphertextRoute.versionPrefix(ofCiphertext: key.wrappedDataKey) else { return }
        sealingNames[version, default: []].insert(name)
        guard sealingNames.count / 2 > capacity else { return }
        let present = Set(entries.secrets.compactMap { CiphertextRoute.versionPrefix(ofCiphertext: $0.wrappedDataKey) })
        sealingNames = sealingNames.filter { present.contains($0.key) }
    }

    /// Drops the sealing entries of a key version that a node no longer opens, because their messages would be lost.
    private mutating func stopSealing(after error: ClientError, of request: DataKeyRequest) {
        guard let wrapped = request.wrappedDataKey, let version = CiphertextRoute.versionPrefix(ofCiphertext: wrapped),
            let names = sealingNames[version]
        else { return }
        switch error.code {
        case .invalidKeyState:
            break
        case .ciphertextRejected, .keyNotFound:
            // Damage, another context and another key get the same answer as a version that a restore has lost.
            guard repeatsSealing(request, underOneOf: names) else { return }
        default:
            return
        }
        sealingNames[version] = nil
        entries.removeAll(where: { id, key in
            DataKeyRequest.isForSealing(id) && key.wrappedDataKey.starts(with: version)
        })
    }

    /// Whether a request for opening has exactly the data key and the context of a sealing entry, and no other key.
    private func repeatsSealing(_ request: DataKeyRequest, underOneOf names: Set<String>) -> Bool {
        for name in names where request.key.isEmpty || request.key == name {
            let sealing = DataKeyRequest(key: name, context: request.context, wrappedDataKey: nil)
            if entries.secret(of: sealing.entryID)?.wrappedDataKey == request.wrappedDataKey { return true }
        }
        return false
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
