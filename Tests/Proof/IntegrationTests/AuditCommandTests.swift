import ClientAPI
import FederationHarness
import Files
import Foundation
import LocalDeployment
import TestSupport
import Testing

@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(4)))
struct AuditCommandTests {
    /// `claviger audit …`, where `@` stands for the federation's directory.
    private struct Auditor {
        let federation: TestFederation
        var root: String { federation.federation.layout.root }

        func words(_ line: String) -> [String] {
            ["audit"] + line.split(separator: " ").map { String($0).replacing("@", with: root) }
        }

        @discardableResult
        func run(_ line: String, code: Int32 = 0, says: String = "") async throws -> String {
            let end = try await OperatorCommand.run(words(line), in: federation)
            #expect(end.code == code && (says.isEmpty || end.text.contains(says)), "\(line): \(end)")
            return end.text
        }

        func save(_ line: String, as name: String) async throws {
            try PrivateFile.write(try await run(line), to: "\(root)/\(name)", replacing: true)
        }

        func read(_ name: String) throws -> String { try TextFile.read("\(root)/\(name)", limit: 1 << 24) }
        func directory(_ node: String) -> String { "\(federation.files(node).dataPath)/audit" }
    }

    private static let proof = "--keys @/keys --heads @/heads"

    @Test("Records are read, exported, proven offline and pruned, stay at home, and a log that was put back is found")
    func life() async throws {
        try await TestFederation.run { federation, client in
            let auditor = Auditor(federation: federation)
            _ = try await client.encrypt(key: TestFederation.key, plaintext: [1])
            try await auditor.run("tail eu --action encrypt", says: "encrypt  eu/acme/orders  ok  spiffe://")
            try await auditor.run("search eu --action createKey --since 1h --output json", says: #""change":{"group":"#)
            try await auditor.run("search --node eu-west --action readAudit --format ocsf", says: #""class_uid":6003"#)
            try await expectPages(auditor, client)
            try await expectRefusals(auditor)
            try await expectExporter(auditor, client)
            try await expectPruning(auditor)
            try await expectRollbackFound(auditor)

            for node in ["eu-central", "eu-north"] { #expect(try federation.process(node).crash()) }
            try await auditor.run("tail eu --node eu-west --action readAudit", says: "readAudit")
            try await auditor.run("search eu --action readAudit", code: 1, says: "eu-west:")
        }
    }

    /// More records than a page has, from either end.
    private func expectPages(_ auditor: Auditor, _ client: FailoverClient) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<50 {
                group.addTask {
                    for _ in 0..<50 { _ = try await client.encrypt(key: TestFederation.key, plaintext: [2]) }
                }
            }
        }
        let all = try await auditor.run("search eu --action encrypt").split(separator: "\n")
        let latest = try await auditor.run("tail eu --action encrypt -n 2400").split(separator: "\n")
        #expect(Set(all).count == all.count && all.count > 2500)
        #expect(Set(latest).intersection(all).count == 2400)
    }

    private func expectRefusals(_ auditor: Auditor) async throws {
        try await auditor.run("tail eu --node us-east", code: 1, says: "sovereigntyViolation")
        try await auditor.run("export eu", code: 2, says: "--jurisdiction")
        let abroad = try await auditor.run(
            "export eu --jurisdiction EU --jurisdiction US", code: 1, says: "stay under EU")
        #expect(!abroad.contains("acme"))
        let issue = ["ca", "issue", "--ca", auditor.federation.federation.layout.authorityPath]
        let made = try await blocking {
            try runProgram(
                Programs.built.command,
                issue + ["--uri", "spiffe://claviger.local/bob", "--out", "\(auditor.root)/bob"])
        }
        try #require(made.code == 0, "\(made)")
        for line in ["tail eu", "tail --node us-east", "prune eu --older-than 0m"] {
            try await auditor.run("\(line) --identity @/bob", code: 1, says: "permissionDenied")
        }
        try await auditor.run(
            "search eu --principal spiffe://claviger.local/bob", says: "readAudit  eu  permissionDenied")
        try await auditor.save("heads eu --fresh", as: "heads")
        try await auditor.save("keys eu --identity @/bob", as: "keys")
    }

    /// An exporter that is killed delivers each record once, and does not keep the logs growing.
    private func expectExporter(_ auditor: Auditor, _ client: FailoverClient) async throws {
        let line = "export eu --jurisdiction EU --file @/export --cursor @/cursor --metrics @/lag"
        let exporter = try OperatorCommand(auditor.words(line + " --follow"), in: auditor.federation)
        defer { exporter.kill() }
        _ = try await client.rotateKey(TestFederation.key)
        try await eventually("the exporter delivers") { try auditor.read("export").contains("rotateKey") }
        try await auditor.run(line, code: 1, says: "another exporter")
        var (seen, since) = ("", ContinuousClock.now)
        try await eventually("nothing is written for longer than a head waits") {
            let cursor = try auditor.read("cursor")
            if cursor != seen { (seen, since) = (cursor, .now) }
            return .now - since > .seconds(11)
        }
        #expect(
            try auditor.read("lag").contains(#"claviger_audit_export_lag_records{node="eu-west",placement="eu"} 0"#))
        exporter.kill()
        _ = try await exporter.end(within: .seconds(10))
        let file = try FileHandle(forWritingTo: URL(fileURLWithPath: "\(auditor.root)/export"))
        try file.seekToEnd()
        try file.write(contentsOf: Data(#"{"log":"eu-w"#.utf8))
        try await auditor.save("heads eu --fresh", as: "heads")
        try await auditor.run(line)
        try await auditor.run("verify --file @/export \(Self.proof)", says: "intact")
        let forged = try auditor.read("export").replacing(#""action":"encrypt""#, with: #""action":"sign""#)
        try PrivateFile.write(forged, to: "\(auditor.root)/forged")
        try await auditor.run("verify --file @/forged \(Self.proof)", code: 1, says: "not those that were signed")
    }

    private func expectPruning(_ auditor: Auditor) async throws {
        let files = "verify --directory \(auditor.directory("eu-west")) \(Self.proof)"
        let trace = String(repeating: "4b", count: 16)
        // The first closes the open file, and the second finds it too young.
        for age in ["0m", "1h", "0m"] {
            try await auditor.run(files, says: "intact")
            try await auditor.run("prune eu --older-than \(age) --traceparent 00-\(trace)-00f067aa0ba902b7-01")
        }
        try await auditor.run(files, code: 1, says: "are missing, and were not pruned")
        let lines = try await auditor.run("search eu --action encrypt").split(separator: "\n")
        let notes = lines.filter { $0.hasPrefix("claviger: node eu-") && $0.contains(" has no records before ") }
        #expect(!notes.isEmpty && notes == lines)
        try await auditor.run("search eu --action audit.prune", says: "admin  trace:\(trace)  records ")
        try await auditor.run("search eu --action audit.prune --trace-id \(trace)", says: "audit.prune")
        try await auditor.run("verify eu \(Self.proof)", says: "intact")
        try await auditor.save("heads eu --fresh", as: "heads")
        try await auditor.run(files, says: "intact")
    }

    private func expectRollbackFound(_ auditor: Auditor) async throws {
        let (federation, directory) = (auditor.federation, auditor.directory("eu-north"))
        func restart(_ change: () throws -> Void) async throws {
            #expect(try federation.process("eu-north").crash())
            try change()
            try await federation.start("eu-north")
        }
        try await restart { try FileManager.default.copyItem(atPath: directory, toPath: directory + ".old") }
        try await auditor.run("verify --node eu-north", says: "intact")
        try await restart {
            try FileManager.default.removeItem(atPath: directory)
            try FileManager.default.moveItem(atPath: directory + ".old", toPath: directory)
        }
        let text = try await auditor.run("verify eu --keys @/keys", code: 1, says: "stopped signing heads")
        #expect(text.split(separator: "\n").filter { $0.contains("FAILED") }.map { $0.prefix(8) } == ["eu-north"])
    }
}
