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
        let end = min(.now + Self.longestWaitForRegions, context.deadline - .milliseconds(1500))
        while let group = await reserveForDrain() {
            // The pauses differ, so that one of two nodes that wait for each other gets ahead.
            let pause = Duration.milliseconds(Int.random(in: 50..<250))
            guard .now < end, (try? await Task.sleep(for: pause)) != nil else {
                throw KMSError(
                    reason: .wouldLoseQuorum,
                    "placement \(group.placement) would stop without node \(core.node), because its other region "
                        + "could not go on alone: retry when no other node is being drained, and "
                        + "`claviger doctor` warns neither of the placement nor of the directory")
            }
        }
    }

    /// Returns a group that depends on this node. If there is none, the node stays reserved.
    private func reserveForDrain() async -> DirectoryGroup? {
        let state = directory
        let groups = state.groups.filter(\.hasTwoRegions)
        guard !groups.isEmpty else { return nil }
        let voters = Set(groups.flatMap(\.nodes) + (state.cluster?.voters ?? [])).compactMap { state.node($0) }
        let peers = voters.filter { $0.name != core.node && isReachable($0) }.map { ReplicaID($0.replica) }
        let staying = await drainReservation.reserve(asking: Set(peers))
        let dependent = directory.groups.first { needsThisNode($0, beside: staying) }
        if dependent != nil { drainReservation.release() }
        return dependent
    }

    private func needsThisNode(_ group: DirectoryGroup, beside staying: Set<ReplicaID>) -> Bool {
        guard group.hasTwoRegions else { return false }
        let state = directory
        var electorate = state.electorate(of: group.replicas.map { ReplicaID($0) }, in: group.id)
        // A region that is not on record may run, and still lack what it needs to go on.
        let counts = { (voter: ReplicaID) in
            guard let node = state.node(replica: voter.rawValue), self.isReachable(node) else { return false }
            return group.witness.mode.region.map { $0 == node.region } ?? true
        }
        guard electorate.canGoOn(with: counts) else { return false }
        electorate.hasWitness = Electorate(state.cluster?.voters ?? []).canGoOn(with: staying.map(\.node).contains)
        // A leader alone keeps its term without the witness, unless it is the one that leaves.
        let status = core.cluster.publishedStatus(of: GroupID(group.id))
        if group.witness.mode.region != nil { electorate.loneLeader = status?.leader }
        return !electorate.canGoOn { counts($0) && staying.contains($0) }
    }
}
