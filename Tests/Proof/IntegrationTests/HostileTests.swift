import Adversary
import ClientAPI
import FederationHarness
import Files
import LocalDeployment
import TestSupport
import Testing
import Topology

/// A smaller volume of what `claviger-bench hostile` throws.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(4)), .tags(.flooding))
struct HostileTests {
    @Test("Malformed input on every port disturbs nobody", arguments: [UInt64(20_261_123)], [true, false])
    func hostile(seed: UInt64, attacksHTTP: Bool) async throws {
        try await attack(attacksHTTP ? [.http, .signatures] : nil, inputs: 4000, seed: seed)
    }

    @Test("Malformed input and false tokens for the Vault API disturb nobody")
    func vaultVolleys() async throws { try await attack([.vault], inputs: 2000, seed: 20_261_229) }

    @Test("Malformed input and strangers at a KMIP port disturb nobody")
    func kmipVolleys() async throws { try await attack([.kmip], inputs: 2000, seed: 20_261_229) }

    @Test("Malformed input and wrong PINs at the PKCS #11 daemon disturb nobody")
    func tokenVolleys() async throws { try await attack([.pkcs11], inputs: 1000, seed: 20_261_229) }

    /// - Parameter ports: those that a node has only when asked, or nil for all others.
    private func attack(_ ports: [HostilePort]?, inputs: Int, seed: UInt64) async throws {
        let opensPorts = ports != nil
        // The attacker has the certificate of us-east. That node runs only where credentials need the feature level.
        try await TestFederation.run(without: opensPorts ? [] : ["us-east"]) { federation, client in
            try await federation.allowPlugins(client)
            let opened = opensPorts ? try await openFurtherPorts(of: federation) : federation
            let name = try await federation.leader(client)
            let holders = federation.federation.topology.nodes.filter { TestFederation.holders.contains($0.name) }
            let plugin = try LocalPlugin(
                "eu", key: TestFederation.key, endpoints: holders.map(\.apiEndpoint), regions: holders.map(\.region),
                program: Programs.plugin, layout: federation.federation.layout)
            defer { plugin.stop() }
            try await blocking { try plugin.waitUntilServing() }
            let setup = HostileSetup(
                federation: opened.federation, target: try opened.node(name),
                captured: try federation.node("us-east"), plugin: plugin, key: TestFederation.key)
            try await eventually("the plugin serves") {
                try await setup.checkPlugin()
                return true
            }
            // How long a call takes is for claviger-bench to judge, on a machine that does nothing else.
            var promise = HostileReport.Promise()
            promise.longestCallMilliseconds = 20_000
            let report = try await HostileRun(setup, inputs: inputs, seed: seed, ports: ports, promise: promise).run()
            #expect(report.broken.isEmpty, "\(report.broken)")
            #expect(report.attacks.map(\.port) == ports ?? [.peer, .api, .metrics, .plugin])
            for attack in report.attacks {
                #expect(attack.inputs >= inputs)
                for kind in attack.kinds { #expect(kind.inputs > 0, "\(attack.port): \(kind.kind)") }
            }
            #expect(LocalFederation.isReady(try federation.node(name)))
        }
    }

    /// Restarts the holders, because a node reads its HTTP and KMIP ports only at the start.
    private func openFurtherPorts(of federation: TestFederation) async throws -> TestFederation {
        let local = federation.federation
        try await federation.stop()
        // The federation has a block of a hundred ports, and uses the first twelve.
        let topology = try local.topology.withHTTPPorts(aboveMetrics: 12)
        try PrivateFile.write(topology.text, to: local.topologyPath, replacing: true)
        let opened = TestFederation(
            federation: try LocalFederation(topologyPath: local.topologyPath, layout: local.layout))
        try opened.federation.openKMIPPorts(for: "eu", aboveMetrics: 24)
        try await opened.begin(without: ["us-east"])
        return opened
    }
}
