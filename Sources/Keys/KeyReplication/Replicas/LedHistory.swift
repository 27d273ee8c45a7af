package import KeyModel
package import Raft

/// A placement's history as its leader has it.
package struct LedHistory: Sendable {
    package var leader: ReplicaID
    package var term: Term
    package var members: Membership
    /// The version of the directory's assignment that the rows have.
    package var assignment: UInt64

    package init(leader: ReplicaID, term: Term, members: Membership, assignment: UInt64) {
        self.leader = leader
        self.term = term
        self.members = members
        self.assignment = assignment
    }

    /// Whether a recovery or a restore has gone on without this history.
    ///
    /// A claim above the leader's term may also have come to nothing. Its founder is then a member here, is gone, or is
    /// leaving by an assignment that this history has carried out.
    package func isAbandoned(by group: DirectoryGroup, in state: DirectoryState) -> Bool {
        guard let claim = group.founder, claim.term > term.rawValue else { return false }
        let founder = ReplicaID(claim.replica)
        let isHolder = { (replica: ReplicaID) in
            group.involves(replica.node) && state.node(replica: replica.rawValue) != nil
        }
        guard isHolder(founder), !members.contains(founder) else { return false }
        guard isHolder(leader), let departure = group.departure(of: founder.node) else { return true }
        return assignment < departure.version
    }
}
