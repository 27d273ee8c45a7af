import ClientAPI
import NIOCore
import Synchronization
import TestSupport
import Testing
import Transport

/// The holders `eu-2` and `eu-3` are in the client's region. The leader `eu-1` is not.
@Suite(.timeLimit(.minutes(2))) struct SpreadingTests {
    private final class Failovers: Sendable {
        let count = Mutex(0)
        var counted: Int { count.withLock { $0 } }
    }

    private static let key = "eu/acme/orders"

    private let federation: FakeFederation
    private let failovers = Failovers()

    init() async throws { federation = try await FakeFederation(regions: ["far", "near", "near", "us"]) }

    /// Nil leaves the default.
    private func connect(_ balance: Balance?, hedgeDelay: TimeAmount = .minutes(5)) async throws -> FailoverClient {
        let failovers = self.failovers
        return try await federation.patientClient { configuration in
            if let balance { configuration.balance = balance }
            configuration.preferredRegions = ["near"]
            configuration.hedgeDelay = hedgeDelay
            configuration.refreshInterval = .minutes(5)
            configuration.onFailover = { failovers.count.withLock { $0 += 1 } }
        }
    }

    /// Makes one call after the other, and returns how many attempts each node has received meanwhile.
    @discardableResult
    private func encrypt(_ times: Int, with client: FailoverClient) async throws -> [Int] {
        let before = federation.keyCalls
        for _ in 0..<times { _ = try await client.encrypt(key: Self.key, plaintext: [1], timeout: .minutes(1)) }
        return zip(federation.keyCalls, before).map { $0 - $1 }
    }

    @Test func `a client spreads nothing by default`() async throws {
        #expect(try await encrypt(50, with: connect(nil)) == [0, 50, 0, 0])
    }

    @Test func `the holders of the nearest region share the calls, and that is no failover`() async throws {
        let calls = try await encrypt(100, with: connect(.region))
        #expect(calls[1] + calls[2] == 100)
        #expect(calls[1] > 15 && calls[2] > 15)
        #expect(calls[0] == 0 && calls[3] == 0)
        #expect(failovers.counted == 0)
    }

    /// How many of these calls succeed.
    private func encryptConfirming(_ times: Int, with client: FailoverClient) async -> Int {
        var served = 0
        for _ in 0..<times {
            let answer = try? await client.confirmingRefusal(suspendingFor: .minutes(5)) {
                () async throws(ClientError) in
                try await client.encrypt(key: Self.key, plaintext: [1], timeout: .minutes(1))
            }
            if answer != nil { served += 1 }
        }
        return served
    }

    @Test func `a holder that has missed a new permission fails no call`() async throws {
        federation.set(2, .denying)
        let served = await encryptConfirming(60, with: try await connect(.region))
        #expect(served == 60)
        #expect(federation.keyCalls == [0, 60, 1, 0])
    }

    @Test func `a holder that has missed a revocation gets no call after the first refusal`() async throws {
        federation.set(1, .denying)
        let client = try await connect(.region)
        _ = await encryptConfirming(60, with: client)
        let served = await encryptConfirming(20, with: client)
        #expect(served == 0)
    }

    @Test func `all regions share the calls, but no node outside the placement does`() async throws {
        let calls = try await encrypt(150, with: connect(.all))
        #expect(calls[0] > 15 && calls[1] > 15 && calls[2] > 15)
        #expect(calls[3] == 0)
        #expect(failovers.counted == 0)
    }

    @Test func `a holder that has not answered gets no call while another one is idle`() async throws {
        let client = try await connect(.region)
        try await encrypt(1, with: client)
        federation.set(1, .silent)
        let before = federation.keyCalls[1]
        let waiting = Task { try await encrypt(1000, with: client) }
        defer { waiting.cancel() }
        try await eventually("a call waits at the silent holder") { federation.keyCalls[1] > before }
        #expect(try await encrypt(50, with: client) == [0, 0, 50, 0])
    }

    @Test func `a second holder is asked beside a silent one`() async throws {
        let client = try await connect(.region, hedgeDelay: .milliseconds(20))
        federation.set(2, .silent)
        // A holder gets its share only once it is connected. Every call must succeed meanwhile.
        while try await encrypt(50, with: client)[2] == 0 { try Task.checkCancellation() }
    }

    @Test func `calls leave the region with its last holder, which is one failover`() async throws {
        let client = try await connect(.region)
        try await encrypt(1, with: client)
        federation.set(1, .unavailable)
        let afterOne = try await encrypt(50, with: client)
        #expect(afterOne == [0, 1, 50, 0])
        #expect(failovers.counted == 0)
        federation.set(2, .unavailable)
        let afterBoth = try await encrypt(50, with: client)
        #expect(afterBoth == [50, 0, 1, 0])
        #expect(failovers.counted == 1)
    }

    @Test func `writes go to the leader, and reads of secrets to one holder`() async throws {
        let client = try await connect(.all)
        let secret = "eu/acme/secret/db"
        for _ in 0..<20 {
            _ = try await client.createKey(Self.key, timeout: .minutes(1))
            _ = try await client.putSecret(secret, value: Array("{}".utf8), timeout: .minutes(1))
            _ = try await client.getSecret(secret, timeout: .minutes(1))
        }
        #expect(federation.keyCalls == [40, 20, 0, 0])
    }

    @Test func `a holder that may not see plaintext gets no share`() async throws {
        let regions = zip(["far", "near"], ["CH", "EU"]).map { name, jurisdiction in
            var region = Claviger_V1_Region()
            region.name = name
            region.jurisdictions = [jurisdiction]
            return region
        }
        for node in federation.nodes {
            node.description.withLock {
                $0.regions = regions
                $0.placements[0].jurisdictions = ["CH", "EU"]
                $0.placements[0].servePlaintextAt = ["EU"]
            }
        }
        let calls = try await encrypt(100, with: connect(.all))
        #expect(calls[0] == 0)
        #expect(calls[1] > 15 && calls[2] > 15)
    }
}
