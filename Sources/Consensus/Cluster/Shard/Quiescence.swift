import Raft
import Wire

/// What decides whether a group may do without ticks: its own state, and what its members' node heartbeats said of
/// theirs.
struct Quiescence {
    /// One member's state, as its last node heartbeat had it.
    struct Report {
        var replica: ReplicaID
        var state: NodeHeartbeat.Group
        var receivedAt: UInt64
        /// A time of this node's clock after which the state was looked at; 0 if none is known.
        var asOf: UInt64
    }

    var isQuiescent = false
    /// The state here at the last node heartbeat, if nothing was under way then.
    var state: NodeHeartbeat.Group?
    /// The members in that state.
    var membership = Membership()
    /// Those of them that are elsewhere.
    var peers: [ReplicaID] = []
    /// The last time as of which node heartbeats confirmed a state.
    var confirmedAt: UInt64 = 0
    private var reports: [Report] = []

    mutating func note(_ report: Report) {
        if let place = reports.firstIndex(where: { $0.replica == report.replica }) {
            reports[place] = report
        } else {
            reports.append(report)
        }
    }

    /// Takes a state that differs from the last one.
    mutating func settle(in state: NodeHeartbeat.Group, among membership: Membership, own: ReplicaID) {
        (self.state, self.membership) = (state, membership)
        peers = membership.replicas.filter { $0 != own }
        reports.removeAll { !membership.contains($0.replica) }
    }

    /// The member's report, if it names the state that is here.
    func agreement(of replica: ReplicaID) -> Report? {
        reports.first { $0.replica == replica && $0.state == state }
    }

    /// The last time as of which this state had everything that was acknowledged anywhere; 0 for none. The argument is
    /// that of ReadIndex: after that time the leader had committed no more, and a quorum was still in its term.
    func freshAt(own: ReplicaID, now: UInt64) -> UInt64 {
        guard let state else { return 0 }
        let asOf = { (replica: ReplicaID) in replica == own ? now : agreement(of: replica)?.asOf }
        return min(membership.quorum.agreed(asOf), asOf(state.leader) ?? 0)
    }
}
