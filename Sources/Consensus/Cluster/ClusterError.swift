package import Raft

/// Why the cluster did not do what was asked.
package enum ClusterError: Error, Hashable, Sendable, CustomStringConvertible {
    case noSuchGroup(GroupID)
    case groupExists(GroupID)
    /// No leader was found before the deadline; nothing was proposed.
    case noLeader
    /// Proposed, but it is not known whether it took or will take effect.
    case outcomeUnknown
    case timedOut
    case overloaded
    case noSpace
    case tooLarge(bytes: Int, limit: Int)
    case halted(String)
    /// The replica may have lost acknowledged state and takes no part.
    case quarantined(String)
    /// The replica has applied entries that its leader lacks, and takes no part.
    case diverged(String)
    /// The replica may be of an abandoned history and takes no part.
    case fenced(String)
    case refused(String)
    case storage(String)
    case shuttingDown

    package var description: String {
        switch self {
        case .noSuchGroup(let group): "group \(group.rawValue) is not on this node"
        case .groupExists(let group): "group \(group.rawValue) is on this node already"
        case .noLeader: "the group has no leader"
        case .outcomeUnknown: "the outcome of the write is not known"
        case .timedOut: "the group did not confirm in time"
        case .overloaded: "too many writes are waiting"
        case .noSpace: "the disk under the store is nearly full"
        case .tooLarge(let bytes, let limit): "\(bytes) bytes exceed an entry's limit of \(limit)"
        case .halted(let reason), .diverged(let reason): "the group stopped on this node: \(reason)"
        case .quarantined(let reason): "this replica is quarantined: \(reason)"
        case .fenced(let reason): reason
        case .refused(let reason): reason
        case .storage(let reason): reason
        case .shuttingDown: "the node is shutting down"
        }
    }
}

extension MembershipRefusal {
    /// For whoever proposed the change.
    var text: String {
        switch self {
        case .pending: "another change of members is not applied yet"
        case .joint: "the group is between two sets of members, and that has to end first"
        case .notJoint: "the group is not between two sets of members"
        }
    }
}
