import Cluster
import FederationOperations
import KeyModel
import KeyReplication
import MetricsPort
import Raft
import ServiceCore
import Serving
import Storage
import Topology
import Verification

/// Gathers the facts of `/quorumz`. Nothing here waits for a shard, whose disk may hang.
extension Node {
    /// Whether the node counts towards the quorum of every group in which it votes.
    func quorumReadiness() -> Readiness {
        var standing = QuorumStanding(election: settings.topology.timing.election)
        standing.obstacles = QuorumStanding.Obstacle.allCases.filter(isPresent)
        standing.groups = quorumGroups(in: directory.state)
        let reasons = standing.reasons
        return Readiness(isReady: reasons.isEmpty, reasons: reasons)
    }

    private func isPresent(_ obstacle: QuorumStanding.Obstacle) -> Bool {
        switch obstacle {
        case .fenced: cluster.fence != nil
        case .turnedAway: cluster.fence == nil && cluster.diskRefusal != nil
        case .unregistered: !controllers.directory.isRegistered
        case .starting: !openFlag.isSet
        case .draining: runner.isDraining
        case .drill: isInDrill
        case .diskFull: cluster.space?.level == .full
        }
    }

    private func quorumGroups(in state: DirectoryState) -> [QuorumStanding.Group] {
        let number = cluster.replica.node
        var groups: [QuorumStanding.Group] = []
        if let status = cluster.publishedStatus(of: GroupID.directory) {
            // The directory names its voters only after they were changed.
            let named = state.cluster?.voters ?? []
            let isAssigned = named.isEmpty ? status.vote == .ofFormerDisk : named.contains(number)
            groups.append(quorumGroup("", status, isAssigned: isAssigned))
        }
        for row in state.groups where row.involves(number) || placements[row.placement] != nil {
            let status = cluster.publishedStatus(of: GroupID(row.id))
            let isReleased = row.departure(of: number).map { $0.state != .leaving } ?? false
            var group = quorumGroup(
                row.placement.rawValue, status, isAssigned: row.nodes.contains(number), isReleased: isReleased)
            // The term rises only when a majority of the founders has met.
            let hasSeenElection = status.map { $0.term > GroupSpecification.origin.term } ?? false
            group.isUnfounded = row.version == 1 && !hasSeenElection
            group.awaitsBothRegions = awaitsBothRegions(in: row)
            groups.append(group)
        }
        // A recovered directory may have forgotten a placement that still serves.
        let listed = Set(state.groups.map(\.id))
        for runtime in placements.all where !listed.contains(runtime.group.rawValue) {
            groups.append(quorumGroup(runtime.name.rawValue, runtime.status, isAssigned: false))
        }
        return groups
    }

    private func quorumGroup(
        _ placement: String, _ status: PublishedGroupStatus?, isAssigned: Bool, isReleased: Bool = false
    ) -> QuorumStanding.Group {
        let duty = QuorumStanding.Duty(votes: status?.vote == .own, isAssigned: isAssigned, isReleased: isReleased)
        let age = status.flatMap { cluster.freshness(of: $0.group) }
        var group = QuorumStanding.Group(placement: placement, duty: duty, age: age)
        group.isStopped = status?.isStopped ?? false
        return group
    }
}
