import ClientAPI
import NIOCore
import Synchronization
import TestSupport
import Testing
import Transport
import UnaryGRPC

@Suite(.timeLimit(.minutes(2))) struct FailoverTests {
    private let federation: FakeFederation

    init() async throws { federation = try await FakeFederation() }

    @Test func `the nearest holder is asked, and never a node outside the placement`() async throws {
        let client = try await federation.patientClient()
        for _ in 0..<50 {
            #expect(
                try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .minutes(1)).keyVersion == 7)
        }
        #expect(federation.keyCalls == [0, 50, 0, 0])
    }

    @Test func `every question about a node's status names the jurisdictions, also a probe`() async throws {
        let client = try await federation.patientClient { $0.jurisdictions = ["US"] }
        _ = try await client.nodeStatus(node: "eu-1", timeout: .minutes(1))
        federation.set(0, .unavailable)
        _ = try? await client.probeStatus(node: "eu-1", timeout: .minutes(1))

        let named = { federation.nodes[0].statusJurisdictions.withLock { $0 } }
        try await eventually("the client probes the node that has failed") { named().count > 2 }
        #expect(named().allSatisfy { $0 == ["US"] })
    }

    @Test func `a stale holder's denial stands only if no other holder knows the right`() async throws {
        let client = try await federation.patientClient()
        federation.set(0, .staleAndDenying)
        #expect(try await client.createKey("eu/acme/orders", timeout: .minutes(1)).key.name != "eu-1")
        #expect(federation.keyCalls[0] == 1)

        for holder in 0..<3 { federation.set(holder, .staleAndDenying) }
        let before = federation.keyCalls
        await #expect(throws: ClientError(.permissionDenied, "")) {
            _ = try await client.createKey("eu/acme/orders", timeout: .minutes(1))
        }
        #expect(zip(federation.keyCalls, before).map(-) == [1, 1, 1, 0])
    }

    @Test func `a second node is asked beside each slow one, not only beside the first`() async throws {
        let client = try await federation.patientClient { $0.hedgeDelay = .milliseconds(20) }
        // The first answers at once that another one should be asked, the second not at all.
        federation.set(1, .noLeader)
        federation.set(0, .silent)
        let answer = try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .minutes(1))
        #expect(answer.keyVersion == 7)
        #expect(federation.keyCalls[2] == 1)
    }

    @Test func `calls that are slow everywhere are not doubled`() async throws {
        let client = try await federation.patientClient {
            $0.hedgeDelay = .milliseconds(10)
            $0.hedgeReserve = 3
        }
        _ = try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .minutes(1))
        for index in 0..<3 { federation.set(index, .silent) }
        await withDiscardingTaskGroup { group in
            for _ in 0..<30 {
                group.addTask {
                    _ = try? await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .seconds(2))
                }
            }
        }
        // Three of the reserve, and one or two that so many calls pay for.
        #expect((32...36).contains(federation.keyCalls.reduce(0, +)))
    }

    @Test func `second attempts that were worth it are free, the others a twentieth of all calls`() {
        var budget = HedgeBudget(reserve: 2)
        func spent(after calls: Int, of tries: Int) -> Int {
            for _ in 0..<calls { budget.earn() }
            return (0..<tries).count { _ in budget.spend() }
        }
        for _ in 0..<100 {
            #expect(spent(after: 0, of: 1) == 1)
            budget.refund()
        }
        #expect(spent(after: 1000, of: 5) == 2)
        #expect(spent(after: 19, of: 5) == 0)
        #expect(spent(after: 1, of: 5) == 1)
        #expect(spent(after: 100, of: 1) == 1)
    }

    @Test func `what a node said is the last word, not that the time was up while another one was asked`() async throws
    {
        let client = try await federation.client { $0.hedgeDelay = .minutes(5) }
        _ = try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .minutes(1))
        federation.set(1, .noLeader)
        federation.set(0, .silent)
        federation.set(2, .silent)
        await #expect(throws: ClientError(.noLeader, "")) {
            _ = try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .seconds(2))
        }
    }

    @Test func `a write goes on to a holder that is not at its limit of calls`() async throws {
        let client = try await federation.patientClient()
        federation.set(0, .busy)
        federation.set(1, .busy)
        #expect(try await client.createKey("eu/acme/orders", timeout: .minutes(1)).key.name == "eu-3")
        #expect(federation.keyCalls[2] == 1)
    }

    /// - Parameter mood: nil for a holder that is stopped.
    @Test(arguments: [FakeNode.Mood.unavailable, .silent, .noLeader, .busy, nil])
    func `no call fails while the nearest holder is sick or stopped`(mood: FakeNode.Mood?) async throws {
        let client = try await federation.client()
        for number in 0..<60 {
            if number == 10 {
                if let mood { federation.set(1, mood) } else { await federation.servers[1].shutdown() }
            }
            #expect(
                try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .seconds(20)).keyVersion == 7)
        }
        #expect(federation.keyCalls[3] == 0)
    }

    @Test func `all attempts of a write carry one idempotency key`() async throws {
        let client = try await federation.patientClient()
        federation.set(0, .unavailable)
        federation.set(1, .noLeader)
        let answer = try await client.createKey("eu/acme/orders", timeout: .seconds(20))
        #expect(answer.key.name == "eu-3")
        let keys = federation.nodes.flatMap { $0.idempotencyKeys.withLock { $0 } }
        #expect(keys.count >= 3)
        #expect(Set(keys).count == 1)
    }

    @Test func `a sovereignty refusal is final and names where the call is allowed`() async throws {
        let client = try await federation.client()
        _ = try await client.encrypt(key: "us/acme/orders", plaintext: [1])
        federation.set(3, .refusing)
        do {
            _ = try await client.encrypt(key: "us/acme/orders", plaintext: [1])
            Issue.record("the refusal was lost")
        } catch {
            #expect(error.code == .sovereigntyViolation)
            #expect(error.endpoints == ["a:1", "b:2"])
        }
    }

    @Test func `a write whose fate is unknown says so at its deadline`() async throws {
        let client = try await federation.client()
        _ = try await client.encrypt(key: "us/acme/orders", plaintext: [1])
        federation.set(3, .silent)
        await #expect(throws: ClientError(.outcomeUnknown, "")) {
            _ = try await client.createKey("us/acme/orders", timeout: .seconds(1))
        }
        // Changes of the federation, too, which any node takes.
        for place in 0..<3 { federation.set(place, .silent) }
        await #expect(throws: ClientError(.outcomeUnknown, "")) {
            _ = try await client.applyTopology("", dryRun: false, timeout: .seconds(1))
        }
        await #expect(throws: ClientError(.deadlineExceeded, "")) {
            _ = try await client.applyTopology("", dryRun: true, timeout: .seconds(1))
        }
    }

    @Test func `an unknown placement and a foreign ciphertext are refused`() async throws {
        let client = try await federation.client()
        await #expect(throws: ClientError(.invalidRequest, "")) {
            _ = try await client.encrypt(key: "mars/acme/orders", plaintext: [1])
        }
        await #expect(throws: ClientError(.ciphertextRejected, "")) {
            _ = try await client.decrypt(ciphertext: [1, 2, 3])
        }
    }

    @Test func `a placement that is newer than the client's map is served at the first call`() async throws {
        let client = try await federation.patientClient { $0.refreshInterval = .minutes(5) }
        _ = try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .minutes(1))
        for node in federation.nodes { node.description.withLock { $0.placements[1].name = "new" } }
        let answer = try await client.encrypt(key: "new/acme/orders", plaintext: [1], timeout: .minutes(1))
        #expect(answer.keyVersion == 7)
    }

    @Test func `the placement is read from a ciphertext's header`() {
        let header: [UInt8] = Array("CLVG".utf8) + [1, 1, 0, 2] + Array("eu".utf8) + [9, 9]
        #expect(CiphertextRoute.placement(ofCiphertext: header) == "eu")
        for length in 0..<10 { #expect(CiphertextRoute.placement(ofCiphertext: header.prefix(length)) == nil) }
        #expect(CiphertextRoute.placement(ofKey: "eu/acme/x") == "eu")
        #expect(CiphertextRoute.placement(ofKey: "EU/acme/x") == nil)
        #expect(CiphertextRoute.placement(ofKey: "/x") == nil)
    }

    @Test func `who reaches no node learns every address that was tried, and why`() async throws {
        let client = try await federation.client()
        _ = try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .minutes(1))
        await federation.stop()
        let holders = Set(federation.endpoints.prefix(3).map { "\($0)" })
        for isWrite in [false, true] {
            do throws(ClientError) {
                if isWrite {
                    _ = try await client.createKey("eu/acme/new", timeout: .seconds(2))
                } else {
                    _ = try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .seconds(2))
                }
                Issue.record("somebody answered")
            } catch {
                #expect(error.code == .unreachable)
                #expect(Set(error.failures.map(\.address)) == holders)
                #expect(error.failures.allSatisfy { $0.cause == .refused })
                #expect(error.message.hasSuffix(": nothing listens there"))
            }
        }
    }

    @Test func `a node that is down does not explain the silence of the others`() async throws {
        let client = try await federation.patientClient()
        _ = try await client.encrypt(key: "eu/acme/orders", plaintext: [1])
        // The one that is asked last.
        await federation.servers[2].shutdown()
        try await Task.sleep(for: .milliseconds(300))
        federation.set(0, .silent)
        federation.set(1, .silent)
        await #expect(throws: ClientError(.deadlineExceeded, "")) {
            _ = try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .milliseconds(500))
        }
    }

    @Test func `a node that moves is found before any call needs it`() async throws {
        let client = try await federation.patientClient { $0.refreshInterval = .hours(1) }
        _ = try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .minutes(1))
        let before = federation.describeCalls
        let moved = try await federation.move(2)
        try await eventually("the client asks for the addresses") { federation.describeCalls > before }
        await federation.stop()
        _ = try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .minutes(1))
        #expect(federation.keyCalls[2] == 1)
        await moved.shutdown()
    }

    @Test func `who never learned the federation hears why`() async throws {
        await federation.stop()
        let client = try await federation.client()
        do throws(ClientError) {
            _ = try await client.encrypt(key: "eu/acme/orders", plaintext: [1], timeout: .seconds(1))
            Issue.record("somebody answered")
        } catch {
            #expect(error.code == .unreachable && error.failures.count == 4)
        }
    }
}
