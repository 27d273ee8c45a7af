import Cluster
import KeyModel
import Raft

// What the controllers of the directory and of placements share: they compare what is with what should be, and take one
// step, again and again.

/// Repeats a step until the task is cancelled. What it throws is told; the next try may succeed.
func repeatUntilCancelled(
    every pause: @autoclosure () -> Duration, observe: (String) -> Void, step: () async throws(KMSError) -> Void
) async {
    await repeatUntilCancelled(every: pause()) {
        do throws(KMSError) {
            try await step()
        } catch {
            observe("\(error)")
        }
    }
}

/// Repeats a step that cannot fail until the task is cancelled.
func repeatUntilCancelled(every pause: @autoclosure () -> Duration, step: () async -> Void) async {
    while !Task.isCancelled {
        await step()
        try? await Task.sleep(for: pause())
    }
}

extension ClusterNode {
    /// Takes a step of a change of members, as the group's leader.
    func take(_ step: MembershipPlan.Step, in group: GroupID) async throws(KMSError) {
        do throws(ClusterError) {
            switch step {
            case .done, .wait: break
            // Any of them, because one may refuse to lead.
            case .handOver(let successors): try await transferLeadership(of: group, to: successors.randomElement())
            case .change(let changes):
                guard try await changeMembership(MembershipChange(changes: changes), of: group, timeout: .seconds(5))
                else { throw .refused("group \(group.rawValue) did not admit a change of its members") }
            }
        } catch {
            throw KeyService.kmsError(error, wasProposed: true)
        }
    }

    /// Waits until this node has all that the group has committed.
    func confirm(_ group: GroupID) async throws(KMSError) {
        do {
            _ = try await barrier(group, timeout: .seconds(2))
        } catch {
            throw KeyService.kmsError(error, wasProposed: false)
        }
    }
}

extension PlacementTable {
    /// Repeats a step for each placement while this node holds it, until cancelled. Each has a task of its own, so that
    /// one without a quorum holds no other one up.
    func maintainEach(
        every pause: Duration, makeStep: @escaping @Sendable (PlacementRuntime) -> () async -> Void
    ) async {
        await withDiscardingTaskGroup { group in
            var known: [PlacementRuntime] = []
            await repeatUntilCancelled(every: pause) {
                let present = all
                for runtime in present where !known.contains(where: { $0 === runtime }) {
                    group.addTask {
                        let step = makeStep(runtime)
                        while !Task.isCancelled, self[runtime.name] === runtime {
                            await step()
                            try? await Task.sleep(for: pause)
                        }
                    }
                }
                known = present
            }
        }
    }
}
