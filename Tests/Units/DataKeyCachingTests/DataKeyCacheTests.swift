import ClavigerClient
import ClientAPI
import FoundationEssentials
import StreamEncryption
import Synchronization
import TestSupport
import Testing

/// A federation with a clock that the test moves. A wrapped data key ends with the number of its call, which is also
/// each byte of the data key.
private final class FakeFederation: DataKeySource {
    struct State {
        var seconds: UInt64 = 0
        var maxAge: Int64 = 100_000
        var maxMessages: UInt64 = 0
        var failure: ClientError.Code?
        var isHeld = false
        var version: UInt8 = 1
        /// Whether each call so far was for a cache.
        var calls: [Bool] = []
    }

    let state = Mutex(State())

    var calls: [Bool] { state.withLock { $0.calls } }

    func makeCache(maximumCalls: Int = DataKeyCache.defaultMaximumCalls) -> DataKeyCache {
        DataKeyCache(
            source: self, capacity: 100, maximumCalls: maximumCalls,
            clock: { self.state.withLock { $0.seconds } * 1_000_000_000 })
    }

    func change(_ body: @Sendable (inout State) -> Void) { state.withLock { body(&$0) } }

    func dataKey(for request: DataKeyRequest, isForCache: Bool) async throws(ClientError) -> IssuedDataKey {
        let number = state.withLock { state in
            state.calls.append(isForCache)
            return UInt8(truncatingIfNeeded: state.calls.count)
        }
        _ = await eventually { !state.withLock { $0.isHeld } }
        let present = state.withLock { $0 }
        if let code = present.failure { throw ClientError(code, "as the test has asked") }
        let wrapped = request.wrappedDataKey ?? Self.ciphertextHeader(version: present.version) + [number]
        let plaintext = Data(repeating: wrapped.last ?? 0, count: StreamCipher.keySize)
        guard let key = try? MessageKey(dataKey: plaintext, wrappedDataKey: wrapped) else {
            throw ClientError(.internalError, "the data key is malformed")
        }
        var bounds = Claviger_V1_CacheBounds()
        if isForCache {
            bounds.maxAgeMs = present.maxAge
            bounds.maxMessages = present.maxMessages
        }
        return IssuedDataKey(key, bounds: bounds)
    }

    private static func ciphertextHeader(version: UInt8) -> [UInt8] {
        let parts: [[UInt8]] = [
            Array("CLVG".utf8), [1, 1, 0, 2], Array("eu".utf8), [UInt8](repeating: 7, count: 16), [0, 0, 0, version],
        ]
        return Array(parts.joined())
    }
}

@Suite("DataKeyCache", .timeLimit(.minutes(2)))
struct DataKeyCacheTests {
    private static let key = "eu/acme/orders"
    private let federation: FakeFederation
    private let cache: DataKeyCache

    init() {
        let federation = FakeFederation()
        self.federation = federation
        cache = federation.makeCache()
    }

    /// Seals a message. Returns the number of the call that has made its data key.
    @discardableResult
    private func seal(context: [String: String] = [:]) async throws -> UInt8 {
        let message = try await cache.seal([UInt8](repeating: 1, count: 3), key: Self.key, context: context)
        return try MessageKey.header(of: message).wrappedDataKey.last ?? 0
    }

    private func refusal(of body: () async throws -> Void) async -> ClientError.Code? {
        do {
            try await body()
            return nil
        } catch {
            return (error as? ClientError)?.code
        }
    }

    private func sealAtOnce(_ count: Int) async throws -> [UInt8] {
        try await withThrowingTaskGroup(of: UInt8.self) { group in
            for _ in 0..<count { group.addTask { try await seal() } }
            var numbers: [UInt8] = []
            for try await number in group { numbers.append(number) }
            return numbers
        }
    }

    private func awaitEndedCalls(_ count: UInt64) async throws {
        try await eventually("\(count) calls have ended") { cache.statistics.calls == count }
    }

    @Test(arguments: [0, 1, StreamHeader.defaultSegmentSize - 56, StreamHeader.defaultSegmentSize - 55, 600_000])
    func `a message opens only whole and with its associated data`(size: Int) async throws {
        let plaintext = (0..<size).map { UInt8(truncatingIfNeeded: $0) }
        let record = Array("order-7".utf8)
        let message = try await cache.seal(plaintext, key: Self.key, associatedData: record)
        let opened = try await cache.open(message, associatedData: record)
        #expect(opened == plaintext)
        var changed = message
        changed[changed.count - 1] ^= 1
        for wrong in [changed, Array(message.dropLast()), message + [0], Array(message.prefix(9)), []] {
            let code = await refusal { _ = try await cache.open(wrong, associatedData: record) }
            #expect(code == .ciphertextRejected)
        }
        let unbound = await refusal { _ = try await cache.open(message) }
        #expect(unbound == .ciphertextRejected)
    }

    @Test func `all who wait share one call, and opening asks for its own right`() async throws {
        let numbers = try await sealAtOnce(50)
        #expect(Set(numbers) == [1])
        let message = try await cache.seal([UInt8](), key: Self.key)
        for _ in 0..<5 { _ = try await cache.open(message) }
        #expect(federation.calls == [true, true])
    }

    @Test func `contexts that differ only in their bytes share no data key`() async throws {
        let contexts = [["shop": "\u{e9}"], ["shop": "e\u{301}"], ["sho": "p\u{e9}"], ["shop": "\u{e9}"]]
        var numbers: [UInt8] = []
        for context in contexts { numbers.append(try await seal(context: context)) }
        #expect(numbers == [1, 2, 3, 1])
    }

    @Test func `an entry for any key does not open a message for a caller who names one`() async throws {
        let message = try await cache.seal([UInt8](), key: Self.key)
        _ = try await cache.open(message)
        federation.change { $0.failure = .ciphertextRejected }
        let code = await refusal { _ = try await cache.open(message, key: "eu/acme/other") }
        #expect(code == .ciphertextRejected)
    }

    @Test func `without a policy every message has a data key of its own`() async throws {
        federation.change { $0.maxAge = 0 }
        let numbers = try await sealAtOnce(40)
        #expect(Set(numbers).count == 40)
        #expect(cache.statistics.entries == 0 && cache.statistics.uncachedCalls == 40)
    }

    @Test func `no data key seals more than its messages, however many tasks ask`() async throws {
        federation.change { $0.maxMessages = 5 }
        let numbers = try await sealAtOnce(100)
        var counts: [UInt8: Int] = [:]
        for number in numbers { counts[number, default: 0] += 1 }
        let most = try #require(counts.values.max())
        #expect((2...5).contains(most))
    }

    @Test func `an entry is renewed before its end, while it goes on serving`() async throws {
        try await seal()
        federation.change { $0.seconds = 66 }
        try await seal()
        #expect(federation.calls.count == 1)
        federation.change { state in
            state.seconds = 96
            state.isHeld = true
        }
        let during = try await sealAtOnce(10)
        federation.change { $0.isHeld = false }
        try await awaitEndedCalls(2)
        let after = try await seal()
        #expect(Set(during) == [1] && after == 2 && federation.calls.count == 2)
    }

    @Test func `the age counts from before the request`() async throws {
        federation.change { $0.isHeld = true }
        async let first = seal()
        try await eventually("the call has begun") { federation.calls.count == 1 }
        federation.change { state in
            state.seconds = 60
            state.isHeld = false
        }
        _ = try await first
        federation.change { $0.seconds = 100 }
        let number = try await seal()
        #expect(number == 2)
    }

    @Test func `an entry serves through an outage until its age`() async throws {
        try await seal()
        federation.change { state in
            state.seconds = 96
            state.failure = .unreachable
        }
        try await seal()
        try await awaitEndedCalls(2)
        let number = try await seal()
        federation.change { $0.seconds = 100 }
        let code = await refusal { try await seal() }
        #expect(number == 1 && code == .unreachable)
    }

    @Test(arguments: [ClientError.Code.invalidKeyState, .permissionDenied])
    func `a refused renewal drops the entry at once`(code: ClientError.Code) async throws {
        try await seal()
        federation.change { state in
            state.seconds = 96
            state.failure = code
        }
        try await seal()
        try await awaitEndedCalls(2)
        let found = await refusal { try await seal() }
        #expect(found == code)
    }

    @Test func `a renewal without bounds drops the entry too`() async throws {
        try await seal()
        federation.change { state in
            state.seconds = 96
            state.maxAge = 0
        }
        try await seal()
        try await awaitEndedCalls(2)
        let number = try await seal()
        #expect(number == 3)
    }

    @Test func `a cancelled caller leaves at once, and the others get the answer of its call`() async throws {
        federation.change { $0.isHeld = true }
        let initiator = Task { await refusal { try await seal() } }
        try await eventually("the call has begun") { federation.calls.count == 1 }
        initiator.cancel()
        let code = await initiator.value
        federation.change { $0.isHeld = false }
        let number = try await seal()
        #expect(code == .cancelled && number == 1)
    }

    @Test func `emptying the cache also discards an answer that is under way`() async throws {
        federation.change { $0.isHeld = true }
        async let first = seal()
        try await eventually("the call has begun") { federation.calls.count == 1 }
        cache.removeAll()
        federation.change { $0.isHeld = false }
        _ = try await first
        let number = try await seal()
        #expect(number == 2)
    }

    @Test func `misses beyond the limit are refused, also after their callers have left, and hits go on`() async throws
    {
        let small = federation.makeCache(maximumCalls: 2)
        let empty: [UInt8] = []
        _ = try await small.seal(empty, key: Self.key)
        federation.change { $0.isHeld = true }
        let misses = ["a", "b"].map { shop in
            Task { await refusal { _ = try await small.seal(empty, key: Self.key, context: ["shop": shop]) } }
        }
        try await eventually("both calls have begun") { federation.calls.count == 3 }
        for miss in misses {
            miss.cancel()
            _ = await miss.value
        }
        let code = await refusal { _ = try await small.seal(empty, key: Self.key, context: ["shop": "c"]) }
        let hit = try small.sealIfCached(empty, key: Self.key, context: [:], associatedData: [])
        #expect(code == .overloaded)
        #expect(hit != nil)
        federation.change { $0.isHeld = false }
        try await eventually("the calls have ended") { small.statistics.calls == 3 }
        _ = try await small.seal(empty, key: Self.key, context: ["shop": "c"])
    }

    @Test func `a caller who cannot wait gets only hits, and they renew their entry`() async throws {
        let cold = try cache.sealIfCached([1], key: Self.key, context: [:], associatedData: [])
        #expect(cold == nil && federation.calls.isEmpty)
        try await seal()
        federation.change { $0.seconds = 96 }
        let warm = try cache.sealIfCached([1], key: Self.key, context: [:], associatedData: [2])
        let message = try #require(warm)
        try await awaitEndedCalls(2)
        let before = try cache.openIfCached(message, key: "", context: [:], associatedData: [2])
        _ = try await cache.open(message, associatedData: [UInt8](repeating: 2, count: 1))
        let after = try cache.openIfCached(message, key: "", context: [:], associatedData: [2])
        #expect(before == nil)
        #expect(after == [1])
    }

    @Test(arguments: [ClientError.Code.invalidKeyState, .ciphertextRejected])
    func `a version that no longer opens seals nothing more`(code: ClientError.Code) async throws {
        let message = try await cache.seal([UInt8](), key: Self.key)
        try await seal(context: ["shop": "berlin"])
        federation.change { $0.version = 2 }
        try await seal(context: ["shop": "paris"])
        federation.change { $0.failure = code }
        let found = await refusal { _ = try await cache.open(message) }
        federation.change { $0.failure = nil }
        var numbers = [try await seal()]
        for shop in ["berlin", "paris"] { numbers.append(try await seal(context: ["shop": shop])) }
        #expect(found == code)
        #expect(numbers == [5, 6, 3])
    }

    @Test func `a caller's mistake, a missing right and an outage at opening drop no sealing entry`() async throws {
        let message = try await cache.seal([UInt8](), key: Self.key)
        federation.change { $0.failure = .ciphertextRejected }
        _ = await refusal { _ = try await cache.open(message, context: ["shop": "berlin"]) }
        _ = await refusal { _ = try await cache.open(message, key: "eu/acme/other") }
        for code in [ClientError.Code.permissionDenied, .unreachable] {
            federation.change { $0.failure = code }
            _ = await refusal { _ = try await cache.open(message) }
        }
        let number = try await seal()
        #expect(number == 1 && federation.calls.count == 5)
    }

    @Test(arguments: ["orders", "EU/acme/orders", "eu/acme/", "eu/acme/orders/1"])
    func `a malformed key name does not look like a damaged message`(name: String) async throws {
        let message = try await cache.seal([UInt8](), key: Self.key)
        let code = await refusal { _ = try await cache.open(message, key: name) }
        #expect(code == .invalidRequest)
    }

    @Test func `an idle data key leaves the memory after its age`() async throws {
        try await seal()
        #expect(cache.statistics.entries == 1)
        federation.change { $0.seconds = 100 }
        try await eventually("the entry is gone") { cache.statistics.entries == 0 }
    }
}
