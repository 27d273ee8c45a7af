/// The kinds of message. The numbers are on the wire; they follow etcd/raft so that traces can be compared.
package enum MessageKind: UInt8, Hashable, Sendable, CaseIterable {
    case hup = 0, beat, propose, append, appendResponse, vote, voteResponse, snapshot, heartbeat, heartbeatResponse
    case unreachable, snapshotStatus, checkQuorum, transferLeader, timeoutNow, readIndex, readIndexResponse
    case preVote, preVoteResponse, storageAppend, storageAppendResponse, storageApply, storageApplyResponse
    case forgetLeader
}

/// What replicas, and a replica and its storage threads, say to each other. Unused fields are zero.
package struct Message: Hashable, Sendable {
    package var kind: MessageKind
    package var to: ReplicaID
    package var from: ReplicaID
    package var term: Term
    /// Term of the entry at `index`; in vote requests the term of the last entry.
    package var logTerm: Term
    package var index: LogIndex
    package var entries: [LogEntry]
    package var commit: LogIndex
    package var vote: ReplicaID
    package var snapshot: Snapshot?
    package var reject: Bool
    /// On a rejected append: where the follower's log may agree.
    package var rejectHint: LogIndex
    /// Opaque request context: read requests and forced elections.
    package var context: [UInt8]
    /// For storage threads: what to deliver when the write is durable (append) or done (apply).
    package var responses: [Message]

    package init(
        kind: MessageKind, to: ReplicaID = .none, from: ReplicaID = .none, term: Term = .zero, logTerm: Term = .zero,
        index: LogIndex = .zero, entries: [LogEntry] = [], commit: LogIndex = .zero, vote: ReplicaID = .none,
        snapshot: Snapshot? = nil, reject: Bool = false, rejectHint: LogIndex = .zero, context: [UInt8] = [],
        responses: [Message] = []
    ) {
        self.kind = kind
        self.to = to
        self.from = from
        self.term = term
        self.logTerm = logTerm
        self.index = index
        self.entries = entries
        self.commit = commit
        self.vote = vote
        self.snapshot = snapshot
        self.reject = reject
        self.rejectHint = rejectHint
        self.context = context
        self.responses = responses
    }
}

extension MessageKind {
    /// Kinds that never cross the network.
    package var isLocal: Bool {
        switch self {
        case .hup, .beat, .unreachable, .snapshotStatus, .checkQuorum, .forgetLeader, .storageAppend,
            .storageAppendResponse, .storageApply, .storageApplyResponse:
            true
        default: false
        }
    }

    /// Answers, which only make sense from a replica in the configuration.
    package var isResponse: Bool {
        switch self {
        case .appendResponse, .voteResponse, .heartbeatResponse, .unreachable, .readIndexResponse, .preVoteResponse,
            .storageAppendResponse, .storageApplyResponse:
            true
        default: false
        }
    }

    /// Kinds that are forwarded to the leader without a term.
    var isTermless: Bool { self == .propose || self == .readIndex }

    /// Votes and append answers promise durable state, so they leave after the write they promise.
    var waitsForWrite: Bool { self == .appendResponse || self == .voteResponse || self == .preVoteResponse }
}

extension Message {
    /// What a candidate adds to its vote requests when its leader told it to take over: the lease is no reason to
    /// refuse.
    static let transferContext: [UInt8] = Array("transfer".utf8)
    /// What the leader of a region that is alone adds to its order to take over.
    static let aloneContext: [UInt8] = Array("alone".utf8)

    /// Terms and indices grow by counting, so none is ever near the end of its range. A message that claims so would
    /// make later arithmetic trap.
    private static let plausibleLimit: UInt64 = 1 << 62

    private var isInRange: Bool {
        let snapshotPosition = snapshot?.metadata.position ?? .zero
        let term = max(term, logTerm, snapshotPosition.term)
        let index = max(max(index, commit), rejectHint, snapshotPosition.index)
        return max(term.rawValue, index.rawValue) < Self.plausibleLimit
    }

    /// Whether the entries continue at `index` with terms that never fall and never exceed the sender's.
    private var hasOrderlyEntries: Bool {
        var previous = LogPosition(term: logTerm, index: index)
        for entry in entries {
            guard entry.index == previous.index.next, entry.term >= previous.term else { return false }
            previous = entry.position
        }
        return previous.term <= term
    }

    /// Whether a correct replica could have sent this.
    var isPlausible: Bool {
        guard isInRange else { return false }
        switch kind {
        case .propose: return !entries.isEmpty
        case .readIndex, .readIndexResponse: return entries.count == 1
        case .append: return term > .zero && hasOrderlyEntries
        case .snapshot:
            guard let snapshot else { return false }
            return term > .zero && snapshot.metadata.position.term <= term && snapshot.metadata.membership.isValid
        case .storageAppendResponse, .storageApplyResponse: return true
        default: return term > .zero
        }
    }
}
