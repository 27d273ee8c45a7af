import KeyModel
import NIOCore
import NodeEndpoints
import ServiceCore
import Serving
import Synchronization
import TestSupport
import Testing
import UnaryGRPC

/// Answers every call, and holds those of `Hold` until they are released. It runs two at a time.
private final class WillingHandler: NativeHandler {
    let methods = ["/test.Willing/Call", "/test.Willing/Watch", "/test.Willing/Hold"]
    let held = Atomic(0)
    let isReleased = Atomic(false)

    func makeLimit() -> ConcurrencyLimit { ConcurrencyLimit(total: 2) }
    func exemptions(of method: String) -> ServedOperation.Exemptions { method.hasSuffix("Watch") ? .drill : [] }

    func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        if call.method.hasSuffix("Hold") {
            held.add(1, ordering: .relaxed)
            while !isReleased.load(ordering: .relaxed), !Task.isCancelled {
                try? await Task.sleep(for: .milliseconds(5))
            }
        }
        return ByteBuffer(string: "done")
    }
}

extension UnaryClient {
    /// What a call gets: `done`, or the status that it was refused with.
    fileprivate func outcome(of method: String = "/test.Willing/Call") async -> String {
        do {
            return String(buffer: try await call(method, ByteBuffer(), deadline: .now() + .seconds(20)))
        } catch {
            return error.wasProcessed ? "may have run: \(error)" : "\(error)"
        }
    }
}

@Suite("The runner of calls", .timeLimit(.minutes(2)))
struct CallRunnerTests {
    private static let drill = "unavailable (14): this node is out of service for a drill"

    /// What the parts of a test hand to each other.
    private final class SharedState: Sendable {
        let now = Atomic<UInt64>(1_000_000_000)
        let client = Mutex<UnaryClient?>(nil)
        /// What a call got while the node handed over.
        let meanwhile = Mutex("")

        func isolation() -> NodeIsolation {
            NodeIsolation(
                handOver: {
                    let client = self.client.withLock { $0 }
                    let reply = await client?.outcome() ?? ""
                    self.meanwhile.withLock { $0 = reply }
                    return true
                }, takeUp: {}, clock: { self.now.load(ordering: .relaxed) })
        }
    }

    @Test func `calls are served until everything is handed over, then refused until the very end`() async throws {
        let state = SharedState()
        let isolation = state.isolation()
        let node = try await TestNode.started(isolation: isolation, handlers: [WillingHandler()])
        let client = try node.client()
        state.client.withLock { $0 = client }
        #expect(await client.outcome() == "done")
        try await isolation.begin(seconds: 10)
        #expect(state.meanwhile.withLock { $0 } == "done", "it was refused before anybody else could lead")
        #expect(await client.outcome() == Self.drill)
        state.now.add(9_000_000_000, ordering: .relaxed)
        #expect(await client.outcome() == Self.drill)
        // Nobody has looked at the clock yet.
        state.now.add(1_000_000_000, ordering: .relaxed)
        #expect(await client.outcome() == "done")
        try await isolation.begin(seconds: 10)
        #expect(await client.outcome() == Self.drill)
        isolation.end()
        #expect(await client.outcome() == "done")
        state.client.withLock { $0 = nil }
        await client.close()
        withExtendedLifetime(node) {}
    }

    @Test func `a drill refuses calls with and without a task, and spares exempt ones`() async throws {
        let isolation = NodeIsolation(handOver: { true }, takeUp: {})
        let node = try await TestNode.started(isolation: isolation, handlers: [WillingHandler()])
        let client = try node.client()
        try await isolation.begin(seconds: 100)
        for method in ["KeyService/Encrypt", "KeyService/CreateKey", "CryptoService/Sign"] {
            #expect(await client.outcome(of: "/claviger.v1.\(method)") == Self.drill)
        }
        #expect(await client.outcome(of: "/test.Willing/Watch") == "done")
        await client.close()
        withExtendedLifetime(node) {}
    }

    @Test func `calls beyond the limit are refused, and a drain waits for those that run`() async throws {
        let handler = WillingHandler()
        let node = try await TestNode.started(handlers: [handler])
        let client = try node.client()
        async let first = client.outcome(of: "/test.Willing/Hold")
        async let second = client.outcome(of: "/test.Willing/Hold")
        try await eventually("both calls run") { handler.held.load(ordering: .relaxed) == 2 }
        #expect(await client.outcome() == "resourceExhausted (8): too many calls at a time")
        #expect(await node.runner.finishDrain(within: .milliseconds(20)) == false)
        handler.isReleased.store(true, ordering: .relaxed)
        #expect(await [first, second] == ["done", "done"])
        #expect(await node.runner.finishDrain(within: .seconds(20)))
        #expect(await client.outcome() == "done")
        await client.close()
    }

    @Test func `an owner is bounded by its own limit and by the total`() {
        let limit = ConcurrencyLimit(total: 3, perOwner: 2)
        let begun = ["ann", "ann", "ann", "bob", "bob"].map { limit.begin(for: .principal($0)) }
        #expect(begun == [true, true, false, true, false])
        limit.end(for: .principal("ann"))
        #expect(limit.begin(for: .principal("bob")))
    }

    @Test func `the reserve serves owners with few calls until it is used up`() {
        let limit = ConcurrencyLimit(total: 2, reserve: ConcurrencyLimit.Reserve(perOwner: 1, total: 4))
        let begun = [1, 1, 1, 2, 2, 3, 4].map { limit.begin(for: .connection($0)) }
        #expect(begun == [true, true, false, true, false, true, false])
    }
}
