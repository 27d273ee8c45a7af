import Cluster
import KeyModel
import KeyReplication
import Raft
import ServiceCore
import Sovereignty

extension FederationService {
    /// A region needs some seconds after its return before the directory records that it has every write.
    private static let longestWaitForRegions = Duration.seconds(15)

    /// Waits until no placement in two regions needs this node because its other region could not go on alone.
    func awaitBothRegions(in context: RequestContext) async throws(KMSError) {
        let end = min(.now + Self.longestWaitForRegions, context.deadline - .milliseconds(500))
        while let group = directory.groups.first(where: dependsOnThisNode) {
            guard .now < end, (try? await Task.sleep(for: .milliseconds(100))) != nil else {
                throw KMSError(
                    reason: .wouldLoseQuorum,
                    "placement \(group.placement) would stop without node \(core.node), because its other region "
                        + "could not go on alone: retry when `claviger doctor` no longer warns about its regions")
            }
        }
    }

    private func dependsOnThisNode(_ group: DirectoryGroup) -> Bool {
        guard group.hasTwoRegions else { return false }
        let (state, own) = (directory, core.cluster.replica)
        var electorate = state.electorate(of: group.replicas.map { ReplicaID($0) }, in: group.id)
        // A region that is not on record may run, and still lack what it needs to go on.
        let counts = { (voter: ReplicaID) in
            guard let node = state.node(replica: voter.rawValue), self.isReachable(node) else { return false }
            return group.witness.mode.region.map { $0 == node.region } ?? true
        }
        guard electorate.canGoOn(with: counts) else { return false }
        electorate.hasWitness = Electorate(state.cluster?.voters ?? []).canGoOn { voter in
            voter != own.node && state.node(voter).map(self.isReachable) ?? false
        }
        // A leader alone keeps its term without the witness, unless it is the one that leaves.
        let status = core.cluster.publishedStatus(of: GroupID(group.id))
        if group.witness.mode.region != nil { electorate.loneLeader = status?.leader }
        return !electorate.canGoOn { counts($0) && $0 != own }
    }
}
