import KeyModel
import KeyReplication
import Raft

/// What an entry came to, as far as replicas must agree on it.
enum KnownOutcome: Hashable, Sendable {
    case key(CommandOutcome)
    case directory(DirectoryOutcome)
    case other

    init(_ outcome: any Sendable) {
        switch outcome {
        case let outcome as CommandOutcome: self = .key(outcome)
        case let outcome as DirectoryOutcome: self = .directory(outcome)
        default: self = .other
        }
    }
}

extension CommandOutcome {
    /// Whether it is a refusal that no idempotency record keeps, so that the request may yet take effect.
    var leavesNoRecord: Bool { refusal?.code == .stale || isRefusedWhileAlone }

    var isRefusedWhileAlone: Bool {
        if case .rejected(.coded(let refusal)) = self { refusal.reason == .noNewKeysWhileAlone } else { false }
    }
}

/// Everything that ever was true of one group, on all nodes. Nothing depends on the order of a dictionary.
///
/// A recovery or a restore takes this object back to where the group goes on, and leaves a copy for the abandoned
/// history. What is known by term stays here alone, since no two histories may share a term's leader or entries.
final class GroupHistory {
    struct Known: Hashable {
        var term: Term
        var payload: [UInt8]
    }
    struct Appended: Hashable {
        var payload: [UInt8]
        var previous: Term
    }
    struct Acknowledged {
        var at: UInt64
        var index: LogIndex
    }

    struct Candidacy: Hashable {
        var term: Term
        var candidate: ReplicaID
    }

    /// The first entry of a history that one replica began.
    struct Start {
        var founder: ReplicaID
        var position: LogPosition
    }

    /// A part of a history in which only callers change their keys.
    struct Service {
        /// The keys as of the entry `after`.
        var keys: [KeyName: KeyFacts] = [:]
        var after = LogIndex.zero
        /// The entry that gave the rows up.
        var end: LogIndex?
    }

    /// Counts the histories of the group.
    private(set) var number = 0
    /// Nil for the first history.
    private(set) var start: Start?
    private(set) var abandoned: [GroupHistory] = []
    /// By replica: the abandoned history that its log is of.
    var strays: [ReplicaID: GroupHistory] = [:]
    var services = [Service()]
    /// The entries that emptied the placement, or completed the load of a backup.
    var loads: [(index: LogIndex, isComplete: Bool)] = []
    /// Whether every replica is lost or fenced, so that the group may go on from any of its histories.
    var isLost = false
    /// Outcomes up to this index are of keys that were discarded since.
    var discardedThrough = LogIndex.zero

    var leaders: [Term: ReplicaID] = [:]
    var marks: [Term: MarkID] = [:]
    var appended: [LogPosition: Appended] = [:]
    /// By index: what was applied anywhere.
    var applied: [LogIndex: Known] = [:]
    var outcomes: [LogIndex: KnownOutcome] = [:]
    var digests: [LogIndex: [UInt8]] = [:]
    var memberships: [LogIndex: Membership] = [:]
    /// The newest membership that was applied, and where.
    var membership: (index: LogIndex, value: Membership) { steps[steps.count - 1] }
    /// All of them one after the other, by index; the first one from the beginning.
    private var steps: [(index: LogIndex, value: Membership)]
    var lastApplied = LogPosition.zero
    /// Writes that a caller was told of, by time; the indexes only grow.
    var acknowledged: [Acknowledged] = []
    /// By replica: the furthest that its log ever reached on disk, and the highest term.
    var durableEnd: [ReplicaID: LogIndex] = [:]
    var durableTerm: [ReplicaID: Term] = [:]
    var votes: [Candidacy: [ReplicaID]] = [:]
    /// The region for which the witness has granted a candidacy, and the terms that were led by such a grant.
    var grants: [Candidacy: String] = [:]
    var termsAlone: Set<Term> = []
    /// Where the candidate's log ended, as it said when it asked for votes.
    var claims: [Candidacy: LogPosition] = [:]
    /// By leader: how far the others said to it in its term that their logs agree.
    var heard: [Candidacy: [ReplicaID: LogIndex]] = [:]
    /// By payload: callers' requests that may be sent more than once, and what they came to; nil before that.
    var requests: [[UInt8]: CommandOutcome?] = [:]
    var keys: [KeyName: Key] = [:]
    let wraps = WrapHistory()

    init(membership: Membership) {
        steps = [(.zero, membership)]
    }

    /// Whether the placement is empty, or has only a part of a backup.
    var awaitsBackup: Bool { loads.last?.isComplete == false }

    /// Whether a recovery, a restore or a merge has changed the rows without a call of a client.
    var hasChangedRows: Bool { start != nil || services.first?.end != nil }

    /// Whether a restore has yet to come, or may still be abandoned.
    var mayLoseItsRows: Bool { !wraps.isFollowed || wraps.view.placement?.restoration != nil }

    /// Abandons all that follows `shared`, which the founder has applied. `others` keep the history that they have.
    func begin(_ start: Start, sharing shared: LogPosition, without others: [ReplicaID]) {
        leaveCopy(to: others)
        number += 1
        self.start = start
        isLost = false
        let last = shared.index
        applied = applied.filter { $0.key <= last }
        outcomes = outcomes.filter { $0.key <= last }
        digests = digests.filter { $0.key <= last }
        memberships = memberships.filter { $0.key <= last }
        steps = last == .zero ? [(.zero, Membership())] : steps.filter { $0.index <= last }
        acknowledged = acknowledged.filter { $0.index <= last }
        lastApplied = shared
        let kept = firstIndexes
        for payload in requests.keys where kept[payload] == nil { requests[payload] = .some(nil) }
        // A write that only the abandoned history has accepted may still wait at the founder, and takes effect again.
        for payload in wraps.resources.wasAccepted.keys where kept[payload] == nil {
            wraps.resources.wasAccepted[payload] = false
        }
        keys = [:]
        services = []
        loads = last == .zero ? [(.zero, false)] : loads.filter { $0.index <= last }
        discardedThrough = min(discardedThrough, last)
        wraps.isFollowed = false
        wraps.view = KeyView()
        wraps.approvals.protection = nil
        wraps.checked.index = last
    }

    /// Abandons this history for the earlier one that the replica has. `others` keep the history that they have.
    func goBack(toThatOf replica: ReplicaID, without others: [ReplicaID]) {
        guard let earlier = strays.removeValue(forKey: replica) else { return }
        leaveCopy(to: others)
        take(earlier)
        number = abandoned.count
    }

    private func leaveCopy(to replicas: [ReplicaID]) {
        let copy = GroupHistory(membership: membership.value)
        copy.take(self)
        abandoned.append(copy)
        for replica in replicas where strays[replica] == nil { strays[replica] = copy }
    }

    private func take(_ other: GroupHistory) {
        number = other.number
        start = other.start
        services = other.services
        loads = other.loads
        applied = other.applied
        outcomes = other.outcomes
        digests = other.digests
        memberships = other.memberships
        steps = other.steps
        lastApplied = other.lastApplied
        acknowledged = other.acknowledged
        requests = other.requests
        keys = other.keys
    }

    /// Whether an entry's outcome tells of rows that were given up. A repeated request gets its first answer even then.
    func isOfDiscardedRows(_ payload: [UInt8], at index: LogIndex) -> Bool {
        guard discardedThrough > .zero else { return false }
        return min(index, firstIndexes[payload] ?? index) <= discardedThrough
    }

    /// By payload: the entry that carried a command out.
    var firstIndexes: [[UInt8]: LogIndex] {
        var found: [[UInt8]: LogIndex] = [:]
        for (index, entry) in applied {
            guard case .key(let outcome) = outcomes[index], !outcome.leavesNoRecord else { continue }
            found[entry.payload] = min(index, found[entry.payload] ?? index)
        }
        return found
    }

    /// A change of members was applied, later than all before it.
    func change(to membership: Membership, at index: LogIndex) { steps.append((index, membership)) }

    /// Memberships in force from one applied index to another, each with the index at which it began.
    func memberships(from first: LogIndex, to last: LogIndex) -> ArraySlice<(index: LogIndex, value: Membership)> {
        let begin = steps.lastIndex { $0.index <= first } ?? 0
        let end = steps.lastIndex { $0.index <= last } ?? begin
        return steps[begin...max(begin, end)]
    }

    /// An append was acknowledged to a leader.
    func hear(_ message: Message) {
        let place = Candidacy(term: message.term, candidate: message.to)
        let known = heard[place]?[message.from] ?? .zero
        heard[place, default: [:]][message.from] = max(known, message.index)
    }

    /// The highest index acknowledged to anybody until then.
    func acknowledged(by time: UInt64) -> LogIndex {
        var low = 0
        var high = acknowledged.count
        while low < high {
            let middle = (low + high) / 2
            if acknowledged[middle].at <= time { low = middle + 1 } else { high = middle }
        }
        return low == 0 ? .zero : acknowledged[low - 1].index
    }

    func acknowledge(_ index: LogIndex, at time: UInt64) {
        acknowledged.append(Acknowledged(at: time, index: max(index, acknowledged.last?.index ?? .zero)))
    }
}

/// What is known of each group. Groups have small numbers here, and one is looked up at every message.
struct GroupHistories {
    private var places: [GroupHistory?] = []

    var all: [GroupHistory] { places.compactMap { $0 } }

    subscript(group: GroupID) -> GroupHistory? {
        let place = Int(group.rawValue)
        return place < places.count ? places[place] : nil
    }

    /// The history that a replica's log is of.
    subscript(group: GroupID, on replica: ReplicaID) -> GroupHistory? {
        guard let kept = self[group] else { return nil }
        return kept.strays.isEmpty ? kept : kept.strays[replica] ?? kept
    }

    func isAbandoned(_ group: GroupID, on replica: ReplicaID) -> Bool { self[group] !== self[group, on: replica] }

    mutating func add(_ group: GroupID, _ knowledge: GroupHistory) {
        let place = Int(group.rawValue)
        while places.count <= place { places.append(nil) }
        places[place] = knowledge
    }
}
