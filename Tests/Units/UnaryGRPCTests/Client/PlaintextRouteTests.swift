import ClientAPI
import NIOCore
import Synchronization
import TestSupport
import Testing

/// The placement `eu` allows EU and CH. Its leader `eu-1` and the nearest holder `eu-2` are in CH. The client learns
/// the federation from `us-1`, which does not hold the placement.
@Suite(.timeLimit(.minutes(2))) struct PlaintextRouteTests {
    private static let key = "eu/acme/orders"
    private static let secret = "eu/acme/secret/db"

    private let federation: FakeFederation

    init() async throws {
        federation = try await FakeFederation()
        let regions = zip(federation.nodes, ["CH", "CH", "EU", "US"]).map { node, jurisdiction in
            var region = Claviger_V1_Region()
            region.name = node.region
            region.jurisdictions = [jurisdiction]
            return region
        }
        for node in federation.nodes {
            node.description.withLock {
                $0.regions = regions
                $0.placements[0].jurisdictions = ["CH", "EU"]
            }
        }
    }

    private func state(_ rule: [String], at indices: Range<Int> = 0..<4) {
        for index in indices {
            federation.nodes[index].description.withLock { $0.placements[0].servePlaintextAt = rule }
        }
    }

    private func client() async throws -> FailoverClient {
        try await federation.patientClient { $0.refreshInterval = .minutes(5) }
    }

    private func encrypt(with client: FailoverClient) async throws -> UInt32 {
        try await client.encrypt(key: Self.key, plaintext: [1], timeout: .minutes(1)).keyVersion
    }

    private func encryptBatch(with client: FailoverClient) async throws -> UInt32? {
        var item = Claviger_V1_EncryptRequest()
        item.key = Self.key
        return try await client.encryptBatch([item], timeout: .minutes(1)).first?.result.keyVersion
    }

    private func put(with client: FailoverClient) async throws -> UInt64 {
        try await client.putSecret(Self.secret, value: Array("{}".utf8), timeout: .minutes(1)).number
    }

    @Test func `plaintext goes neither to an excluded leader nor to an excluded nearest holder`() async throws {
        state(["EU"])
        let client = try await client()
        #expect(try await put(with: client) == 7)
        #expect(try await encrypt(with: client) == 7)
        #expect(try await encryptBatch(with: client) == 7)
        #expect(federation.keyCalls == [0, 0, 3, 0])
        let count = await client.holderCount(ofKey: Self.key)
        #expect(count?.all == 3)
        #expect(count?.reachable == 1)
    }

    @Test func `a write without plaintext still goes to an excluded leader`() async throws {
        state(["EU"])
        let client = try await client()
        #expect(try await client.createKey(Self.key, timeout: .minutes(1)).key.name == "eu-1")
    }

    @Test func `a call fails rather than go to an excluded holder`() async throws {
        state(["EU"])
        let client = try await client()
        _ = try await encrypt(with: client)
        federation.set(2, .noLeader)
        await #expect(throws: ClientError.self) {
            _ = try await client.encrypt(key: Self.key, plaintext: [1], timeout: .seconds(1))
        }
        #expect(Array(federation.keyCalls[..<2]) == [0, 0])
    }

    @Test func `the rule of the holders counts while a looser one waits for approval`() async throws {
        state(["EU"], at: 0..<3)
        state(["CH", "EU"], at: 3..<4)
        let client = try await client()
        #expect(try await put(with: client) == 7)
        #expect(try await encrypt(with: client) == 7)
        #expect(federation.keyCalls == [0, 0, 2, 0])
    }

    @Test func `after one refusal the client learns a stricter rule, and spares the other excluded holder`()
        async throws
    {
        state(["CH", "EU"])
        let client = try await client()
        _ = try await encrypt(with: client)
        #expect(federation.keyCalls == [0, 1, 0, 0])
        state(["EU"])
        federation.set(1, .withoutPlaintext)
        #expect(try await encrypt(with: client) == 7)
        #expect(federation.keyCalls == [0, 2, 1, 0])
    }

    @Test(arguments: [false, true], [false, true])
    func `holders that state no rule are left out after their first refusal`(isBatch: Bool, hasReason: Bool)
        async throws
    {
        for node in federation.nodes { node.sendsReasons.withLock { $0 = hasReason } }
        federation.set(0, .withoutPlaintext)
        federation.set(1, .withoutPlaintext)
        let client = try await client()
        for _ in 0..<3 {
            if isBatch {
                #expect(try await encryptBatch(with: client) == 7)
            } else {
                #expect(try await put(with: client) == 7)
            }
        }
        #expect(federation.keyCalls == [1, 1, 3, 0])
    }

    @Test func `a call that every holder refuses ends after one attempt at each`() async throws {
        state(["CH", "EU"])
        for index in 0..<3 { federation.set(index, .withoutPlaintext) }
        let client = try await client()
        await #expect(throws: ClientError(.sovereigntyViolation, "")) { _ = try await put(with: client) }
        #expect(federation.keyCalls == [1, 1, 1, 0])
    }

    @Test func `nothing is sent if the rule excludes every holder`() async throws {
        state(["LI"])
        let client = try await client()
        await #expect(throws: ClientError(.sovereigntyViolation, "")) { _ = try await put(with: client) }
        #expect(federation.keyCalls == [0, 0, 0, 0])
    }
}
