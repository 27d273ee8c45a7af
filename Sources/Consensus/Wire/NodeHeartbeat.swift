package import Raft

/// One node's word for all groups at rest that it shares with another: they are quiescent at the sender, with this
/// leader, and their logs end, committed and applied, at this index.
package struct NodeHeartbeat: Hashable, Sendable {
    /// A reading of one node's clock. Only that node interprets it.
    package struct Stamp: Hashable, Sendable {
        package var session: UInt64
        package var time: UInt64

        package init(session: UInt64, time: UInt64) {
            self.session = session
            self.time = time
        }
    }

    /// One quiescent group.
    package struct Group: Hashable, Sendable {
        package var group: GroupID
        package var term: Term
        package var leader: ReplicaID
        package var index: LogIndex

        package init(group: GroupID, term: Term, leader: ReplicaID, index: LogIndex) {
            self.group = group
            self.term = term
            self.leader = leader
            self.index = index
        }
    }

    /// The first protocol that has this frame. A node of an earlier one would end the connection on it.
    package static let firstProtocol: UInt32 = 2

    package var from: ReplicaID
    package var to: ReplicaID
    /// The sender's clock.
    package var stamp: Stamp
    /// The latest stamp that the sender has from the receiver.
    package var echo: Stamp?
    package var groups: [Group]

    package init(from: ReplicaID, to: ReplicaID, stamp: Stamp, echo: Stamp?, groups: [Group]) {
        self.from = from
        self.to = to
        self.stamp = stamp
        self.echo = echo
        self.groups = groups
    }
}
