import Foundation
import KubernetesKMS
import Logging
import TestSupport
import Testing
import Transport
import UnaryGRPC

@Suite(.timeLimit(.minutes(1))) struct SocketKeepingTests {
    private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    @Test func `a socket that was removed is there again, and serves`() async throws {
        let test = try await TestPlugin()
        let (server, options, logger) = (test.server, UnixSocketOptions(path: test.path), logger)
        let keeping = Task { try await server.keep(options, lookInterval: .milliseconds(5), logger: logger) }
        for _ in 0..<3 {
            try FileManager.default.removeItem(atPath: test.path)
            #expect(await eventually { FileManager.default.fileExists(atPath: test.path) })
            #expect(await eventually { (try? await test.caller().status().healthz) == "ok" })
        }
        keeping.cancel()
        try await keeping.value
    }

    @Test func `a plugin whose socket cannot be made again gives up, and not before its patience ends`() async throws {
        let directory = TestPlugin.freshPath()
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: false)
        let test = try await TestPlugin(path: "\(directory)/kms.sock")
        try FileManager.default.removeItem(atPath: directory)
        let started = ContinuousClock.now
        let error = await #expect(throws: TransportError.self) {
            try await test.server.keep(
                UnixSocketOptions(path: test.path), lookInterval: .milliseconds(5), patience: .milliseconds(200),
                logger: logger)
        }
        #expect(error?.message.contains(directory) == true)
        #expect(ContinuousClock.now - started >= .milliseconds(200))
    }

    @Test func `a socket that another plugin has taken over is left to it`() async throws {
        let test = try await TestPlugin()
        try FileManager.default.removeItem(atPath: test.path)
        let next = try await TestPlugin(path: test.path)
        let error = await #expect(throws: TransportError.self) {
            try await test.server.keep(
                UnixSocketOptions(path: test.path), lookInterval: .milliseconds(5), patience: .milliseconds(50),
                logger: logger)
        }
        #expect(error?.message.contains("in use by a running process") == true)
        await test.server.shutdown()
        #expect(try await next.caller().status().healthz == "ok")
    }
}
