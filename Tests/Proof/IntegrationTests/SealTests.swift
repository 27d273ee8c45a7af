import Audit
import ClientAPI
import FederationHarness
import Files
import Foundation
import LocalDeployment
import TestSupport
import Testing
import Topology

@Suite(
    .serialized, .enabled(if: Programs.areBuilt, Programs.absence),
    .enabled(if: SoftHSM.isInstalled, "\(SoftHSM.absence)"), .timeLimit(.minutes(4)))
struct SealTests {
    @discardableResult
    private func seal(_ line: String, _ files: LocalNodeFiles, code: Int32 = 0, says: String) async throws -> String {
        let end = try await Shell.run("cd \(files.path) && claviger seal \(line) --data data")
        #expect(end.code == code && end.text.contains(says), "\(line): \(end)")
        return end.text
    }

    private func page(_ path: String, of node: FederationTopology.Node) -> String {
        LoopbackProbe.text(host: node.host, port: node.metricsPort, path: path) ?? ""
    }

    @Test("A node under load moves from its passphrase to an HSM, waits when that is away, and opens by its escrow")
    func life() async throws {
        try await TestFederation.run(of: TestFederation.holders) { federation, client in
            let (name, files) = ("eu-north", federation.files("eu-north"))
            let (node, token) = (try federation.node(name), SoftHSM(at: "\(files.path)/hsm"))
            let running = RunningFederation(federation.federation, daemon: Programs.daemon)
            let kept = Array(try await client.encrypt(key: TestFederation.key, plaintext: [7]).ciphertext)
            try await blocking { try token.make() }
            try await seal("add hsm", files, code: 1, says: "without --seals")
            #expect(try await Shell.run("cd \(files.path); claviger seal keygen a; claviger seal keygen b").code == 0)
            try await federation.underLoad(client, writes: true) {
                try PrivateFile.write("seals: {}\n", to: files.sealsPath)
                try await running.stop([name])
                try await federation.start(name)
                let text = "seals:\n  hsm: \(token.definition())\n  safe: {escrow: \(files.path)/a.pub}\n"
                try PrivateFile.write(text, to: files.sealsPath, replacing: true)
                try await seal("add hsm", files, says: "pkcs11")
                try await seal("add safe", files, says: "not proved")
                try await seal("prove safe --key b", files, code: 1, says: "not the private key")
                #expect(try await seal("prove safe --key a", files, says: "safe").contains(/safe +escrow +ok/))
                try await seal("remove passphrase", files, says: "not added")
                try await seal("remove hsm", files, code: 1, says: "opens automatically")

                try token.setAway(true)
                try await seal("prove", files, code: 1, says: "not proved: hsm")
                #expect(page("/metrics", of: node).contains("claviger_seal_up{seal=\"hsm\"} 0"))
                for isUnlocked in [true, false] {
                    try await running.stop([name])
                    try await federation.start(name, untilReady: false)
                    #expect(!LocalFederation.isReady(node) && page("/metrics", of: node).contains("claviger_sealed 1"))
                    try await seal("list", files, says: "the node is sealed")
                    if isUnlocked {
                        try await seal("unlock safe --key a", files, says: "ok")
                    } else {
                        try token.setAway(false)
                    }
                    try await eventually("the node is ready") { LocalFederation.isReady(node) }
                    try await federation.expectDecrypt(at: name, of: kept, giving: [7])
                }
            }
            let records = try AuditReader.tail(directory: "\(files.dataPath)/audit", limit: 5000).map(\.record)
            let done = records.filter { $0.outcome == .done && ($0.door == "control" || $0.action == "start") }
            #expect(
                done.map { "\($0.action) \($0.effectText)" } == [
                    "addSeal hsm", "addSeal safe", "unseal safe", "removeSeals passphrase", "proveSeals ",
                    "unseal safe", "start unsealed by safe", "start unsealed by hsm",
                ])
            let log = try TextFile.read(files.logPath, limit: 1 << 20)
            #expect(log.contains("the node is sealed and waits") && !log.contains(SoftHSM.pin))
        }
    }

    @Test("A sealed node ends in order; one without its seals file, or with a wrong one, says why it does not start")
    func refusals() async throws {
        try await SoleNode.run { sole in
            let (files, token) = (sole.files, SoftHSM(at: "\(sole.files.path)/hsm"))
            try await blocking { try token.make() }
            try PrivateFile.write("seals: {hsm: \(token.definition())}", to: files.sealsPath)
            try PrivateFile.write("", to: files.passphrasePath, replacing: true)
            try await sole.start()
            try await sole.stop()
            try token.setAway(true)
            let process = try sole.federation.launch(sole.node, daemon: Programs.daemon)
            try await eventually("the node waits") { page("/metrics", of: sole.node).contains("claviger_sealed 1") }
            process.send(SIGTERM)
            try await eventually("the node ends") { process.status != nil }
            #expect(process.status == 0 && !TextFile.exists("\(files.dataPath)/control.sock"))

            try PrivateFile.write("seals: {hsm: {pkcs: 1}}", to: files.sealsPath, replacing: true)
            let wrong = try await sole.launch(profile: "development")
            #expect(wrong.code == 2 && wrong.text.contains("line 1: seals.hsm.pkcs: unknown field"), "\(wrong.text)")
            try FileManager.default.removeItem(atPath: files.sealsPath)
            let without = try await sole.launch(profile: "development")
            #expect(without.code == 1 && without.text.contains("seal hsm: neither the command"), "\(without.text)")
        }
    }
}
