import ClientAPI
import Files
import Foundation
import Glibc
import Identity
import LocalDeployment
import Raft
import Storage
import TestSupport
import Testing
import Topology

/// The operator's command at work on a federation, typed as in a shell.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(3)))
struct OperatorTests {
    @Test("Results are whole or the command fails, texts come back as they were, and what is absent is null")
    func results() async throws {
        try await TestFederation.run { federation, _ in
            let root = federation.federation.layout.root
            let here = ["CLAVIGER_DIR": root]
            try await expectWhole(here)
            try await expectRoundTrip(root, here)
            try await expectNulls(here)
            try await expectTags(here)
            try await expectTargets(federation, here)
        }
    }

    @Test("A node that was just drained starts at once")
    func drained() async throws {
        try await TestFederation.run { federation, client in
            let here = ["CLAVIGER_DIR": federation.federation.layout.root]
            let name = try await federation.leader(client)
            let former = try #require(try federation.process(name).pid())
            let ending = try await Shell.run("claviger node drain \(name) && claviger local start \(name)", here)
            #expect(ending.code == 0, "\(ending)")
            let present = try #require(try federation.process(name).pid())
            #expect(present != former)
            #expect(LocalFederation.isReady(try federation.node(name)))
        }
    }

    @Test("A node alone, and a replica that has stopped for good, are not good")
    func degraded() async throws {
        try await TestFederation.run { federation, client in
            let here = ["CLAVIGER_DIR": federation.federation.layout.root]
            let placement = try await client.describeFederation().placements.first { $0.name == "eu" }
            try await expectStopped(try #require(placement).group, federation, here)
            try await expectAlone(federation, here)
        }
    }

    @Test("A topology is applied although its operator may not see the policies of a placement")
    func unseenPolicies() async throws {
        try await TestFederation.run { federation, client in
            let admin = "spiffe://claviger.local/operator/admin"
            let blind = "statements: [{id: blind, effect: forbid, principals: [\"\(admin)\"], actions: [getPolicy]}]"
            _ = try await client.putPolicy(placement: "eu", name: "blind", document: blind)
            let text = try TextFile.read(federation.federation.topologyPath, limit: FederationTopology.fileLimit)
            let path = "\(federation.federation.layout.root)/next.yaml"
            let next = "survive: region, maxStaleness: 5m, policy: \"statements: []\"}"
            try PrivateFile.write(text.replacing("survive: region}", with: next), to: path)
            try await eventually("the policy is in force") {
                try await OperatorCommand.run(["topology", "plan", path], in: federation).text.contains(
                    "? policy topology")
            }
            let applied = try await OperatorCommand.run(["topology", "apply", path], in: federation)
            #expect(applied.code == 1 && applied.text.contains("the topology is applied, but policy"), "\(applied)")
            try await eventually("the placement is as the file says") {
                let placement = try await client.describeFederation().placements.first { $0.name == "eu" }
                return placement?.maximumStalenessMilliseconds == 300_000
            }
        }
    }

    // MARK: Parts

    private func expectStopped(
        _ group: UInt64, _ federation: TestFederation, _ here: [String: String]
    ) async throws {
        let stopped = "eu-north"
        try await federation.stop()
        try quarantine(group, at: stopped, in: federation)
        for name in TestFederation.holders { try await federation.start(name, untilReady: false) }
        try await eventually("the others serve without it") {
            let report = try await status(here)
            return report.node("eu-west")?.health == "good" && report.node(stopped)?.health == "degraded"
        }
        let report = try await status(here)
        let problem = try #require(report.node(stopped)?.problem)
        #expect(problem.contains("eu stopped here: ") && problem.contains("set by a test"), "\(problem)")
        let eu = try #require(report.groups.first { $0.name == "eu" })
        #expect(eu.freshnessMilliseconds == nil, "\(eu)")
        #expect(eu.replicas.filter { $0.stopped != nil }.map(\.node) == [stopped], "\(eu)")
    }

    private func expectAlone(_ federation: TestFederation, _ here: [String: String]) async throws {
        try await federation.stop()
        try await federation.start("eu-west", untilReady: false)
        // Without a quorum its door opens after a while.
        try await eventually("the node answers") { try await status(here).node("eu-west") != nil }
        let node = try #require(try await status(here).node("eu-west"))
        #expect(node.health == "degraded" && node.problem?.contains("eu has no leader here") == true, "\(node)")
        let table = try await Shell.run("claviger federation status", here)
        #expect(table.code == 0 && !table.text.contains("18446744073709551615"), "\(table)")
    }

    private func expectWhole(_ here: [String: String]) async throws {
        let full = try await Shell.run("echo secret | claviger encrypt \(TestFederation.key) > /dev/full", here)
        let reason = "claviger: standard output cannot be written: No space left on device\n"
        #expect(full.code == 1 && full.text == reason, "\(full)")
        let line = "head -c 40000 /dev/zero | claviger encrypt \(TestFederation.key)"
        // The file takes a part of the ciphertext.
        let part = try await Shell.run("trap '' XFSZ; ulimit -f 8; \(line) 2> /dev/null > \"$CLAVIGER_DIR/part\"", here)
        #expect(part.code == 1, "\(part)")
        let whole = try await Shell.run("\(line) | claviger decrypt | wc -c", here)
        #expect(whole.code == 0 && whole.text == "40000\n", "\(whole)")
        let closed = try await Shell.run("{ sleep 0.2; \(line); } | true; exit ${PIPESTATUS[0]}", here)
        #expect(closed.code == 128 + SIGPIPE && closed.text.isEmpty, "\(closed)")
    }

    private func expectRoundTrip(_ root: String, _ here: [String: String]) async throws {
        for ending in ["", "\n", "\n\n\n"] {
            let document = """
                statements:
                  - {id: "a", effect: allow, principals: ["spiffe://claviger.local/operator/b"], actions: [read]}
                """
            let path = "\(root)/policy.yaml"
            try PrivateFile.write(document + ending, to: path, replacing: true)
            let sent = try await Shell.run(
                "claviger policy put eu text \(path) && claviger policy get eu text > \(path).2 "
                    + "&& cmp \(path) \(path).2",
                here)
            #expect(sent.code == 0, "\(sent)")
        }
    }

    private func expectNulls(_ here: [String: String]) async throws {
        let show = try await Shell.run("claviger key show \(TestFederation.key) --output json", here)
        let key = try #require(try show.json() as? [String: Any])
        let version = try #require((key["versions"] as? [[String: Any]])?.first)
        #expect(version["destroyAfter"] is NSNull && version["created"] is String, "\(show)")
        for line in ["key show \(TestFederation.key)", "placement list", "policy get eu", "federation status"] {
            let ending = try await Shell.run("claviger \(line) --output json", here)
            #expect(ending.code == 0 && !ending.text.contains("\"-\""), "\(ending)")
        }
    }

    private func expectTags(_ here: [String: String]) async throws {
        let lines = [
            "key create eu/acme/tagged a=1 --tag b=2", "key tag eu/acme/tagged --tag a=1 --tag b=2",
            "key tag eu/acme/tagged a=1 b=2",
        ]
        for line in lines {
            let ending = try await Shell.run("claviger \(line) --output json", here)
            let key = try ending.json() as? [String: Any]
            #expect(key?["tags"] as? [String: String] == ["a": "1", "b": "2"], "\(line): \(ending)")
        }
        #expect(try await Shell.run("claviger key tag eu/acme/tagged", here).code == 2)
    }

    /// Who is asked, by variables, by options, and by `--only`.
    private func expectTargets(_ federation: TestFederation, _ here: [String: String]) async throws {
        let layout = federation.federation.layout
        let node = try federation.node("eu-central")
        let elsewhere = [
            "CLAVIGER_ENDPOINT": "\(node.host):\(node.apiPort)",
            "CLAVIGER_IDENTITY": layout.identity(named: "admin").path,
        ]
        let list = try await Shell.run("claviger placement list", elsewhere)
        #expect(list.code == 0 && list.text.contains("eu-central"), "\(list)")
        for text in ["nowhere", ",", "\(node.host):\(node.apiPort),"] {
            let wrong = try await Shell.run("claviger placement list", here.merging(["CLAVIGER_ENDPOINT": text]) { $1 })
            #expect(wrong.code == 2 && wrong.text.contains("CLAVIGER_ENDPOINT: "), "\(wrong)")
        }
        let named = try await Shell.run(
            "claviger placement list --dir \(layout.root)", ["CLAVIGER_ENDPOINT": "nowhere"])
        #expect(named.code == 0, "\(named)")

        let only = try await Shell.run("claviger federation status --only --output json", elsewhere)
        let status = try JSONDecoder().decode(StatusReport.self, from: Data(only.text.utf8))
        #expect(status.answeredBy == "eu-central" && status.node("eu-central")?.health == "good", "\(only)")
        #expect(status.nodes.count { $0.health == "unknown" } == status.nodes.count - 1, "\(only)")
        // us-east may not hold the key: others would have answered for it.
        let foreign = try federation.node("us-east")
        let refused = try await Shell.run(
            "claviger key show \(TestFederation.key) --only --timeout 2 --endpoint \(foreign.host):\(foreign.apiPort)",
            here)
        #expect(refused.code == 1 && refused.text.contains("sovereigntyViolation"), "\(refused)")
        #expect(try await Shell.run("claviger placement list --only", here).code == 2)
    }

    // MARK: Looking

    /// Leaves in a stopped node's store what it notes when it must never vote again.
    private func quarantine(_ group: UInt64, at node: String, in federation: TestFederation) throws {
        let store = try RocksDBStore(path: "\(federation.files(node).dataPath)/store")
        defer { store.close() }
        let number = (0..<8).map { UInt8(truncatingIfNeeded: group >> (56 - 8 * $0)) }
        try store.setFact(Array("set by a test".utf8), for: Array("quarantine/".utf8) + number)
    }

    private func status(_ here: [String: String]) async throws -> StatusReport {
        let ending = try await Shell.run("claviger federation status --output json", here)
        guard ending.code == 0 else { throw TestFailure("\(ending)") }
        return try JSONDecoder().decode(StatusReport.self, from: Data(ending.text.utf8))
    }

    private struct StatusReport: Decodable {
        struct Node: Decodable {
            let node: String
            let health: String
            let problem: String?
        }

        struct Replica: Decodable {
            let node: String
            let stopped: String?
        }

        struct Group: Decodable {
            let name: String
            let freshnessMilliseconds: UInt64?
            let replicas: [Replica]
        }

        let answeredBy: String
        let nodes: [Node]
        let groups: [Group]

        func node(_ name: String) -> Node? { nodes.first { $0.node == name } }
    }
}
