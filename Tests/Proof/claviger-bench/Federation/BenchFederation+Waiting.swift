import ClientAPI
import FederationHarness
import NIOCore
import TestSupport

extension BenchFederation {
    /// Hands placements, which all nodes hold, to these leaders. A preferred node is slow to take over by itself.
    func lead(by leaders: [String: String]) async throws {
        try await eventually("every placement has its preferred leader", within: .seconds(300)) {
            var led = 0
            for group in try await client.describeFederation(timeout: .seconds(10)).groups {
                guard let wanted = leaders[group.placement], !group.leader.isEmpty else { continue }
                if group.leader == wanted {
                    led += 1
                } else {
                    // A refusal shows in the next round.
                    _ = try? await client.transferLeadership(
                        group: group.id, from: group.leader, to: wanted, timeout: .seconds(5))
                }
            }
            return led == leaders.count
        }
    }

    /// How far the leader has applied the placement's log.
    func leadersProgress() async throws -> UInt64 {
        try await retrying("the leader's progress is not known") {
            guard let applied = await client.applied(at: try await leader(), of: placement) else {
                throw BenchFailure("it does not answer")
            }
            return applied
        }
    }

    /// Waits until a node has applied the placement's log so far.
    func wait(for node: String, toApply index: UInt64) async throws {
        try await eventually("\(node) has applied entry \(index)", within: .seconds(1800)) {
            await client.applied(at: node, of: placement) ?? 0 >= index
        }
    }

    /// Waits until all holders have what the leader has now.
    func waitUntilHoldersApplied() async throws {
        let goal = try await leadersProgress()
        for holder in try await holders() { try await wait(for: holder.name, toApply: goal) }
    }

    /// Turns the epoch and all tenant keys over. Returns the time until every holder has wiped the old epoch key.
    func turnOver() async throws -> Duration {
        let old = try await client.epochs(of: placement).epochs.map(\.number)
        let start = ContinuousClock.now
        var status = try await client.requestTurnover(of: placement, tenantKeys: true)
        while !status.complete || status.epochs.contains(where: { old.contains($0.number) }) {
            try await Task.sleep(for: .milliseconds(100))
            status = try await client.epochs(of: placement)
        }
        return .now - start
    }
}
