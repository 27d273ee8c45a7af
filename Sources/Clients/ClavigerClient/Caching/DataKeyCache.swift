public import ClientAPI
import DataKeyCaching
import Glibc
import StreamEncryption
import Synchronization
import TraceContext

/// Seals and opens messages in this process, under data keys that it keeps as long as each key's cache policy allows.
///
/// Without such a policy, which `claviger key cache` sets, each message takes one call of a node. A message has the
/// format of `claviger encrypt --stream`. Share one cache between all tasks of a program.
public final class DataKeyCache: Sendable {
    /// What a cache has done since it was made.
    public struct Statistics: Hashable, Sendable {
        /// The data keys that it holds now.
        public internal(set) var entries = 0
        /// The messages whose data key came from an entry.
        public internal(set) var hits: UInt64 = 0
        /// The calls of the federation that have ended, renewals included.
        public internal(set) var calls: UInt64 = 0
        public internal(set) var failedCalls: UInt64 = 0
        /// The calls whose data key served one message, mostly because its key has no cache policy.
        public internal(set) var uncachedCalls: UInt64 = 0
    }

    /// How many entries a cache holds unless it is told otherwise.
    public static let defaultCapacity = 10_000
    /// How many data keys a cache asks for at a time before it refuses further misses.
    package static let defaultMaximumCalls = 10_000
    /// How often a message waits for a data key that others then use up, before it asks for one of its own.
    private static let maximumWaits = 3

    private let source: any DataKeySource
    private let clock: @Sendable () -> UInt64
    private let state: Mutex<CacheState>

    /// - Parameters:
    ///   - keys: makes the calls, with its identity and its present `timeout`.
    ///   - capacity: the most entries, at least 1. A full cache drops those that were used longest ago.
    public convenience init(_ keys: KeyClient, capacity: Int = DataKeyCache.defaultCapacity) {
        self.init(source: FederationDataKeys(client: keys.client, timeout: keys.limit), capacity: capacity)
    }

    /// - Parameter clock: returns nanoseconds. Only tests pass one.
    package init(
        source: any DataKeySource, capacity: Int, maximumCalls: Int = DataKeyCache.defaultMaximumCalls,
        clock: (@Sendable () -> UInt64)? = nil
    ) {
        self.source = source
        self.clock = clock ?? { DataKeyCache.timeSinceBoot() }
        state = Mutex(CacheState(capacity: capacity, maximumCalls: maximumCalls))
    }

    public var statistics: Statistics { state.withLock { $0.statistics } }

    /// Encrypts a message. It needs the action `generateDataKey`.
    ///
    /// - Parameters:
    ///   - plaintext: of any length.
    ///   - key: the name of an `aes-256` key.
    ///   - context: is seen by policies. Each different context has its own data key, so keep it coarse.
    ///   - associatedData: binds the message to its record, for example by the record's ID. No node sees it.
    public func seal(
        _ plaintext: some Sequence<UInt8>, key: String, context: [String: String] = [:],
        associatedData: some Sequence<UInt8> = [UInt8]()
    ) async throws(ClientError) -> [UInt8] {
        let sealer = try await dataKey(for: DataKeyRequest(key: key, context: context, wrappedDataKey: nil))
        return try Self.sealed(Array(plaintext), by: sealer, associatedData: Array(associatedData))
    }

    /// Decrypts a message with the context and the associated data of its sealing. It needs the action `decrypt`. With
    /// `key`, a message of another key is refused. Pass no alias, because older messages fail once it is changed.
    public func open(
        _ message: some Sequence<UInt8>, key: String? = nil, context: [String: String] = [:],
        associatedData: some Sequence<UInt8> = [UInt8]()
    ) async throws(ClientError) -> [UInt8] {
        let bytes = Array(message)
        let header = try Self.header(of: bytes)
        let opener = try await dataKey(for: Self.request(toOpen: header, key: key ?? "", context: context))
        return try Self.opened(bytes, with: header, by: opener, associatedData: Array(associatedData))
    }

    /// Forgets all data keys, also those that it is just asking for.
    public func removeAll() { state.withLock { $0.removeAll() } }

    /// Like `seal`, but returns nil where that would wait for a node.
    package func sealIfCached(_ plaintext: [UInt8], key: String, context: [String: String], associatedData: [UInt8])
        throws(ClientError) -> [UInt8]?
    {
        let request = DataKeyRequest(key: key, context: context, wrappedDataKey: nil)
        guard let sealer = cachedDataKey(for: request) else { return nil }
        return try Self.sealed(plaintext, by: sealer, associatedData: associatedData)
    }

    /// Like `open`, but returns nil where that would wait for a node. An empty `key` accepts any key.
    package func openIfCached(_ message: [UInt8], key: String, context: [String: String], associatedData: [UInt8])
        throws(ClientError) -> [UInt8]?
    {
        let header = try Self.header(of: message)
        let request = try Self.request(toOpen: header, key: key, context: context)
        guard let opener = cachedDataKey(for: request) else { return nil }
        return try Self.opened(message, with: header, by: opener, associatedData: associatedData)
    }

    // MARK: - Messages

    private static func sealed(_ plaintext: [UInt8], by sealer: MessageKey, associatedData: [UInt8])
        throws(ClientError) -> [UInt8]
    {
        do {
            return try sealer.seal(plaintext, associatedData: associatedData)
        } catch {
            throw ClientError(.internalError, "the message cannot be sealed: \(error)")
        }
    }

    private static func header(of message: [UInt8]) throws(ClientError) -> StreamHeader {
        do {
            return try MessageKey.header(of: message)
        } catch {
            throw ClientError(.ciphertextRejected, "this is not a sealed message: \(error)")
        }
    }

    /// A node would take a malformed name for that of another key, and the message would look damaged.
    private static func request(toOpen header: StreamHeader, key: String, context: [String: String])
        throws(ClientError) -> DataKeyRequest
    {
        guard key.isEmpty || CiphertextRoute.isKeyName(key) else {
            throw ClientError(.invalidRequest, "a key's name must have the form placement/tenant/key, in lower case")
        }
        return DataKeyRequest(key: key, context: context, wrappedDataKey: header.wrappedDataKey)
    }

    private static func opened(
        _ message: [UInt8], with header: StreamHeader, by opener: MessageKey, associatedData: [UInt8]
    ) throws(ClientError) -> [UInt8] {
        do {
            return try opener.open(message, with: header, associatedData: associatedData)
        } catch {
            throw ClientError(.ciphertextRejected, "the message is damaged, or was sealed with other associated data")
        }
    }

    /// A node does not say why it refuses a data key, and damage is the least likely cause.
    private static func explained(_ error: ClientError, of request: DataKeyRequest) -> ClientError {
        guard error.code == .ciphertextRejected else { return error }
        var longer = error
        longer.message += "; check the context"
        if !request.key.isEmpty { longer.message += ", and that \(request.key) still names the message's key" }
        return longer
    }

    // MARK: - Data keys

    private func cachedDataKey(for request: DataKeyRequest) -> MessageKey? {
        let id = request.entryID
        let found = state.withLock { $0.hit(for: id, at: clock()) }
        if found?.startsRenewal == true { startRenewal(for: request, id: id) }
        return found?.key
    }

    private func dataKey(for request: DataKeyRequest) async throws(ClientError) -> MessageKey {
        let id = request.entryID
        waiting: for _ in 0..<Self.maximumWaits {
            // The clock is read under the lock, so that waiting for the lock does not extend an age.
            let step = state.withLock { $0.step(for: id, at: clock()) }
            switch step {
            case .use(let hit):
                if hit.startsRenewal { startRenewal(for: request, id: id) }
                return hit.key
            case .overloaded:
                throw ClientError(.overloaded, "the cache waits for too many data keys; check the nodes, and try again")
            case .wait(let stream, let ticket, let startsCall):
                if startsCall { startCall(for: request, id: id) }
                switch await Self.outcome(from: stream) {
                case .own(let key): return key
                case .failed(let error):
                    state.withLock { $0.stopWaiting(for: id, ticket: ticket) }
                    throw Self.explained(error, of: request)
                case .cached: continue waiting
                case .uncached: break waiting
                }
            }
        }
        return try await unsharedDataKey(for: request, id: id)
    }

    private static func outcome(from stream: AsyncStream<CacheState.Outcome>) async -> CacheState.Outcome {
        for await outcome in stream { return outcome }
        return .failed(ClientError(.cancelled, "the call was cancelled"))
    }

    private func unsharedDataKey(for request: DataKeyRequest, id: [UInt8]) async throws(ClientError) -> MessageKey {
        switch await ask(for: request, isForCache: false) {
        case .success(let issued):
            state.withLock { $0.countCall(hasSucceeded: true, isCacheable: false) }
            return issued.key
        case .failure(let error):
            state.withLock { $0.noteFailure(error, of: request, id: id, at: clock()) }
            throw Self.explained(error, of: request)
        }
    }

    /// The call has a task of its own, so that the others still get their answer if its initiator is cancelled.
    private func startCall(for request: DataKeyRequest, id: [UInt8]) {
        Task { await self.makeCall(for: request, id: id) }
    }

    /// A renewal is no part of the trace whose message happens to begin it.
    private func startRenewal(for request: DataKeyRequest, id: [UInt8]) {
        TraceParent.$current.withValue(nil) { startCall(for: request, id: id) }
    }

    private func makeCall(for request: DataKeyRequest, id: [UInt8]) async {
        let askedAt = clock()
        let result = await ask(for: request, isForCache: true)
        let bounds = (try? result.get().bounds) ?? Claviger_V1_CacheBounds()
        // The bound on messages is about what one data key protects, so it does not count those that are opened.
        let grant = CacheGrant(
            askedAt: askedAt, maxAgeMilliseconds: bounds.maxAgeMs,
            maxMessages: request.wrappedDataKey == nil ? bounds.maxMessages : 0)
        let key = result.map { $0.key }
        let news = state.withLock { $0.finishCall(for: request, id: id, with: key, under: grant, at: clock()) }
        for (waiter, outcome) in news {
            waiter.yield(outcome)
            waiter.finish()
        }
        if state.withLock({ $0.beginSweeping() }) { startSweeping() }
    }

    private func ask(for request: DataKeyRequest, isForCache: Bool) async -> Result<IssuedDataKey, ClientError> {
        do throws(ClientError) {
            return .success(try await source.dataKey(for: request, isForCache: isForCache))
        } catch {
            return .failure(error)
        }
    }

    /// A data key leaves the memory soon after its age, also if no message asks for it again.
    private func startSweeping() {
        Task { [weak self] in
            repeat {
                try? await Task.sleep(for: .seconds(1))
            } while self?.sweep() == true
        }
    }

    private func sweep() -> Bool { state.withLock { $0.sweep(at: clock()) } }

    /// This clock neither steps nor stops while the machine is suspended.
    private static func timeSinceBoot() -> UInt64 {
        var time = timespec()
        clock_gettime(CLOCK_BOOTTIME, &time)
        return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
    }
}
