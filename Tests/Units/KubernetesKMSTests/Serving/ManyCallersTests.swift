import Foundation
import KubernetesKMS
import NIOCore
import NIOPosix
import Synchronization
import TestSupport
import Testing
import Transport
import UnaryGRPC

/// Many calls, hostile neighbours, restarts and rotations, all over the socket.
@Suite(.timeLimit(.minutes(2))) struct ManyCallersTests {
    private let seed = [UInt8](repeating: 5, count: 32)
    private let test: TestPlugin
    private let caller: Caller

    init() async throws {
        test = try await TestPlugin()
        caller = try test.caller()
    }

    @Test func `a thousand streams of one connection are served at once`() async throws {
        let wrapped = try await caller.encrypt(seed)
        _ = test.upstream.hold()
        let answers = try await withThrowingTaskGroup(of: [UInt8].self) { group in
            for index in 0..<1000 {
                group.addTask {
                    guard index % 2 == 0 else { return try await caller.status().healthz == "ok" ? seed : [] }
                    return try await caller.decrypt(wrapped)
                }
            }
            // Status is answered while five hundred Decrypts wait.
            #expect(try await caller.status().healthz == "ok")
            test.upstream.release()
            return try await group.reduce(into: []) { $0.append($1) }
        }
        #expect(answers == Array(repeating: seed, count: 1000))
    }

    @Test func `a thousand different Encrypts of one connection all succeed`() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for index in 0..<1000 {
                group.addTask {
                    let plaintext = [UInt8(index >> 8), UInt8(index & 255)]
                    let wrapped = try await caller.encrypt(plaintext)
                    #expect(try await caller.decrypt(wrapped) == plaintext)
                }
            }
            try await group.waitForAll()
        }
    }

    @Test func `sixty-four connections are served at once`() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<64 {
                group.addTask {
                    let caller = try test.caller()
                    let status = try await caller.status()
                    let wrapped = try await caller.encrypt(seed)
                    #expect(wrapped.keyID == status.keyID)
                    #expect(try await caller.decrypt(wrapped) == seed)
                }
            }
            try await group.waitForAll()
        }
    }

    @Test func `garbage, silent connections and cancelled calls do no harm`() async throws {
        var silent: [any Channel] = []
        for index in 0..<50 {
            let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .connect(unixDomainSocketPath: test.path).get()
            if index % 2 == 0 {
                let bytes = (0..<500).map { _ in UInt8.random(in: .min ... .max) }
                try? await channel.writeAndFlush(ByteBuffer(bytes: bytes)).get()
            } else {
                silent.append(channel)
            }
        }
        let wrapped = try await caller.encrypt(seed)
        _ = test.upstream.hold()
        let calls = (0..<100).map { _ in Task { try await caller.decrypt(wrapped) } }
        #expect(await eventually { test.upstream.state.withLock { $0.decrypts } > 2 })
        for call in calls { call.cancel() }
        for call in calls { _ = await call.result }
        test.upstream.release()
        #expect(try await caller.decrypt(wrapped) == seed)
        for channel in silent { try? await channel.close().get() }
    }

    @Test func `a rotation under traffic fails no call, and Status and Encrypt agree in every answer`() async throws {
        let first = test.upstream.state.withLock { $0.key }
        let names = (0...5).map { rotations in
            var key = first
            key.version += UInt32(rotations)
            key.activatedAt += Int64(rotations) * 10
            return KeyIdentifier.make(key)
        }
        let traffic = Traffic()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for _ in 0..<16 {
                group.addTask {
                    let caller = try test.caller()
                    repeat {
                        let before = try await caller.status()
                        let wrapped = try await caller.encrypt(seed)
                        let after = try await caller.status()
                        #expect(before.healthz == "ok" && after.healthz == "ok")
                        let places = try [before.keyID, wrapped.keyID, after.keyID].map {
                            try #require(names.firstIndex(of: $0))
                        }
                        // What Encrypt names was current at some moment between the two looks.
                        #expect(places == places.sorted())
                        #expect(try await caller.decrypt(wrapped) == seed)
                        traffic.seen.withLock { _ = $0.insert(wrapped.keyID) }
                    } while !traffic.isOver.load(ordering: .relaxed)
                }
            }
            for round in 1...5 {
                #expect(await eventually { traffic.seen.withLock { $0.count } == round })
                test.upstream.rotate()
                if round % 2 == 0 { await test.plugin.check(confirmed: false) }
            }
            #expect(await eventually { traffic.seen.withLock { $0.count } == 6 })
            traffic.isOver.store(true, ordering: .relaxed)
            try await group.waitForAll()
        }
    }

    @Test func `a restart gives the same key_id, and old data opens`() async throws {
        let wrapped = try await caller.encrypt(seed)
        await test.server.shutdown()
        #expect(!FileManager.default.fileExists(atPath: test.path))
        let second = try await TestPlugin(upstream: test.upstream, path: test.path)
        let caller = try second.caller()
        #expect(try await caller.status().keyID == wrapped.keyID)
        #expect(try await caller.decrypt(wrapped) == seed)
    }

    @Test func `a stale socket is reclaimed, and a running one is not stolen`() async throws {
        await #expect(throws: TransportError.self) { _ = try await TestPlugin(path: test.path) }
        #expect(try await caller.status().healthz == "ok")
        // A hard link survives the clean exit as the socket that nobody answers on.
        try FileManager.default.linkItem(atPath: test.path, toPath: test.path + ".stale")
        await test.server.shutdown()
        try FileManager.default.moveItem(atPath: test.path + ".stale", toPath: test.path)
        let second = try await TestPlugin(path: test.path)
        #expect(try await second.caller().status().healthz == "ok")
    }

    @Test func `a shutdown lets running calls finish`() async throws {
        let wrapped = try await caller.encrypt(seed)
        let before = test.upstream.hold()
        let running = Task { try await caller.decrypt(wrapped) }
        #expect(await test.upstream.decrypts(after: before))
        let stopping = Task { await test.server.shutdown() }
        #expect(await eventually { !FileManager.default.fileExists(atPath: test.path) })
        test.upstream.release()
        #expect(try await running.value == seed)
        await stopping.value
    }
}

private final class Traffic: Sendable {
    let isOver = Atomic<Bool>(false)
    let seen = Mutex<Set<String>>([])
}
