import Topology

/// Whether a node counts towards the quorum of each of its groups, as `/quorumz` says: docs/reference/health.md.
///
/// The evidence is the age of a quorum's last confirmation. A confirmation needs messages in both directions and an
/// applied log, and groups at rest get it from node heartbeats. A known leader proves none of that.
package struct QuorumStanding: Sendable {
    /// What keeps a node out of all its quorums, or is about to.
    package enum Obstacle: String, Sendable, CaseIterable {
        case fenced = "the node is fenced"
        case turnedAway = "the node is turned away: its peers know it with another disk"
        case unregistered = "the node is not registered in the directory yet"
        case starting = "the node does not accept calls yet"
        case draining = "the node is draining"
        case drill = "the node is out of service for a drill"
        case diskFull = "the disk is full: the node accepts no log entries from other nodes"
    }

    /// What a group expects of the node.
    package enum Duty: Sendable {
        /// It is a non-voter, or the group has released it.
        case exempt
        /// It is to vote and does not yet, as after the loss of its disk.
        case awaited
        case voter
    }

    /// The directory, or a placement that the node holds or is to hold.
    package struct Group: Sendable {
        /// Empty for the directory.
        let placement: String
        package var duty: Duty
        /// Since a quorum confirmed the replica; nil if none has since the node started.
        package var age: Duration?
        package var isStopped = false
        /// Whether it is a new placement in which the node has seen no election yet.
        package var isUnfounded = false
        /// Whether the placement is in two regions, and the node's could not go on without the other one yet.
        package var awaitsBothRegions = false

        package init(placement: String, duty: Duty, age: Duration?) {
            self.placement = placement
            self.duty = duty
            self.age = age
        }
    }

    package var obstacles: [Obstacle] = []
    package var groups: [Group] = []
    private let patience: Duration

    /// - Parameter election: the topology's election timeout.
    package init(election: Duration) { patience = Self.patience(election: election) }

    /// How old a confirmation may be. Two elections in a row take at most four timeouts. The rest is for the pauses
    /// between confirmations before and after them.
    package static func patience(election: Duration) -> Duration { election * 4 + .seconds(2) }

    /// For a client, which does not learn the topology's timing.
    package static let usualPatience = patience(election: FederationTopology.Timing.standard.election)

    /// Why the node does not count; empty if it does. Anyone may read the texts.
    package var reasons: [String] {
        guard obstacles.isEmpty else { return obstacles.map(\.rawValue) }
        guard let directory = groups.first(where: \.placement.isEmpty) else { return ["the node is in no group yet"] }
        // A placement that was never founded has nothing to lose. A node that is cut off may have missed the founding.
        let wouldKnowOfFounding = directory.age.map { $0 <= patience } ?? false
        return groups.filter { !($0.isUnfounded && wouldKnowOfFounding) }.compactMap(reason)
    }

    /// The words of both readiness probes.
    package static func reason(awaitingBothRegionsOf placement: String) -> String {
        "the directory has not recorded yet that this region has every write of placement \(placement)"
    }

    private func reason(about group: Group) -> String? {
        guard group.duty != .exempt else { return nil }
        let name = group.placement.isEmpty ? "the directory" : "placement \(group.placement)"
        if group.isStopped { return "\(name) has stopped on this node" }
        if group.duty == .awaited { return "the node is to vote in \(name), and does not yet" }
        if group.awaitsBothRegions { return Self.reason(awaitingBothRegionsOf: group.placement) }
        guard let age = group.age else { return "\(name) has not been confirmed by a quorum yet" }
        return age <= patience ? nil : "\(name) was last confirmed by a quorum \(age.components.seconds) s ago"
    }
}

extension QuorumStanding.Duty {
    /// From the replica's word and the directory's, either of which may be the later one.
    ///
    /// - Parameters:
    ///   - votes: whether the replica counts itself among the voters.
    ///   - isAssigned: whether the node is meant to vote.
    ///   - isReleased: whether the group has gone on without the node. A replica may never learn of its removal.
    package init(votes: Bool, isAssigned: Bool, isReleased: Bool = false) {
        self =
            switch (votes, isAssigned) {
            case (true, true): .voter
            case (false, true): .awaited
            case (true, false): isReleased ? .exempt : .voter
            case (false, false): .exempt
            }
    }
}
