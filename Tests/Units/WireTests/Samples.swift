import Raft
import Wire

/// Values of every form, used by several suites.
enum Samples {
    static let membership = Membership(
        voters: [ReplicaID(node: 1), ReplicaID(node: 2), ReplicaID(node: 3)],
        learners: [ReplicaID(node: 4, incarnation: 2)],
        votersOutgoing: [ReplicaID(node: 1)], learnersNext: [ReplicaID(node: 5)], autoLeave: true)

    static let snapshot = Snapshot(
        metadata: SnapshotMetadata(position: LogPosition(term: Term(4), index: LogIndex(90)), membership: membership),
        data: [1, 2, 3])

    static let append = Message(
        kind: .append, to: ReplicaID(node: 2), from: ReplicaID(node: 1), term: Term(7), logTerm: Term(6),
        index: LogIndex(41),
        entries: [
            LogEntry(term: Term(6), index: LogIndex(42), payload: [0xAA, 0xBB]),
            LogEntry(term: Term(7), index: LogIndex(43), kind: .configurationChangeV2, payload: []),
        ], commit: LogIndex(40))

    static let hello = PeerHello(
        cluster: [9, 8, 7], replica: ReplicaID(node: 1), store: Array(repeating: 5, count: 16), node: "eu-west",
        region: "eu-west-1", protocolRange: 1...2, sealingKey: [1, 2])

    static let beats = PeerFrame.beats(
        [
            Heartbeat(group: GroupID(1), term: Term(3), commit: LogIndex(9), isResponse: false),
            Heartbeat(group: GroupID(2), term: Term(4), commit: LogIndex(8), isResponse: true, context: [1]),
        ], from: ReplicaID(node: 1), to: ReplicaID(node: 2))

    static let nodeHeartbeat = NodeHeartbeat(
        from: ReplicaID(node: 1), to: ReplicaID(node: 2), stamp: .init(session: .max, time: 5),
        echo: .init(session: 0, time: 0),
        groups: [.init(group: GroupID(3), term: Term(4), leader: ReplicaID(node: 1), index: LogIndex(300))])

    static let envelopes: [PeerEnvelope] = [
        .opening(hello, purpose: .consensus, process: 0xFFFF_FFFF_FFFF_FFFF), .welcome, .refusal("no"), .goodbye,
        .probe(isAnswer: false), .probe(isAnswer: true), .frame(.message(group: GroupID(3), append)), .frame(beats),
        .frame(.nodeHeartbeat(nodeHeartbeat)),
        .frame(
            .message(
                group: GroupID(3),
                Message(
                    kind: .snapshot, to: ReplicaID(node: 2), from: ReplicaID(node: 1), term: Term(7),
                    snapshot: snapshot))),
        .call(id: 5, service: 7, body: [1, 2, 3]), .answer(id: 5, body: []), .failure(id: 6, reason: "busy"),
    ]

    static func message(_ kind: MessageKind) -> Message {
        Message(
            kind: kind, to: ReplicaID(node: 2), from: ReplicaID(node: 1), term: Term(7), index: LogIndex(3),
            snapshot: kind == .snapshot ? snapshot : nil, reject: true, rejectHint: LogIndex(2), context: [4])
    }
}
