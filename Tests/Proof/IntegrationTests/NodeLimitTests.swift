import ClientAPI
import Files
import Foundation
import Glibc
import Identity
import LocalDeployment
import NIOCore
import NIOPosix
import Synchronization
import TestSupport
import Testing
import Topology
import Transport
import UnaryGRPC

/// What a node does with its descriptors: when there are few of them, and when it begins anew.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(3)))
struct NodeLimitTests {
    @Test("More callers than a node has descriptors are refused, and its writes go on", .tags(.flooding))
    func callers() async throws {
        try await TestFederation.run { federation, client in
            let name = "eu-west"
            let process = try federation.process(name)
            try #require(process.send(SIGTERM))
            try await eventually("the node stops") { process.pid() == nil }
            let program = "\(federation.federation.layout.root)/few-descriptors"
            try PrivateFile.write(
                "#!/bin/sh\nulimit -n 512\nexec \(Programs.daemon) \"$@\"\n", to: program, mode: 0o700)
            try await federation.start(name, daemon: program)
            let pid = try #require(process.pid())

            // On a busy machine, each handshake of a flood is displaced before it ends. So the first come one by one.
            let node = try federation.node(name)
            var callers: [UnaryClient] = []
            try await eventually("callers hold descriptors of the node") {
                callers += try connect(1, to: node, in: federation)
                try await Task.sleep(for: .milliseconds(50))
                return try descriptors(of: pid) >= 100
            }
            callers += try connect(700, to: node, in: federation)
            var mostUsed = 0
            // Longer than the store goes without opening a file.
            for number in 0..<80 {
                _ = try await client.createKey("eu/acme/beside-\(number)")
                mostUsed = max(mostUsed, try descriptors(of: pid))
                try await Task.sleep(for: .milliseconds(100))
            }
            #expect(process.pid() == pid, "\(TextFile.lastLines(5, of: process.files.logPath))")
            #expect(mostUsed < 500)
            #expect(LocalFederation.isReady(node))
            for caller in callers { await caller.close() }
        }
    }

    private func descriptors(of pid: pid_t) throws -> Int {
        try FileManager.default.contentsOfDirectory(atPath: "/proc/\(pid)/fd").count
    }

    /// Callers with certificates, each with a connection that it makes again when it is refused.
    private func connect(
        _ count: Int, to node: FederationTopology.Node, in federation: TestFederation
    ) throws -> [UnaryClient] {
        let credentials = try TLSCredentials(directory: federation.federation.layout.identity(named: "admin").path)
        var configuration = UnaryClientConfiguration()
        configuration.staysWarm = true
        return try (0..<count).map { _ in
            let caller = try UnaryClient(
                target: .tls(
                    host: node.host, port: Int(node.apiPort), credentials: credentials, accepts: { _ in true }),
                configuration: configuration, eventLoop: MultiThreadedEventLoopGroup.singleton.any())
            caller.warmUp()
            return caller
        }
    }

    @Test("Whoever asks a node while it begins anew is answered or refused, and never left hanging")
    func renewal() async throws {
        try await TestFederation.run { federation, client in
            let lost = "eu-west"
            let process = try federation.process(lost)
            #expect(process.crash())
            try FileManager.default.removeItem(atPath: process.files.dataPath)
            try await federation.start(lost, untilReady: false)
            let pid = process.pid()
            try await eventually("the node says what to do") {
                TextFile.lastLines(60, of: process.files.logPath).contains { $0.contains("node rejoin \(lost)") }
            }
            let askers = Askers(4, port: try federation.node(lost).metricsPort)
            _ = try await client.rejoinNode(lost)
            try await eventually("the node is ready again") { LocalFederation.isReady(try federation.node(lost)) }
            #expect(process.pid() == pid)
            let tally = await askers.end()
            #expect(tally.answered > 100 && tally.refused > 0)
            #expect(tally.hanging == 0)
        }
    }
}

/// Threads that ask `/readyz` again and again, each time over a connection of its own.
private final class Askers: Sendable {
    struct Tally {
        var answered = 0
        /// Nobody listened, or the connection ended without an answer.
        var refused = 0
        var hanging = 0
    }

    private let tally = Mutex(Tally())
    private let running: Atomic<Int>
    private let isEnding = Atomic<Bool>(false)

    init(_ count: Int, port: UInt16) {
        running = Atomic(count)
        for _ in 0..<count {
            Thread.detachNewThread {
                while !self.isEnding.load(ordering: .relaxed) { self.ask(port) }
                self.running.subtract(1, ordering: .releasing)
            }
        }
    }

    func end() async -> Tally {
        isEnding.store(true, ordering: .relaxed)
        while running.load(ordering: .acquiring) > 0 { try? await Task.sleep(for: .milliseconds(20)) }
        return tally.withLock { $0 }
    }

    private func ask(_ port: UInt16) {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        defer { close(descriptor) }
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        let isConnected = withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                Glibc.connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
            }
        }
        guard isConnected else {
            usleep(200)
            return tally.withLock { $0.refused += 1 }
        }
        let request = "GET /readyz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
        _ = send(descriptor, request, request.utf8.count, Int32(MSG_NOSIGNAL))
        var waiting = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        guard poll(&waiting, 1, 15_000) == 1 else { return tally.withLock { $0.hanging += 1 } }
        var byte: UInt8 = 0
        let count = recv(descriptor, &byte, 1, 0)
        tally.withLock { if count == 1 { $0.answered += 1 } else { $0.refused += 1 } }
    }
}
