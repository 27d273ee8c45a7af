import ClientAPI
import FederationHarness
import FoundationEssentials
import KubernetesKMS
import LocalDeployment
import Topology
import Verification

/// What must not be found in the US, and what the running nodes said.
struct DemoCanaries: Sendable {
    let patterns: [CanarySearch.Pattern]
    /// The pages of `/metrics` of the nodes in the US, by node.
    let metrics: [String: String]
}

/// Asks every node what it holds, and collects what is searched for afterwards.
struct VerificationChapter {
    let demo: DemoFederation
    let report: DemoReport
    let admin: FailoverClient

    /// What `claviger placement verify` prints.
    private struct Answer: Decodable {
        struct Verdict: Decodable {
            let rows: [Row]
            let violations: [String]
            let gaps: [String]
        }

        struct Row: Decodable {
            let placement: String
            let node: String
            let epochs: [UInt32]
            let standing: String
        }

        let verdict: Verdict
        let isClean: Bool
    }

    func run(
        _ plugins: DemoPlugins, keys: [String], plaintexts: [[UInt8]]
    ) async throws -> DemoCanaries {
        report.chapter("Where everything is")
        // The search for the tenant's name then shows that a revocation leaves it at home too.
        let user = "spiffe://\(demo.running.topology.trustDomain)/tenant/\(demo.euTenant)/user/former"
        try await demo.command("ca", "revoke", "--uri", user, "--placement", "eu")
        let text = try await demo.command("placement", "verify", "--output", "json")
        let answer = try JSONDecoder().decode(Answer.self, from: Data(text.utf8))
        let verdict = answer.verdict
        for placement in ["eu", "us"] {
            let rows = verdict.rows.filter { $0.placement == placement }
            report.check(
                rows.count == 3
                    && rows.allSatisfy {
                        $0.standing == PlacementVerdict.Row.Standing.holder.rawValue && !$0.epochs.isEmpty
                    },
                "placement '\(placement)': replicas and epoch keys at its three holders and nowhere else",
                rows.map(\.node).joined(separator: ", "))
        }
        report.check(
            answer.isClean, "placement verify: all nodes answered, nothing is outside",
            (verdict.violations + verdict.gaps).joined(separator: "; "))
        return DemoCanaries(patterns: try await patterns(plugins, keys, plaintexts), metrics: pages())
    }

    private func patterns(
        _ plugins: DemoPlugins, _ keys: [String], _ plaintexts: [[UInt8]]
    ) async throws -> [CanarySearch.Pattern] {
        var patterns = [CanarySearch.Pattern(label: "EU tenant", bytes: Array(demo.euTenant.utf8))].compactMap { $0 }
        for name in [demo.euKey] + keys.prefix(8) {
            let id = Array(try await admin.describeKey(name).id)
            patterns += CanarySearch.patterns(label: "id of \(name)", secret: id)
        }
        for socket in plugins.sockets where socket.placement == "eu" {
            let keyID = Array(try await socket.status().keyID.utf8)
            patterns += [CanarySearch.Pattern(label: "key_id of the EU cluster", bytes: keyID)].compactMap { $0 }
        }
        for plaintext in plaintexts {
            patterns += CanarySearch.patterns(label: "plaintext of the EU cluster", secret: plaintext)
        }
        return patterns
    }

    private func pages() -> [String: String] {
        var pages: [String: String] = [:]
        for node in demo.nodes(in: "US") {
            pages[node.name] = LoopbackProbe.text(host: "127.0.0.1", port: node.metricsPort, path: "/metrics")
        }
        return pages
    }
}
