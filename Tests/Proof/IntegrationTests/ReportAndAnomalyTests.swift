import Audit
import ClientAPI
import FederationHarness
import Files
import Foundation
import LocalDeployment
import NIOCore
import TestSupport
import Testing
import Topology

/// Reports typed as in a shell, and a principal that begins to flood.
@Suite(.enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(3)))
struct ReportAndAnomalyTests {
    @discardableResult
    private func shell(
        _ line: String, in federation: TestFederation, code: Int32 = 0, says words: String? = nil
    ) async throws -> ProgramEnd {
        let root = federation.federation.layout.root
        let end = try await Shell.run("set -eo pipefail; cd \(root); \(line)", ["CLAVIGER_DIR": root])
        try #require(end.code == code && words.map { end.text.contains($0) } != false, "\(line): \(end)")
        return end
    }

    @Test("Reports come in pages and verify without a node; a flood is flagged and throttled")
    func wholeFlow() async throws {
        try await TestFederation.run(of: TestFederation.holders) { federation, client in
            try await shell("claviger federation upgrade; claviger report public-keys eu > keys", in: federation)
            try await makeReports(federation, client)
            try await expectThrottle(federation, client)
            try await federation.stop()
            try await shell(
                """
                for file in residency.text keys.html access.json; do claviger report verify $file --keys keys; done
                sed 's/$/\\r/' residency.text | iconv -t UTF-16 > windows; claviger report verify windows --keys keys
                """, in: federation, says: "windows: signed by eu-")
            try await shell(
                "sed s/eu-north/us-north/ residency.text > forged; claviger report verify forged --keys keys",
                in: federation, code: 1, says: "the file was changed")
        }
    }

    private func makeReports(_ federation: TestFederation, _ client: FailoverClient) async throws {
        // Each key's row names all these statements, so that a few keys fill several pages.
        let long = String(repeating: "n", count: 60)
        let statements = (0..<64).map {
            "{id: \(long)\($0), effect: allow, principals: [spiffe://x/y], actions: [use]}"
        }
        for number in 0..<8 {
            _ = try await client.putPolicy(
                placement: "eu", name: "\(long)\(number)",
                document: "statements: [\(statements.joined(separator: ", "))]")
        }
        for number in 0..<19 { _ = try await client.createKey("eu/acme/key-\(number)") }
        let access = try await shell("claviger report access eu --output json | tee access.json", in: federation)
        let rows = try #require((try access.json() as? [String: Any])?["keys"] as? [Any])
        #expect(rows.count == 20 && access.text.utf8.count > 1 << 20)
        try await shell("claviger report residency eu | tee residency.text", in: federation, says: "backupTooOld")
        try await shell("claviger report keys eu --format html --out keys.html --strict", in: federation)
        let inventory = "claviger report crypto-inventory eu --policy policy --strict"
        try await shell(
            "echo 'algorithms: [ed25519]' > policy; \(inventory)", in: federation, code: 1, says: "20 findings")
        try await shell("echo 'maxAge: 1y' > policy; \(inventory)", in: federation, code: 1, says: "policy: line 1")
        try await shell("claviger report keys eu --tenant acne", in: federation, code: 1, says: "no tenant acne")
        try await shell("claviger ca issue --ca ca --uri spiffe://claviger.local/workload/x --out x", in: federation)
        for command in ["keys", "public-keys"] {
            try await shell(
                "claviger report \(command) eu --identity x", in: federation, code: 1, says: "permissionDenied")
        }
    }

    private func expectThrottle(_ federation: TestFederation, _ client: FailoverClient) async throws {
        let (node, files) = (try federation.node("eu-west"), federation.files("eu-west"))
        try await shell("claviger limit set eu flagged --default --rate 1", in: federation)
        try await RunningFederation(federation.federation, daemon: federation.programs.daemon).stop([node.name])
        _ = try federation.federation.launch(
            node, daemon: federation.programs.daemon, environment: ["CLAVIGER_ANOMALY_LEARNING": "5s"])
        func encrypt() async throws {
            _ = try await client.encrypt(key: TestFederation.key, plaintext: [1], at: node.name)
        }
        try await eventually("the node serves again") {
            try await encrypt()
            return true
        }
        for _ in 0..<30 {
            try await Task.sleep(for: .milliseconds(200))
            try await encrypt()
        }
        func metrics() -> String { LoopbackProbe.text(host: node.host, port: node.metricsPort, path: "/metrics") ?? "" }
        #expect(metrics().contains(#"claviger_anomaly_flagged_principals{group="2"} 0"#))
        var item = Claviger_V1_EncryptRequest()
        (item.key, item.plaintext) = (TestFederation.key, Data([1]))
        try await eventually("the flood is throttled") {
            _ = try await client.encryptBatch(Array(repeating: item, count: 200))
            return !metrics().contains(#"claviger_throttled_total{group="2",scope="flagged"} 0"#)
        }
        #expect(metrics().contains(#"claviger_anomaly_signals_total{signal="rate"} 1"#))
        #expect(metrics().contains(#"claviger_anomaly_flagged_principals{group="2"} 1"#))
        #expect(try TextFile.read(files.logPath, limit: 1 << 24).contains("principal flagged"))
        try await eventually("the flag is in the audit log") {
            try AuditReader.tail(directory: "\(files.dataPath)/audit", limit: 10_000).map(\.record).contains {
                $0.action == "anomaly" && $0.effectText == "flagged, score 2: rate" && $0.principal.hasSuffix("/admin")
            }
        }
    }
}
