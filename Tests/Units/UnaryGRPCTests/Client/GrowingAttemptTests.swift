import ClientAPI
import NIOCore
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(2))) struct GrowingAttemptTests {
    private static let usual = TimeAmount.milliseconds(800)

    @Test(arguments: [AttemptTime.Standing.untried, .lost])
    func `a node that is new to the call or lost gets the usual time`(standing: AttemptTime.Standing) {
        #expect(AttemptTime.limit(usual: Self.usual, elapsed: .seconds(30), for: standing) == Self.usual)
    }

    @Test(arguments: [1, 3, 5])
    func `a call ends if a node needs a quarter of its time`(nodes: Int) {
        for tenths in 10...150 {
            let needed = TimeAmount.milliseconds(Int64(tenths) * 100)
            var elapsed = Self.usual * nodes
            while case let limit = AttemptTime.limit(usual: Self.usual, elapsed: elapsed, for: .slow), limit < needed {
                elapsed = elapsed + limit
            }
            #expect(elapsed + needed <= .seconds(60))
        }
    }

    @Test func `a write ends although every holder needs longer than the first attempts last`() async throws {
        let federation = try await FakeFederation()
        let client = try await federation.patientClient { $0.attemptTimeout = .milliseconds(100) }
        for node in federation.nodes { node.workingTime.withLock { $0 = .milliseconds(600) } }

        let answer = try await client.createKey("eu/acme/orders", timeout: .seconds(60))

        #expect(answer.key.name.hasPrefix("eu-"))
        #expect((4...20).contains(federation.keyCalls.reduce(0, +)))
    }

    @Test func `a slow holder gets more time although the others refuse at once`() async throws {
        let federation = try await FakeFederation()
        let client = try await federation.patientClient {
            $0.attemptTimeout = .seconds(2)
            // A probe then outlasts the pause between two rounds, and is answered during the next attempt.
            $0.avoidance = .seconds(2)
        }
        federation.nodes[0].workingTime.withLock { $0 = .milliseconds(2500) }
        federation.set(1, .noLeader)
        federation.set(2, .noLeader)

        let answer = try await client.createKey("eu/acme/orders", timeout: .seconds(60))

        #expect(answer.key.name == "eu-1")
    }
}
