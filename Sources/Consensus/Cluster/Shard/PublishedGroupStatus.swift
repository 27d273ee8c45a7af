package import Raft
import Synchronization

/// One group's condition, written by its shard after each turn and read from any thread without a lock.
///
/// The fields are separate atomics: a reader may see the term of one turn and the leader of the next. Nothing decides
/// consensus from them; `freshAt` alone gates service, and each value of it was true when it was written.
package final class PublishedGroupStatus: Sendable {
    /// Whether the members of the group, as this replica knows them, give this node a vote.
    package enum Vote: UInt8, Sendable {
        case absent
        case own
        /// Another incarnation of this node has it, so the group is a voter short until this one takes over.
        case ofFormerDisk

        init(of replica: ReplicaID, among members: Membership) {
            if members.voters.contains(replica) || members.votersOutgoing.contains(replica) {
                self = .own
            } else {
                self = members.voters.contains { $0.sharesNode(with: replica) } ? .ofFormerDisk : .absent
            }
        }
    }

    package let group: GroupID
    private let leaderValue = Atomic<UInt64>(0)
    private let termValue = Atomic<UInt64>(0)
    private let commitValue = Atomic<UInt64>(0)
    private let appliedValue = Atomic<UInt64>(0)
    private let lastValue = Atomic<UInt64>(0)
    private let roleValue = Atomic<UInt8>(0)
    private let voteValue = Atomic<UInt8>(0)
    private let freshValue = Atomic<UInt64>(0)
    private let stoppedValue = Atomic<Bool>(false)
    private let fencedValue = Atomic<Bool>(false)
    private let divergedValue = Atomic<Bool>(false)
    private let regionsValue = Atomic<Bool>(false)
    private let wishValue = Atomic<Bool>(false)

    package init(group: GroupID) { self.group = group }

    package var leader: ReplicaID { ReplicaID(leaderValue.load(ordering: .relaxed)) }
    package var term: Term { Term(termValue.load(ordering: .relaxed)) }
    package var commit: LogIndex { LogIndex(commitValue.load(ordering: .relaxed)) }
    /// Published after the state machine's views are: who sees an index here sees its effects there.
    package var applied: LogIndex { LogIndex(appliedValue.load(ordering: .acquiring)) }
    package var lastIndex: LogIndex { LogIndex(lastValue.load(ordering: .relaxed)) }
    package var isLeader: Bool { roleValue.load(ordering: .relaxed) == 3 }
    package var vote: Vote { Vote(rawValue: voteValue.load(ordering: .relaxed)) ?? .absent }
    /// Monotonic nanoseconds at which everything applied here was known to be everything acknowledged anywhere; 0 for
    /// never.
    package var freshAt: UInt64 { freshValue.load(ordering: .acquiring) }
    /// Halted, quarantined, diverged or fenced: must not serve.
    package var isStopped: Bool { stoppedValue.load(ordering: .relaxed) }
    /// Stopped with its log and rows intact, so that a recovery can continue it.
    package var isFenced: Bool { fencedValue.load(ordering: .relaxed) }
    /// Stopped with its log and rows intact, because they contradict those of its leader.
    package var hasDiverged: Bool { divergedValue.load(ordering: .relaxed) }
    /// Whether the voters are in two regions, each with a majority of its own.
    package var hasRegions: Bool { regionsValue.load(ordering: .relaxed) }
    /// Whether the replica waits for a grant of the witness.
    package var wantsToGoAlone: Bool { wishValue.load(ordering: .relaxed) }

    func publish(leader: ReplicaID, term: Term, commit: LogIndex, last: LogIndex, isLeader: Bool) {
        leaderValue.store(leader.rawValue, ordering: .relaxed)
        termValue.store(term.rawValue, ordering: .relaxed)
        commitValue.store(commit.rawValue, ordering: .relaxed)
        lastValue.store(last.rawValue, ordering: .relaxed)
        roleValue.store(isLeader ? 3 : 0, ordering: .relaxed)
    }

    func publish(vote: Vote) { voteValue.store(vote.rawValue, ordering: .relaxed) }

    func publish(hasRegions: Bool, wantsToGoAlone: Bool) {
        regionsValue.store(hasRegions, ordering: .relaxed)
        wishValue.store(wantsToGoAlone, ordering: .relaxed)
    }

    func publish(applied: LogIndex) { appliedValue.store(applied.rawValue, ordering: .releasing) }

    func publish(freshAt: UInt64) {
        if freshAt > freshValue.load(ordering: .relaxed) { freshValue.store(freshAt, ordering: .releasing) }
    }

    func publish(isStopped: Bool, isFenced: Bool, hasDiverged: Bool = false) {
        // A confirmation from before the stop says nothing of a history that begins anew.
        if !isStopped { freshValue.store(0, ordering: .releasing) }
        divergedValue.store(hasDiverged, ordering: .relaxed)
        fencedValue.store(isFenced, ordering: .relaxed)
        stoppedValue.store(isStopped, ordering: .relaxed)
    }
}
