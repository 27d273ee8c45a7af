import FoundationEssentials
package import Raft
import SwiftProtobuf

extension MessageKind {
    /// Whether a message of this kind may come from another node. Local and storage kinds never do: accepting one would
    /// let a peer speak for this node's own timers and disk.
    package var crossesNetwork: Bool {
        switch self {
        case .propose, .append, .appendResponse, .vote, .voteResponse, .snapshot, .heartbeat, .heartbeatResponse,
            .transferLeader, .timeoutNow, .readIndex, .readIndexResponse, .preVote, .preVoteResponse:
            true
        case .hup, .beat, .unreachable, .snapshotStatus, .checkQuorum, .storageAppend, .storageAppendResponse,
            .storageApply, .storageApplyResponse, .forgetLeader:
            false
        }
    }
}

extension Raft.Message {
    /// The message as protobuf. Throws for kinds that must not cross the network and for what a receiver would refuse.
    package func wireBytes() throws(WireError) -> [UInt8] { try Coding.bytes(proto()) }

    /// Decodes a message from another node: network kinds only, sender and receiver named, entries contiguous and in
    /// limits.
    package init(wireBytes bytes: [UInt8]) throws(WireError) {
        guard let entries = FieldCounter.count([7], in: bytes) else { throw .malformed }
        try Check.size(entries, atMost: WireLimits.entries, "entries")
        try self.init(Coding.message(ProtoMessage.self, from: bytes))
    }

    func proto() throws(WireError) -> ProtoMessage {
        try checkForSending()
        var proto = ProtoMessage()
        proto.kind = UInt32(kind.rawValue)
        proto.to = to.rawValue
        proto.from = from.rawValue
        proto.term = term.rawValue
        proto.logTerm = logTerm.rawValue
        proto.index = index.rawValue
        proto.entries = try entries.map { entry throws(WireError) in try entry.proto() }
        proto.commit = commit.rawValue
        proto.vote = vote.rawValue
        if let snapshot { proto.snapshot = try snapshot.proto() }
        proto.reject = reject
        proto.rejectHint = rejectHint.rawValue
        proto.context = Data(context)
        return proto
    }

    init(_ proto: ProtoMessage) throws(WireError) {
        guard let raw = UInt8(exactly: proto.kind), let kind = MessageKind(rawValue: raw) else {
            throw .unknownKind(proto.kind)
        }
        try Check.size(proto.entries.count, atMost: WireLimits.entries, "entries")
        let entries = try proto.entries.map(LogEntry.init(_:))
        self.init(
            kind: kind, to: ReplicaID(proto.to), from: ReplicaID(proto.from),
            term: Term(try Check.counter(proto.term, "term")),
            logTerm: Term(try Check.counter(proto.logTerm, "log term")),
            index: LogIndex(try Check.counter(proto.index, "index")), entries: entries,
            commit: LogIndex(try Check.counter(proto.commit, "commit")),
            vote: ReplicaID(try Check.counter(proto.vote, "vote")),
            snapshot: proto.hasSnapshot ? try Snapshot(proto.snapshot) : nil, reject: proto.reject,
            rejectHint: LogIndex(try Check.counter(proto.rejectHint, "reject hint")), context: [UInt8](proto.context))
        try checkShape()
    }

    /// Throws for what must not leave this node.
    func checkForSending() throws(WireError) {
        guard responses.isEmpty else { throw .inconsistent("responses are for storage, not for the network") }
        try checkShape()
        for entry in entries {
            try Check.size(entry.payload.count, atMost: WireLimits.entryPayloadBytes, "entry payload")
        }
    }

    /// What holds for every message between nodes, whoever made it.
    func checkShape() throws(WireError) {
        guard kind.crossesNetwork else { throw .unknownKind(UInt32(kind.rawValue)) }
        _ = try Check.nonzero(to.rawValue, "to")
        _ = try Check.nonzero(from.rawValue, "from")
        try Check.size(context.count, atMost: WireLimits.contextBytes, "context")
        try Check.size(entries.count, atMost: WireLimits.entries, "entries")
        try Check.size(
            entries.reduce(0) { $0 + $1.payload.count }, atMost: WireLimits.appendPayloadBytes, "payloads of a message")
        switch kind {
        case .append:
            var last = LogPosition(term: logTerm, index: index)
            for entry in entries {
                guard entry.index.rawValue == last.index.rawValue &+ 1, entry.term >= last.term, entry.term <= term,
                    entry.term != .zero
                else { throw .inconsistent("the entries of an append do not follow each other") }
                last = entry.position
            }
        case .propose, .readIndex, .readIndexResponse:
            break
        default:
            guard entries.isEmpty else { throw .inconsistent("entries in a message that carries none") }
        }
        if kind == .snapshot {
            guard let snapshot, !snapshot.isEmpty else { throw .missingField("snapshot") }
        } else {
            guard snapshot == nil else { throw .inconsistent("a snapshot in a message that carries none") }
        }
    }
}
