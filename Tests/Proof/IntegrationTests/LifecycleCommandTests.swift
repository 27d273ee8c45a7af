import ClientAPI
import FederationHarness
import Foundation
import LocalDeployment
import TestSupport
import Testing

@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(4)))
struct LifecycleCommandTests {
    private static let policy = """
        statements: [{id: a, effect: allow, principals: ["spiffe://claviger.local/operator/admin"], actions: [destroy]}]
        """

    @Test("A version's life by the command line, with a receipt that waits for a lost disk")
    func life() async throws {
        try await TestFederation.run(of: TestFederation.holders) { federation, client in
            let key = TestFederation.key
            func run(_ line: String, code: Int32 = 0, says: String) async throws {
                let end = try await OperatorCommand.run(line.split(separator: " ").map(String.init), in: federation)
                #expect(end.code == code && end.text.contains(says), "\(line): \(end)")
            }
            try await run("key auto-rotate eu/acme --age 90d --uses 1", says: "after 90d or 1 use")
            _ = try await client.encrypt(key: key, plaintext: [1])
            try await eventually("the key rotates") { try await client.describeKey(key).primaryVersion == 2 }
            let versions = try await client.describeKey(key).versions
            #expect(versions.map(\.deactivated) == [versions[1].activated, 0] && versions[0].compromised == 0)
            try await run("key auto-rotate \(key) --off", says: "only manually")
            let kept = Array(try await client.encrypt(key: key, plaintext: [2]).ciphertext)
            try await run("key floor \(key) --version 2 --dry-run", says: "operator/admin")
            try await run("key usage \(key)", says: "eu-west")
            try await run("key schedule-destroy \(key) --version 1", code: 1, says: "permissionDenied")
            _ = try await client.putPolicy(placement: "eu", name: "end", document: Self.policy)
            for wrong in ["key destroy --version 1", "verify --version=1", "key disable \(key) --version 1"] {
                try await run(wrong, code: 2, says: "Error")
            }
            for days in [0, 6, 91] {
                try await run("key schedule-destroy \(key) --days \(days)", code: 1, says: "7 to 90")
            }
            try await run("key schedule-destroy \(key) --version 1", code: 1, says: "--even-if-used")
            try await run("key schedule-destroy \(key) --version 1 --even-if-used", says: "pending destruction")
            try await run("key compromise \(key) --version 1", says: "COMPROMISED")
            // Another process made the change, so only a confirmed read is sure to show it.
            let compromised = try await client.describeKey(key, confirmed: true)
            #expect(compromised.versions[0].compromised >= versions[0].deactivated)
            let waiting = try await client.receipt(for: key, version: 1)
            #expect(waiting.destroyAfter - waiting.unusableSince == 30 * 86_400_000 && waiting.destroyed == 0)
            try await run("placement configure eu --backup-retention 2d", says: "2d")

            let lost = try federation.process("eu-north")
            #expect(lost.crash())
            try FileManager.default.removeItem(atPath: lost.files.dataPath)
            try await run("key destroy \(key) --version 1 --even-if-used", says: "destroyed")
            try await federation.start("eu-north", untilReady: false)
            try await eventually("the node is given a new incarnation") {
                (try? await client.rejoinNode("eu-north")) != nil
            }
            try await eventually("the turnover ends") { try await client.epochs(of: "eu").complete }
            let open = try await client.receipt(for: key, version: 1)
            #expect(open.holders.filter { $0.confirmed == 0 }.map { "\($0.node).\($0.incarnation)" } == ["eu-north.1"])
            #expect(open.goneFromStoresSince == 0 && open.goneFromBackupsFrom == 0)
            try await run("placement attest-wipe eu eu-north --incarnation 2", code: 1, says: "no such former holder")
            try await run("placement attest-wipe eu eu-north", says: "attested by")
            let closed = try await client.receipt(for: key, version: 1)
            #expect(closed.goneFromBackupsFrom - closed.goneFromStoresSince == 2 * 86_400_000)
            for (days, counted) in [(1, 2), (9, 9)] as [(Int, Int64)] {
                try await run("placement configure eu --backup-retention \(days)d", says: "\(days)d")
                let date = try await client.receipt(for: key, version: 1).goneFromBackupsFrom
                #expect(date - closed.goneFromStoresSince == counted * 86_400_000)
            }
            try await run("placement turnover eu --tenant-keys --wait", says: "complete")
            try await federation.expectDecrypt(at: "eu-north", of: kept, giving: [2])
        }
    }
}
