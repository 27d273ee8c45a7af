import KubernetesKMS
import Logging
import Synchronization
import Telemetry
import TestSupport
import Testing

/// A plugin that uses version 2 of a key whose backup has only version 1.
@Suite struct LostVersionTests {
    private final class Log: Sendable {
        let lines = Mutex<[String]>([])
    }

    private let upstream = TableUpstream()
    private let log = Log()
    private let registry = MetricsRegistry()
    private let plugin: KMSPlugin
    private let backup: UpstreamKey
    private let rotated: UpstreamKey

    init() async throws {
        backup = upstream.state.withLock { $0.key }
        upstream.rotate()
        rotated = upstream.state.withLock { $0.key }
        let logger = Logger(label: "test") { [log] label in
            LineLogHandler(label: label, level: .error) { line in log.lines.withLock { $0.append(line) } }
        }
        var timing = PluginTiming()
        timing.callTimeout = .seconds(60)
        plugin = KMSPlugin(
            upstream: upstream, timing: timing, logger: logger, metrics: SocketMetrics(socket: "a", in: registry))
        try await plugin.prepare()
    }

    private var losses: [String] { log.lines.withLock { $0.filter { $0.contains("is lost") } } }

    private func restore() { upstream.state.withLock { $0.key = backup } }

    private func expectPresentKey(cause: String) throws {
        let present = KeyIdentifier.make(upstream.state.withLock { $0.key })
        #expect(present != KeyIdentifier.make(rotated))
        #expect(try plugin.status() == KMSPlugin.Status(healthz: "ok", keyID: present))
        #expect(losses.count == 1)
        #expect(registry.exposition().contains("claviger_plugin_lost_versions_total{socket=\"a\"} 1\n"))
        for text in [cause, "do not restart any API server", KeyIdentifier.make(rotated)] {
            #expect(losses.first?.contains(text) == true, "\(text)")
        }
    }

    @Test func `one look after a restore replaces the key_id, and the loss is logged once`() async throws {
        restore()
        await plugin.check(confirmed: false)
        try expectPresentKey(cause: "without version 2")
        await plugin.check(confirmed: false)
        #expect(losses.count == 1)
    }

    @Test func `an Encrypt that comes before that look is served with the restored version`() async throws {
        restore()
        let wrapped = try await plugin.encrypt([1], deadline: .now + .seconds(20))
        #expect(wrapped.keyID == KeyIdentifier.make(backup))
        try expectPresentKey(cause: "without version 2")
    }

    @Test(arguments: [1, 2])
    func `a version number that stands for other material is a loss`(rotations: Int) async throws {
        restore()
        for _ in 0..<rotations { upstream.rotate(after: 500) }
        await plugin.check(confirmed: false)
        try expectPresentKey(cause: "rotated again")
    }

    @Test(arguments: [5, 500] as [Int64])
    func `another key of the same name is a loss, whatever its date`(time: Int64) async throws {
        upstream.state.withLock {
            $0.key = UpstreamKey(
                cluster: [1], key: [7], version: 1, activatedAt: time, isEnabled: true, creationTimes: [1: time])
        }
        await plugin.check(confirmed: false)
        try expectPresentKey(cause: "created again")
    }

    @Test func `the lost key_id is withdrawn even if the restored version cannot be proved`() async throws {
        restore()
        upstream.state.withLock { $0.encryptFailure = UpstreamError(.unavailable, "busy") }
        await plugin.check(confirmed: false)
        #expect(try plugin.status().keyID == KeyIdentifier.make(backup))
        #expect(try plugin.status().healthz != "ok")
        #expect(losses.count == 1)
    }

    @Test func `a restored key that is disabled stops writes, and the loss is logged`() async throws {
        restore()
        upstream.state.withLock { $0.key.isEnabled = false }
        await plugin.check(confirmed: false)
        #expect(throws: PluginRefusal.self) { try plugin.status() }
        #expect(losses.count == 1)
    }

    @Test func `neither a rotation nor a backup that has the version as pending is a loss`() async throws {
        restore()
        upstream.state.withLock { $0.key.creationTimes = rotated.creationTimes }
        await plugin.check(confirmed: false)
        #expect(try plugin.status() == KMSPlugin.Status(healthz: "ok", keyID: KeyIdentifier.make(backup)))
        upstream.rotate()
        await plugin.check(confirmed: false)
        #expect(try plugin.status() == KMSPlugin.Status(healthz: "ok", keyID: KeyIdentifier.make(rotated)))
        #expect(losses.isEmpty)
    }

    @Test(arguments: [true, false])
    func `a holder that lags changes nothing, with or without a quorum`(hasQuorum: Bool) async throws {
        upstream.state.withLock {
            $0.lagging = backup
            $0.quorumFailure = hasQuorum ? nil : UpstreamError(.unavailable, "no leader")
        }
        await plugin.check(confirmed: false)
        #expect(try plugin.status().keyID == KeyIdentifier.make(rotated))
        #expect(losses.isEmpty)
    }

    @Test func `a confirmed answer that a rotation has overtaken changes nothing`() async throws {
        restore()
        let looks = upstream.state.withLock {
            $0.holdsConfirmedAnswers = true
            return $0.describes
        }
        let slow = Task { await plugin.check(confirmed: true) }
        #expect(await eventually { upstream.state.withLock { $0.describes } > looks })
        upstream.state.withLock { $0.key = rotated }
        upstream.rotate()
        await plugin.check(confirmed: false)
        upstream.release()
        await slow.value
        #expect(try plugin.status().keyID == KeyIdentifier.make(upstream.state.withLock { $0.key }))
        #expect(losses.isEmpty)
    }

    @Test func `a holder from before the restore does not bring the lost version back`() async throws {
        restore()
        await plugin.check(confirmed: false)
        // That holder also encrypts with the lost version, and only the quorum is beyond it.
        upstream.state.withLock {
            $0.key = rotated
            $0.quorumFailure = UpstreamError(.unavailable, "no leader")
        }
        await plugin.check(confirmed: false)
        #expect(try plugin.status().keyID == KeyIdentifier.make(backup))
    }

    @Test func `writes that an empty placement has stopped stay stopped while it is being restored`() async throws {
        for kind in [UpstreamError.Kind.refused, .unavailable, .unreachable, .deadline] {
            upstream.state.withLock { $0.failure = UpstreamError(kind, "as told") }
            await plugin.check(confirmed: false)
            #expect(throws: PluginRefusal.self) { try plugin.status() }
        }
        restore()
        upstream.state.withLock { $0.failure = nil }
        await plugin.check(confirmed: false)
        try expectPresentKey(cause: "without version 2")
    }

    @Test func `an Encrypt that is refused until its deadline fails with the refusal`() async throws {
        upstream.state.withLock { $0.encryptFailure = UpstreamError(.versionRetired, "not this version") }
        await #expect(throws: PluginRefusal(.unavailable, "not this version")) {
            try await plugin.encrypt([1], deadline: .now + .seconds(2))
        }
    }
}
