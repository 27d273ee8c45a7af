import Bytes
import Raft

/// What a node keeps of a replica that it removed. The group may come back under the same replica id, and members that
/// missed the removal must not win with a vote or a log that it has forgotten. So the new replica goes on with the old
/// term and vote, and takes no part before a snapshot has brought it as far as the old one was.
struct FormerReplica {
    var hardState: HardState
    var last: LogPosition

    /// The fact under which it is kept.
    static func key(_ group: GroupID) -> [UInt8] { Array("former/".utf8) + [UInt8](bigEndian: group.rawValue) }

    init(_ group: ShardGroup) {
        hardState = HardState(term: group.core.term, vote: group.core.hardState.vote)
        last = max(group.core.lastPosition, group.former?.last ?? .zero)
    }

    init?(encoded bytes: [UInt8]) {
        guard bytes.count == 32 else { return nil }
        hardState = HardState(term: Term(bytes.bigEndian(at: 0)), vote: ReplicaID(bytes.bigEndian(at: 8)))
        last = LogPosition(term: Term(bytes.bigEndian(at: 16)), index: LogIndex(bytes.bigEndian(at: 24)))
    }

    var encoded: [UInt8] {
        [hardState.term.rawValue, hardState.vote.rawValue, last.term.rawValue, last.index.rawValue]
            .flatMap { [UInt8](bigEndian: $0) }
    }

    /// Whether a message counts on the log that is gone.
    func isAddressed(by message: Message) -> Bool {
        switch message.kind {
        case .vote, .preVote: true
        case .heartbeat: message.commit > .zero
        default: false
        }
    }
}
