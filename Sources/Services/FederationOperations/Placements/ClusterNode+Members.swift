import Cluster
import KeyModel
import Raft
import ServiceCore

extension ClusterNode {
    /// Takes a step of a change of members, as the group's leader.
    func take(_ step: MembershipPlan.Step, in group: GroupID) async throws(KMSError) {
        do throws(ClusterError) {
            switch step {
            case .done, .wait: break
            // Any of them, because one may refuse to lead.
            case .handOver(let successors): try await transferLeadership(of: group, to: successors.randomElement())
            case .change(let changes, let regions):
                let change = MembershipChange(changes: changes, regions: regions)
                guard try await changeMembership(change, of: group, timeout: .seconds(5)) else {
                    throw .refused("group \(group.rawValue) did not admit a change of its members")
                }
            }
        } catch {
            throw KMSError(error, wasProposed: true)
        }
    }

}
