import ClientAPI
import FederationHarness
import KeyModel
import NIOCore
import TestSupport
import Testing

/// A refusal is stored in the command's idempotency row, and a replica halts if its rows differ from the leader's. So
/// until an upgrade is completed, today's nodes must store each refusal exactly as the released ones do.
@Suite(
    .serialized, .enabled(if: Programs.areBuilt, Programs.absence),
    .enabled(if: Release.arePresent, Release.absence), .timeLimit(.minutes(10)))
struct MixedRefusalTests {
    /// Released leaders have the rows compared once in this many log entries.
    private static let digestInterval: UInt64 = 4096
    private static let disabledKey = "eu/acme/disabled"

    @Test(
        "Released nodes and today's apply refused commands alike, and none halts, whichever leads",
        arguments: Release.all)
    func refusals(release: Release) async throws {
        let today = "eu-west"
        let released = "eu-central"
        // Without a preference leadership stays where it is put.
        try await TestFederation.run(release, of: TestFederation.holders, leaders: []) { federation, client in
            _ = try await client.createKey(Self.disabledKey)
            _ = try await client.disableKey(Self.disabledKey)
            try await federation.replace(today, by: Programs.built)
            for leader in [released, today] {
                try await federation.moveLeadership(to: leader, client)
                try await sendRefusedCommands(client, level: release.highestFeatureLevel)
                try await expectRepeatedRefusal(client, idempotencyKey: Array("refused-by-\(leader)".utf8))
            }
            try await fillLog(of: today, client)
            // A leader that has not compared the rows yet does so as soon as the log is long enough.
            for leader in [today, released] {
                try await federation.moveLeadership(to: leader, client)
                _ = try await client.createKey("eu/acme/after-\(leader)")
                try await federation.expectGood()
            }
            try await federation.expectLevel(release.highestFeatureLevel, client)
        }
    }

    /// The client gives each of these commands an idempotency key.
    private func sendRefusedCommands(_ client: FailoverClient, level: UInt32) async throws {
        let key = TestFederation.key
        await expect(.alreadyExists) { try await client.createKey(key) }
        await expect(.invalidKeyState) { try await client.rotateKey(Self.disabledKey) }
        await expect(.generationConflict) { try await client.rotateKey(key, expectedGeneration: 99) }
        let policy = try await client.getPolicy(placement: "eu", name: "tests").document
        for name in ["tests", "absent"] {
            await expect(.generationConflict) {
                try await client.putPolicy(placement: "eu", name: name, document: policy, expectedGeneration: 99)
            }
        }
        // Nodes of 0.1 know none of the others.
        guard level >= FeatureLevel.keyLifecycle else { return }
        await expect(.generationConflict) { try await client.disableKey(key, expectedGeneration: 99) }
        await expect(.keyNotFound) { try await client.deletePolicy(placement: "eu", name: "absent") }
        await expect(.keyNotFound) { try await client.changeState(.deactivateKey, of: key, version: 9) }
        await expect(.invalidKeyState) { try await client.changeState(.cancelDestruction, of: key, version: 1) }
        await expect(.invalidRequest) {
            try await client.configureTurnover(of: "eu", epochPeriod: 1, backupRetention: nil)
        }
    }

    /// Shows that a refusal was stored: its idempotency key is taken, and a repetition gets the same answer.
    private func expectRepeatedRefusal(_ client: FailoverClient, idempotencyKey: [UInt8]) async throws {
        let create = { (name: String) in try await client.createKey(name, idempotencyKey: idempotencyKey) }
        let first = await expect(.alreadyExists) { try await create(TestFederation.key) }
        let second = await expect(.alreadyExists) { try await create(TestFederation.key) }
        #expect(first?.message == second?.message)
        await expect(.invalidRequest) { try await create("eu/acme/another") }
    }

    /// Writes until the leader has had the rows compared. Only today's nodes are sure to take batches.
    private func fillLog(of leader: String, _ client: FailoverClient) async throws {
        let batchSize = 200
        // Two more batches stand behind the comparison, which takes two entries one after the other.
        let length = Self.digestInterval + UInt64(2 * batchSize)
        var made = 0
        var applied: UInt64 = 0
        while applied < length {
            try await eventually("the log grows beyond entry \(applied), as it does unless replicas have halted") {
                let requests = (made..<made + batchSize).map { number in
                    Claviger_V1_CreateKeyRequest(
                        "eu/acme/filler-\(number)", algorithm: "", purpose: "", exportable: false, tags: [:])
                }
                made += batchSize
                _ = try await client.createKeys(requests, addsIdempotencyKeys: false, timeout: .seconds(30))
                guard let reached = await client.applied(at: leader, of: "eu"), reached > applied else { return false }
                applied = reached
                return true
            }
        }
    }

    @discardableResult
    private func expect<Answer>(
        _ code: ClientError.Code, sourceLocation: SourceLocation = #_sourceLocation,
        _ call: () async throws -> Answer
    ) async -> ClientError? {
        let error = await #expect(throws: ClientError.self, sourceLocation: sourceLocation) { _ = try await call() }
        #expect(error?.code == code, "\(error?.message ?? "")", sourceLocation: sourceLocation)
        return error
    }
}
