import Authority
import ClientAPI
import Foundation
import KubernetesKMS
import Logging
import Synchronization
import Telemetry
import TestSupport
import Testing
import UnaryGRPC

/// The plugin's identity: how another one is taken, and what is said when one cannot be used.
@Suite(.timeLimit(.minutes(2))) struct FederationAccessTests {
    private let node: FakeNode

    init() async throws { node = try await FakeNode() }

    private var soon: ContinuousClock.Instant { .now + .seconds(20) }

    private func reload(_ access: FederationAccess) async -> Bool {
        guard let former = try? await access.reload() else { return false }
        await former.close()
        return true
    }

    @Test func `a renewed identity is taken, an unusable one is not`() async throws {
        let access = try await node.access()
        let key = try await access.upstream.describe(confirmed: true, deadline: soon)
        try node.renewIdentity(by: node.authority)
        #expect(await reload(access))
        #expect(try await access.upstream.describe(confirmed: true, deadline: soon) == key)
        try Data("garbage".utf8).write(to: URL(fileURLWithPath: node.directory + "/me/cert.pem"))
        #expect(await !reload(access))
        try node.renewIdentity(by: try CertificateAuthority.create(trustDomain: "claviger.local"))
        #expect(await !reload(access))
        #expect(try await access.upstream.describe(confirmed: true, deadline: soon) == key)
    }

    @Test func `an identity that may not use the key changes nothing, and the next one is noticed at once`()
        async throws
    {
        // Whoever waits for the end of the former connections would notice nothing for an hour.
        let access = try await node.access(closingDelay: .seconds(3600))
        let key = try await access.upstream.describe(confirmed: true, deadline: soon)
        let following = Task { await access.followIdentity() }
        try await follow("second", node, access)
        node.service.denied.withLock { _ = $0.insert("spiffe://claviger.local/workload/denied") }
        try node.renewIdentity(by: node.authority, workload: "denied")
        #expect(
            await eventually {
                node.service.callers.withLock { $0 }.contains("spiffe://claviger.local/workload/denied")
            })
        for _ in 0..<20 {
            #expect(try await access.upstream.describe(confirmed: true, deadline: soon) == key)
            try await Task.sleep(for: .milliseconds(10))
        }
        try await follow("third", node, access)
        following.cancel()
        await following.value
    }

    @Test func `the metrics show an identity on disk that would not survive a restart`() async throws {
        let registry = MetricsRegistry()
        let access = try await FederationAccess(
            try node.configuration.sockets[0], logger: Logger(label: "test"),
            metrics: SocketMetrics(socket: "a", in: registry), lookInterval: .milliseconds(20),
            closingDelay: .milliseconds(1))
        let following = Task { await access.followIdentity() }
        let certificate = node.directory + "/me/cert.pem"
        let series = #"claviger_plugin_identity_refused{socket="a"}"#
        for isRemoved in [false, true] {
            try FileManager.default.removeItem(atPath: certificate)
            if !isRemoved { try Data("garbage".utf8).write(to: URL(fileURLWithPath: certificate)) }
            let isShown = await eventually { registry.exposition().contains("\(series) 1") }
            try node.renewIdentity(by: node.authority)
            let isCleared = await eventually { registry.exposition().contains("\(series) 0") }
            #expect(isShown && isCleared)
        }
        following.cancel()
        await following.value
        await access.close()
    }

    private func follow(_ workload: String, _ node: FakeNode, _ access: FederationAccess) async throws {
        try node.renewIdentity(by: node.authority, workload: workload)
        let name = "spiffe://claviger.local/workload/\(workload)"
        let isTaken = await eventually {
            _ = try? await access.upstream.describe(confirmed: true, deadline: soon)
            return node.service.lastCaller.withLock { $0 } == name
        }
        #expect(isTaken, "\(workload) was not taken")
    }

    @Test func `a disabled key says nothing against a new identity`() async throws {
        let access = try await node.access()
        _ = try await access.upstream.describe(confirmed: true, deadline: soon)
        node.service.isEnabled.withLock { $0 = false }
        try node.renewIdentity(by: node.authority)
        #expect(await reload(access))
    }

    @Test func `Status names the plugin's certificate as soon as it has ended, though connections go on`() async throws
    {
        // Long enough for the first proof on a busy machine.
        try node.renewIdentity(by: node.authority, seconds: 10)
        let access = try await node.access()
        let plugin = KMSPlugin(upstream: access.upstream)
        try await plugin.prepare()
        #expect(try plugin.status().healthz == "ok")
        #expect(await eventually { (try? plugin.status().healthz) != "ok" })
        await plugin.check(confirmed: false)
        let status = try plugin.status()
        #expect(status.healthz.hasPrefix("the certificate \(node.directory)/me/cert.pem expired on 20"))
        #expect(!status.keyID.isEmpty)
    }

    /// One way in which a plugin does not reach its federation.
    private struct Fault: CustomTestStringConvertible {
        var testDescription: String
        var expected: String
        var make: @Sendable (FakeNode, inout SocketConfiguration) async throws -> Void
    }

    private static let faults = [
        Fault(testDescription: "a closed port", expected: ": nothing listens there") { node, _ in
            await node.server.shutdown()
        },
        Fault(testDescription: "an unknown host", expected: "no..host:") { $1.endpoints[0].host = "no..host" },
        Fault(testDescription: "a foreign ca.pem", expected: "was not issued by an authority in ") { node, _ in
            try CertificateAuthority.create(trustDomain: "claviger.local").save(to: node.directory + "/foreign")
            try FileManager.default.removeItem(atPath: node.directory + "/me/ca.pem")
            try FileManager.default.copyItem(
                atPath: node.directory + "/foreign/ca.pem", toPath: node.directory + "/me/ca.pem")
        },
        Fault(testDescription: "another trust domain", expected: "not of the trust domain other.local") {
            $1.trustDomain = "other.local"
        },
        Fault(testDescription: "a clock that is behind", expected: "/me/cert.pem begins only on 20") { node, _ in
            try node.renewIdentity(by: node.authority, seconds: 3 * 86_400)
        },
        Fault(testDescription: "a certificate that has run out", expected: "/me/cert.pem expired on 20") { node, _ in
            try node.renewIdentity(by: node.authority, seconds: -60)
        },
    ]

    @Test(arguments: faults) private func `each fault has a sentence of its own in Status`(fault: Fault) async throws {
        var configuration = try node.configuration.sockets[0]
        try await fault.make(node, &configuration)
        let access = try await FederationAccess(configuration, logger: Logger(label: "test"))
        var timing = PluginTiming()
        timing.callTimeout = .seconds(3)
        let plugin = KMSPlugin(upstream: access.upstream, timing: timing)
        await plugin.check(confirmed: true)
        do throws(PluginRefusal) {
            _ = try plugin.status()
            Issue.record("the plugin is well")
        } catch {
            #expect(error.message.contains(fault.expected), "\(error.message)")
            let others = Self.faults.filter { $0.testDescription != fault.testDescription }
            #expect(!others.contains { error.message.contains($0.expected) }, "\(error.message)")
        }
    }
}
