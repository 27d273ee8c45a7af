import ClientAPI
import FederationHarness
import Files
import Foundation
import KeyModel
import LocalDeployment
import TestSupport
import Testing

/// Nodes are replaced one by one, and the federation is never without them all.
@Suite(
    .serialized, .enabled(if: Programs.areBuilt, Programs.absence),
    .enabled(if: Release.arePresent, Release.absence), .timeLimit(.minutes(4)))
struct UpgradeTests {
    enum Order: String, CaseIterable, Sendable {
        case leaderFirst, leaderLast
    }

    @Test(
        "Released nodes and today's hold a federation together, under a leader of either version",
        arguments: Release.all, Order.allCases)
    func sideBySide(release: Release, order: Order) async throws {
        let released = try await release.programs()
        // Without a preference leadership stays where it is put.
        try await TestFederation.run(release, of: TestFederation.holders, leaders: []) { federation, client in
            let diary = Diary(federation: federation, client: client)
            try await diary.write("released")
            let leader = try await federation.leader(client)
            let followers = TestFederation.holders.filter { $0 != leader }
            var waiting = order == .leaderFirst ? [leader] + followers : followers + [leader]
            while let next = waiting.first {
                try await federation.replace(next, by: Programs.built)
                waiting.removeFirst()
                if !waiting.isEmpty {
                    // Too early. Nothing may come of it.
                    _ = try await OperatorCommand.run(["federation", "upgrade"], in: federation)
                }
                for (version, node) in [("today", next), ("released", waiting.first)] {
                    guard let node else { continue }
                    try await federation.moveLeadership(to: node, client)
                    try await diary.write("\(version)-\(waiting.count)")
                    try await federation.expectGood()
                    try await diary.check()
                }
                try await federation.expectLevel(release.highestFeatureLevel, client)
                if waiting.count == 1 {
                    // Until the upgrade is completed a node can go back.
                    try await federation.replace(next, by: released)
                    try await diary.write("back")
                    try await federation.expectGood()
                    try await diary.check()
                    try await federation.replace(next, by: Programs.built)
                }
            }
            try await federation.completeUpgrade(client)
            try await federation.expectLevel(FeatureLevel.highest, client)
            try await diary.write("upgraded")
            try await federation.expectGood()
            try await diary.check()
        }
    }

    @Test("A node that returns with the program of 0.2 after the upgrade is shown as degraded, with the reason")
    func oldNodeReturns() async throws {
        let released = try await Release.second.programs()
        try await TestFederation.run(of: TestFederation.holders) { federation, client in
            try await federation.expectLevel(FeatureLevel.highest, client)
            try await federation.replace("eu-north", by: released)
            try await eventually("the status names the old program") {
                let status = try await OperatorCommand.run(["federation", "status"], in: federation)
                let row = status.text.split(separator: "\n").first { $0.hasPrefix("eu-north") } ?? ""
                return row.contains("degraded")
                    && row.contains("does not support feature level \(FeatureLevel.highest)")
            }
        }
    }
}

/// Everything that was written, for a look at whether it is still so.
private final class Diary {
    private let federation: TestFederation
    private let client: FailoverClient
    private var keys: [Claviger_V1_Key] = []
    private var policies: [Claviger_V1_Policy] = []
    private var ciphertexts: [[UInt8]] = []
    /// Of the placement; each chapter gives another one.
    private var staleness: UInt64 = 60

    init(federation: TestFederation, client: FailoverClient) {
        self.federation = federation
        self.client = client
    }

    /// One write of each kind, to keys of the chapter and to the tests' own.
    func write(_ chapter: String) async throws {
        let made = "eu/acme/\(chapter)"
        _ = try await client.createKey(made, tags: ["chapter": chapter])
        ciphertexts.append(Array(try await client.encrypt(key: made, plaintext: Array(chapter.utf8)).ciphertext))
        _ = try await client.rotateKey(made)
        _ = try await client.disableKey(made)
        keys.append(try await client.enableKey(made).key)
        let disabled = "eu/acme/\(chapter)-disabled"
        _ = try await client.createKey(disabled)
        keys.append(try await client.disableKey(disabled).key)
        _ = try await client.rotateKey(TestFederation.key)
        let shared = try await client.setKeyTags(TestFederation.key, tags: ["chapter": chapter]).key
        keys.removeAll { $0.name == shared.name }
        keys.append(shared)
        ciphertexts.append(
            Array(try await client.encrypt(key: TestFederation.key, plaintext: Array(chapter.utf8)).ciphertext))
        policies.append(
            try await client.putPolicy(placement: "eu", name: chapter, document: Self.policy(chapter)).policy)
        // The directory's group is written to as well.
        staleness -= 1
        let topology = try TextFile.read(federation.federation.topologyPath, limit: 1 << 20)
            .replacing("survive: region", with: "survive: region, maxStaleness: \(staleness)s")
        #expect(try await client.applyTopology(topology, dryRun: false).diff.isEmpty == false)
    }

    /// Asks every node for what it holds.
    func check() async throws {
        for key in keys {
            let found = try await client.describeKey(key.name, confirmed: true)
            #expect(found.id == key.id && found.generation == key.generation && found.tags == key.tags, "\(key.name)")
            #expect(found.enabled == key.enabled && found.versions.count == key.versions.count, "\(key.name)")
        }
        for policy in policies {
            let found = try await client.getPolicy(placement: "eu", name: policy.name)
            #expect(found.document == policy.document && found.generation == policy.generation)
        }
        for name in TestFederation.holders {
            let near = try await federation.client(preferring: [name])
            for ciphertext in ciphertexts { _ = try await near.decrypt(ciphertext: ciphertext) }
            let eu = try await near.describeFederation().placements.first { $0.name == "eu" }
            #expect(eu?.maximumStalenessMilliseconds == staleness * 1000, "\(name)")
            await near.close()
        }
    }

    private static func policy(_ chapter: String) -> String {
        """
        statements:
          - id: \(chapter)
            effect: allow
            principals: ["spiffe://claviger.local/workload/\(chapter)"]
            actions: [use]
            keys: {tenant: acme}

        """
    }
}
