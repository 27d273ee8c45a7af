import Cluster
import KeyModel
import Raft

// What the controllers of the directory and of placements share: they compare what is with what should be, and take one
// step, again and again.

/// Makes a pass. What it throws is told; the next try may succeed.
func attemptPass(observe: (KMSError) -> Void, _ pass: () async throws(KMSError) -> NextPass) async -> NextPass {
    do throws(KMSError) {
        return try await pass()
    } catch {
        observe(error)
        return .soon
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
