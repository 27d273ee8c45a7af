import ClientAPI
import Foundation
import KubernetesKMS
import Logging
import Synchronization
import TestSupport
import Testing
import Transport
import UnaryGRPC

/// The plugin on a real client, over mutual TLS.
@Suite(.timeLimit(.minutes(2))) struct ClientUpstreamTests {
    private let node: FakeNode

    init() async throws { node = try await FakeNode() }

    private let seed = (0..<32).map { UInt8($0) }
    private var patient: PluginTiming {
        var timing = PluginTiming()
        timing.callTimeout = .seconds(20)
        return timing
    }
    private var soon: ContinuousClock.Instant { .now + .seconds(20) }

    @Test func `the runtime makes its socket once the key is proved, serves, sees a rotation, and removes the socket`()
        async throws
    {
        node.service.failure.withLock { $0 = .keyNotFound }
        let configuration = try node.configuration
        let running = Task { try await PluginRuntime(configuration, logger: Logger(label: "test")).run() }
        let caller = try Caller(path: configuration.sockets[0].socket.path)
        await #expect(throws: GRPCStatus.self) { try await caller.status() }
        #expect(!FileManager.default.fileExists(atPath: configuration.sockets[0].socket.path))
        node.service.failure.withLock { $0 = nil }
        #expect(await eventually { (try? await caller.status().healthz) == "ok" })
        let old = try await caller.encrypt(seed)
        #expect(try await caller.status().keyID == old.keyID)
        node.service.version.withLock { $0 = 2 }
        #expect(await eventually { (try? await caller.status().keyID) != old.keyID })
        let new = try await caller.encrypt(seed)
        #expect(new.keyID != old.keyID)
        #expect(try await caller.decrypt(old.ciphertext, keyID: old.keyID) == seed)
        #expect(await code { _ = try await caller.decrypt(old.ciphertext, keyID: new.keyID) } == .invalidArgument)
        running.cancel()
        try await running.value
        #expect(!FileManager.default.fileExists(atPath: configuration.sockets[0].socket.path))
    }

    @Test func `a runtime without a federation can be stopped`() async throws {
        let configuration = try node.configuration
        await node.server.shutdown()
        let running = Task { try await PluginRuntime(configuration, logger: Logger(label: "test")).run() }
        try await Task.sleep(for: .milliseconds(50))
        running.cancel()
        try await running.value
        #expect(!FileManager.default.fileExists(atPath: configuration.sockets[0].socket.path))
    }

    @Test func `an identity that cannot be read ends the runtime`() async throws {
        var configuration = try node.configuration
        configuration.sockets[0].identity += "/nothing"
        let runtime = PluginRuntime(configuration, logger: Logger(label: "test"))
        await #expect(throws: TransportError.self) { try await runtime.run() }
    }

    @Test(
        arguments: [
            (.permissionDenied, .refused), (.sovereigntyViolation, .refused), (.keyNotFound, .notFound),
            (.invalidKeyState, .disabled), (.ciphertextRejected, .rejectedCiphertext), (.unauthenticated, .unavailable),
            (.stale, .unavailable), (.sealed, .unavailable), (.noLeader, .unavailable), (.overloaded, .unavailable),
            (.auditUnavailable, .unavailable), (.internalError, .unavailable), (.invalidRequest, .invalid),
        ] as [(ClientError.Code, UpstreamError.Kind)])
    func `a node's errors have their meaning for the plugin`(code: ClientError.Code, kind: UpstreamError.Kind)
        async throws
    {
        let access = try await node.access()
        _ = try await access.upstream.describe(confirmed: true, deadline: soon)
        node.service.failure.withLock { $0 = code }
        func found(_ body: () async throws -> Void) async -> UpstreamError.Kind? {
            do { try await body() } catch { return (error as? UpstreamError)?.kind }
            return nil
        }
        let upstream = access.upstream
        // An unwell node is asked again until the time is up; any other answer comes at once, whatever time is left. On
        // a busy machine a short time may end before the first answer.
        func said(_ body: (ContinuousClock.Instant) async throws -> Void) async -> UpstreamError.Kind? {
            guard kind == .unavailable else { return await found { try await body(.now + .seconds(60)) } }
            for seconds in [1, 5] {
                let said = await found { try await body(.now + .seconds(seconds)) }
                if said != .deadline { return said }
            }
            return await found { try await body(.now + .seconds(20)) }
        }
        #expect(await said { _ = try await upstream.describe(confirmed: false, deadline: $0) } == kind)
        #expect(
            await said { _ = try await upstream.encrypt([1], version: 1, context: [], deadline: $0) }
                == (code == .invalidKeyState ? .versionRetired : kind))
        #expect(
            await found { _ = try await upstream.encrypt([1], version: 1, context: [], deadline: .now) } == .deadline)
    }

    @Test func `a plugin follows a node whose key has lost its newest version`() async throws {
        let plugin = KMSPlugin(upstream: try await node.access().upstream, timing: patient)
        try await plugin.prepare()
        let restored = try plugin.status()
        node.service.version.withLock { $0 = 2 }
        await plugin.check(confirmed: false)
        #expect(try plugin.status().keyID != restored.keyID)
        node.service.version.withLock { $0 = 1 }
        await plugin.check(confirmed: false)
        #expect(try plugin.status() == restored)
    }

    @Test(arguments: [ClientError.Code.permissionDenied, .keyNotFound])
    func `an answer that an empty placement gives names the restore`(code: ClientError.Code) async throws {
        let plugin = KMSPlugin(upstream: try await node.access().upstream, timing: patient)
        try await plugin.prepare()
        node.service.failure.withLock { $0 = code }
        await plugin.check(confirmed: false)
        let refusal = try #require(throws: PluginRefusal.self) { try plugin.status() }
        #expect(refusal.message.contains("awaits its restore"))
        #expect(refusal.message.contains("`claviger restore`"))
    }

    @Test(arguments: [ClientError.Code.invalidRequest, .unsupported, .sealed, .stale, .unauthenticated])
    func `a federation that answers is not called silent`(code: ClientError.Code) async throws {
        let plugin = KMSPlugin(upstream: try await node.access().upstream)
        try await plugin.prepare()
        node.service.failure.withLock { $0 = code }
        await plugin.check(confirmed: false)
        #expect(try plugin.status().healthz.hasPrefix("the check of the key failed: \(code.rawValue)"))
    }

    @Test func `the uid of the API server's call names the calls to the nodes`() async throws {
        let configuration = try node.configuration
        let running = Task { try await PluginRuntime(configuration, logger: Logger(label: "test")).run() }
        let socket = try KMSSocket(placement: "eu", path: configuration.sockets[0].socket.path)
        #expect(await eventually { (try? await socket.status().healthz) == "ok" })
        let uid = "3b0e7a5e-6a0c-4d4e-9e0a-0f4c5d6e7f80"
        let seed = [UInt8](repeating: 7, count: 32)
        let sealed = try await socket.encrypt(seed, uid: uid)
        // The plugin opens what it sealed before it gives it out.
        #expect(node.service.requestIDs.withLock { $0 } == ["\(uid).1", "\(uid).2"])
        #expect(try await socket.decrypt(sealed, uid: "c1") == seed)
        #expect(node.service.requestIDs.withLock { $0.last } == "c1.1")
        // What is no name is served all the same, and sent to nobody.
        #expect(try await socket.decrypt(sealed, uid: "not a name") == seed)
        #expect(node.service.requestIDs.withLock { $0.count } == 3)
        await socket.close()
        running.cancel()
        try await running.value
    }
}
