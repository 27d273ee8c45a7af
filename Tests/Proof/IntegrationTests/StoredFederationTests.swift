import ClientAPI
import FederationHarness
import Files
import Foundation
import KeyModel
import KubernetesKMS
import LocalDeployment
import TestSupport
import Testing
import Topology

/// A federation that released programs made and stopped is opened by today's, on a copy of its files.
@Suite(
    .serialized, .enabled(if: Programs.areBuilt, Programs.absence),
    .enabled(if: TextFile.exists("/usr/bin/xz"), "SKIPPED: there is no xz; run 'make deps-test'"),
    .timeLimit(.minutes(20)))
struct StoredFederationTests {
    /// What the checks that came with the federations call, beside our programs and those of every Debian.
    private static let missingTools = ["curl", "jq", "openssl", "python3"].filter { !TextFile.exists("/usr/bin/\($0)") }
    private static let absenceOfTools: Comment =
        "SKIPPED: there is no \(missingTools.joined(separator: ", ")); run 'make deps-test'"

    @Test("What 0.1 stored is all there, takes writes, upgrade and turnover, and is there again")
    func firstRelease() async throws {
        try await StoredPorts.run { try await checkFirstRelease() }
    }

    @Test("The federation of 0.2 serves what it stored, and takes a write")
    func secondRelease() async throws {
        try await StoredPorts.run {
            try await visit(.second, keys: ["eu/acme/plain", "us/acme/key-1"]) { stored in
                try await stored.expectPlaintexts(of: ["eu-plain", "eu-imported", "eu-customer-200", "us-key-1"])
                try await stored.expect("keys-acme", from: "key list eu/acme/")
                try await stored.expect("keys-us", from: "key list us")
                try await stored.expect("policies-eu", from: "policy get eu")
                try await stored.expect("limits", from: "limit list eu")
                try await stored.expect("revoked", from: "ca revoked")
            }
        }
    }

    @Test("Both federations of 0.3 serve what they stored, and take a write")
    func thirdRelease() async throws {
        try await StoredPorts.run {
            try await visit(.third, keys: ["eu/acme/invoices"]) { stored in
                try await stored.expectPlaintexts(of: ["alias-after", "imported-v2", "invoices-v1"])
                try await stored.expect("keys", from: "key list eu")
                try await stored.expect("aliases", from: "alias list eu/acme")
                try await stored.expect("secrets", from: "secret list eu/acme/secret --recursive")
                try await stored.expect("partners", from: "partner list eu")
                #expect(try await stored.output(of: "secret get eu/other/secret/shop/db --field password") == "other")
            }
            try await visit(.third, topology: "bank.yaml", directory: "bank", keys: ["dr/bank/before"]) { stored in
                try await stored.expectPlaintexts(of: ["bank-before", "bank-after"])
                try await stored.expect("bank-partners", from: "partner list dr")
                #expect(try await stored.output(of: "secret get dr/bank/secret/before --field password") == "before")
            }
        }
    }

    @Test(
        "What 0.2 stored is all there, takes changes, and is restored from its backup",
        .enabled(if: missingTools.isEmpty, absenceOfTools))
    func secondReleaseInFull() async throws {
        try await StoredPorts.run { try await runOwnCheck(of: .second) { $0 == 277 } }
    }

    @Test(
        "What 0.3 stored is all there in every protocol, takes changes, and is restored from its backup",
        .enabled(if: missingTools.isEmpty, absenceOfTools))
    func thirdReleaseInFull() async throws {
        try await StoredPorts.run {
            // The check leaves out six uses of tokens around their end, and the receipt of a secret from 2038 on.
            let tokensEnd = Date(timeIntervalSince1970: 1_801_846_843)
            let isBeforeEnd = Date() < tokensEnd - 2 * 3600
            try await runOwnCheck(of: .third) { isBeforeEnd ? $0 == 324 : $0 >= 318 }
        }
    }

    /// Runs the check that came with the federation. All its parts must pass, and their number must be the right one.
    private func runOwnCheck(of release: Release, isAll: (Int) -> Bool) async throws {
        let folder = try TemporaryFolder()
        let fixture = try await release.unpackFederation(into: folder.path)
        // The suite's time limit cannot end a program. On SIGTERM the check stops its nodes.
        let end = try await Shell.run(
            #"timeout 18m bash "$FIXTURE/check.sh""#, ["FIXTURE": fixture, "TMPDIR": folder.path, "KEEP": "1"])
        let counts = (end.text.split(separator: "\n").last ?? "").split(separator: " of ").compactMap { Int($0) }
        let hasPassed = end.code == 0 && counts.count == 2 && counts[0] == counts[1] && isAll(counts[0])
        if !hasPassed { folder.keep() }
        #expect(hasPassed, "\(end)")
    }

    /// Starts a stored federation and has the body look at it. Then makes and uses a key beside each of `keys`, before
    /// and after the upgrade is completed.
    private func visit(
        _ release: Release, topology: String = "topology.yaml", directory: String = "fed", keys: [String],
        _ body: (StoredAnswers) async throws -> Void
    ) async throws {
        try await open(release, topology: topology, directory: directory) { path, federation in
            try await serve(federation, keys: keys) { client in
                try await body(StoredAnswers(path: path, federation: federation))
                for level in [release.highestFeatureLevel, FeatureLevel.highest] {
                    if level > release.highestFeatureLevel { try await federation.completeUpgrade(client) }
                    for key in keys {
                        let made = try await client.createKey("\(key)-of-level-\(level)").key
                        let sealed = try await client.encrypt(key: made.name, plaintext: [7])
                        #expect(Array(try await client.decrypt(ciphertext: Array(sealed.ciphertext)).plaintext) == [7])
                    }
                    try await federation.expectLevel(level, client)
                    try await federation.expectGood()
                }
            }
        }
    }

    private func checkFirstRelease() async throws {
        try await open(.first) { path, federation in
            let stored = StoredFederation(path: path)
            try await serve(federation) { client in
                let topology = try TextFile.read(federation.federation.topologyPath, limit: 1 << 20)
                let difference = try await client.applyTopology(topology, dryRun: true).diff
                #expect(difference.isEmpty, "\(difference)")
                try await expectCiphertexts(stored, client, isEnabled: false)
                try await expectSeeds(stored, federation)
                let text = try stored.policy()
                for placement in ["eu", "us"] {
                    #expect(try await keys(of: placement, federation) == stored.keys(of: placement))
                    let policy = try await client.getPolicy(placement: placement, name: "tour")
                    #expect(policy.document == text && policy.generation == 1)
                }
                let printed = try await OperatorCommand.run(["policy", "get", "eu", "tour"], in: federation)
                #expect(printed.code == 0 && Self.isSameText(printed.text, text), "\(printed)")
                try await federation.expectGood()
            }
            var written = Written()
            try await serve(federation) { client in
                written = try await write(client)
                try await federation.completeUpgrade(client)
                try await federation.expectLevel(FeatureLevel.highest, client)
                for placement in ["eu", "us"] {
                    try await eventually("the turnover of \(placement) is asked for") {
                        try await !client.requestTurnover(of: placement, tenantKeys: true).complete
                    }
                    try await eventually("its old keys are wiped") { try await client.epochs(of: placement).complete }
                }
            }
            try await serve(federation) { client in
                try await expectCiphertexts(stored, client, isEnabled: true)
                try await expectSeeds(stored, federation)
                try await expect(written, client)
                let changed = Set(written.keys.map(\.name))
                for placement in ["eu", "us"] {
                    let former = try stored.keys(of: placement).filter { !changed.contains($0.name) }
                    #expect(try await keys(of: placement, federation).filter { !changed.contains($0.name) } == former)
                }
                try await federation.expectGood()
            }
        }
    }

    // MARK: Parts

    /// The placement's keys after a write each, and a ciphertext of the newest.
    private struct Written {
        var keys: [Claviger_V1_Key] = []
        var ciphertext: [UInt8] = []
        var policy = Claviger_V1_Policy()
    }

    private func write(_ client: FailoverClient) async throws -> Written {
        var written = Written()
        _ = try await client.rotateKey("eu/acme/orders", expectedGeneration: 5)
        try await client.awaitPrimaryVersion(4, of: "eu/acme/orders")
        let orders = try await client.describeKey("eu/acme/orders", confirmed: true)
        #expect(orders.primaryVersion == 4 && orders.generation > 5)
        written.keys.append(orders)
        written.keys.append(try await client.enableKey(StoredFederation.disabledKey).key)
        written.keys.append(try await client.disableKey("eu/acme/key-40").key)
        written.keys.append(try await client.setKeyTags("us/acme/key-10", tags: ["team": "shop"]).key)
        for placement in ["eu", "us"] { written.keys.append(try await client.createKey("\(placement)/acme/new").key) }
        written.policy = try await client.putPolicy(placement: "eu", name: "new", document: Self.policy).policy
        #expect(written.policy.document == Self.policy)
        let sealed = try await client.encrypt(key: "eu/acme/orders", plaintext: Array("order 9".utf8))
        #expect(sealed.keyVersion == 4)
        written.ciphertext = Array(sealed.ciphertext)
        return written
    }

    private static let policy = """
        statements:
          - id: new
            effect: allow
            principals: ["spiffe://claviger.local/workload/shop"]
            actions: [use]
            keys: {tenant: acme}

        """

    private func expect(_ written: Written, _ client: FailoverClient) async throws {
        #expect(written.keys.count == 6)
        for key in written.keys {
            let found = try await client.describeKey(key.name, confirmed: true)
            #expect(found.id == key.id && found.generation == key.generation && found.tags == key.tags, "\(key.name)")
            #expect(found.enabled == key.enabled && found.versions.count == key.versions.count, "\(key.name)")
        }
        #expect(try await client.getPolicy(placement: "eu", name: "new").document == written.policy.document)
        #expect(Array(try await client.decrypt(ciphertext: written.ciphertext).plaintext) == Array("order 9".utf8))
    }

    private func expectCiphertexts(
        _ stored: StoredFederation, _ client: FailoverClient, isEnabled: Bool
    ) async throws {
        let sealed = try stored.sealed()
        #expect(sealed.count > 10 && sealed.contains { $0.plaintext == nil })
        for one in sealed {
            let ciphertext = try stored.bytes(of: one)
            if let plaintext = one.plaintext ?? (isEnabled ? "plain text 9\n" : nil) {
                let opened = try await client.decrypt(ciphertext: ciphertext, context: one.context)
                #expect(Array(opened.plaintext) == Array(plaintext.utf8), "\(one.file)")
            } else {
                await #expect(throws: ClientError(.invalidKeyState, "")) {
                    _ = try await client.decrypt(ciphertext: ciphertext, context: one.context)
                }
            }
        }
    }

    /// Today's plugin opens what the released one sealed, and goes on with the same key.
    private func expectSeeds(_ stored: StoredFederation, _ federation: TestFederation) async throws {
        try await federation.withPlugin("eu", key: StoredFederation.pluginKey) { socket in
            let seeds = try stored.seeds()
            #expect(!seeds.isEmpty)
            for seed in seeds {
                #expect(try await socket.decrypt(seed.answer) == seed.plaintext)
                #expect(try await socket.status().keyID == seed.answer.keyID)
            }
        }
    }

    private func keys(of placement: String, _ federation: TestFederation) async throws -> [ListedKey] {
        let ending = try await OperatorCommand.run(["key", "list", placement, "--output", "json"], in: federation)
        try #require(ending.code == 0, "\(ending)")
        return try ending.decoded([ListedKey].self)
    }

    /// On a terminal a text may end with a line feed of its own.
    private static func isSameText(_ printed: String, _ text: String) -> Bool {
        printed == text || printed == text + "\n"
    }

    // MARK: The copy

    /// Unpacks the files and gives their folder to the body; removes them afterwards, unless something went wrong.
    private func open(
        _ release: Release, topology: String = "topology.yaml", directory: String = "fed",
        _ body: (String, TestFederation) async throws -> Void
    ) async throws {
        let folder = try TemporaryFolder()
        folder.keep()
        let path = try await release.unpackFederation(into: folder.path)
        let federation = TestFederation(
            federation: try LocalFederation(
                topologyPath: "\(path)/\(topology)", layout: try LocalLayout("\(path)/\(directory)")))
        try await body(path, federation)
        try FileManager.default.removeItem(atPath: folder.path)
    }

    /// Starts all nodes, gives the body a client once the keys can be used, and stops the nodes in order.
    private func serve(
        _ federation: TestFederation, keys: [String] = [StoredFederation.pluginKey, "us/acme/key-1"],
        _ body: (FailoverClient) async throws -> Void
    ) async throws {
        do {
            try await federation.begin()
            let client = try await federation.client(preferring: TestFederation.holders)
            do {
                try await eventually("the placements answer") {
                    for key in keys { _ = try await client.encrypt(key: key, plaintext: [1]) }
                    return true
                }
                try await body(client)
            } catch {
                await client.close()
                throw error
            }
            await client.close()
        } catch {
            try? await federation.stop()
            throw error
        }
        try await federation.stop()
    }
}
