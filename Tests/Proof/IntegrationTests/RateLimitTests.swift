import ClientAPI
import FoundationEssentials
import LocalDeployment
import NIOCore
import TestSupport
import Testing
import Topology

@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(3)))
struct RateLimitTests {
    @Test("A client waits out a rate limit at its node, unless its deadline comes first")
    func waiting() async throws {
        try await TestFederation.run(of: TestFederation.holders) { federation, client in
            try await eventually("the limit is stored") {
                _ = try await client.setLimit(placement: "eu", scope: "tenant", subject: "acme", rate: 1, burst: 1)
                return true
            }
            for _ in 0..<4 {
                _ = try await client.encrypt(key: TestFederation.key, plaintext: [1], timeout: .seconds(20))
            }
            let series = #"claviger_throttled_total{group="2",scope="tenant"}"#
            let refusals = try TestFederation.holders.map { try metric(series, at: $0, of: federation) ?? 0 }
            #expect((1...6).contains(refusals.reduce(0, +)), "\(refusals)")
            try await eventually("a call without time to wait is refused") {
                do throws(ClientError) {
                    _ = try await client.encrypt(key: TestFederation.key, plaintext: [1], timeout: .milliseconds(150))
                    return false
                } catch {
                    return error.code == .quotaExceeded && error.message.contains("the tenant's limit of 1")
                }
            }
        }
    }

    @Test("Metrics show a scheduled destruction, and an old epoch for as long as a holder is away")
    func lifecycleMetrics() async throws {
        try await TestFederation.run(of: TestFederation.holders) { federation, client in
            func expect(_ name: String, _ values: ClosedRange<Double>) async throws {
                try await eventually("\(name) is in \(values)") {
                    values.contains(try metric("claviger_\(name){group=\"2\"}", at: "eu-west", of: federation) ?? -1)
                }
            }
            try await expect("epoch_period_seconds", 86_400...86_400)
            try await expect("epoch_age_seconds", 1...180)
            try await expect("versions_pending_destruction", 0...0)
            let policy = """
                statements:
                  - id: end
                    effect: allow
                    principals: ["spiffe://claviger.local/operator/admin"]
                    actions: [scheduleDestruction]
                """
            _ = try await client.putPolicy(placement: "eu", name: "end", document: policy)
            _ = try await client.changeState(.scheduleDestruction, of: TestFederation.key, evenIfUsed: true)
            try await expect("versions_pending_destruction", 1...1)
            _ = try await blocking { LocalProcess.stop([try federation.process("eu-north")]) }
            _ = try await client.requestTurnover(of: "eu", tenantKeys: false)
            try await expect("old_epochs", 1...1)
            try await federation.begin()
            try await expect("old_epochs", 0...0)
        }
    }

    private func metric(_ series: String, at name: String, of federation: TestFederation) throws -> Double? {
        let node = try federation.node(name)
        let text = LoopbackProbe.text(host: node.host, port: node.metricsPort, path: "/metrics") ?? ""
        return text.split(separator: "\n").first { $0.hasPrefix(series) }.flatMap {
            Double($0.dropFirst(series.count + 1))
        }
    }
}
