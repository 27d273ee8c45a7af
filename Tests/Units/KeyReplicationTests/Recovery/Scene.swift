import Cluster
import KeyModel
import KeyReplication
import Raft
import Testing

/// Node 1 of five, and what it would find out if it asked. Nodes 1 to 3 hold the placement, and the other two of them
/// have been silent for a minute. Epoch 1 wraps one tenant key, and every holder has its key.
final class Scene {
    /// A change to a scene, and what the decision must come to after it.
    struct Row: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let expected: String
        let arrange: @Sendable (Scene) throws -> Void

        init(_ name: String, _ expected: String, _ arrange: @escaping @Sendable (Scene) throws -> Void) {
            testDescription = name
            self.expected = expected
            self.arrange = arrange
        }
    }

    static let group = GroupID(2)
    static let directory = GroupID(1)
    static let name = ReplicaFixture.name.placement
    static let operatorName = "spiffe://d/operator/ann"
    /// The epoch that `beginEpoch` announces.
    static let newEpoch = EpochNumber(3)
    static let rewrap = KeyCommand.Body.putTenantKey(
        KeyCommand.PutTenantKey(
            tenant: ReplicaFixture.name.tenant, number: .first, wrapped: ReplicaFixture.wrap(.epoch(newEpoch)),
            checkValue: [5], replacing: .first))

    let fixture = ReplicaFixture()
    var evidence: NodeEvidence
    var request = RecoveryRequest(placement: Scene.name.rawValue)
    /// Whoever is not listed is silent.
    var answers: [ReplicaID: InquiryResults.Answer] = [:]
    var groupsWithQuorum = [Scene.directory]
    /// The entries of node 1 that it has not applied.
    var tail: [[UInt8]] = []
    private(set) var inquiries: [Inquiry] = []

    init(level: UInt32 = FeatureLevel.safeRestores) throws {
        try fixture.applyAll()
        try fixture.apply(.raiseFeatureLevel(level))
        let state = DirectoryState(
            cluster: ClusterRecord(cluster: [7], operators: [], nextGroup: 3, clock: 1, featureLevel: level),
            nodes: (1...5).map { Self.node($0) },
            groups: [DirectoryGroup(id: Self.group.rawValue, placement: Self.name, replicas: Self.replicas(1, 2, 3))])
        evidence = NodeEvidence(node: "n1", replica: ReplicaID(node: 1), directory: state)
        evidence.date = 100_000
        evidence.uptime = .seconds(600)
        evidence.placement = .init(name: Self.name, group: Self.group, view: fixture.replica.view, storedKeys: [[9]])
        evidence.own = .init(members: Self.members(1, 2, 3), log: Self.log(50))
        evidence.own?.sinceQuorum = .seconds(60)
    }

    static func replicas(_ nodes: Int...) -> [UInt64] { nodes.map { ReplicaID(node: $0).rawValue } }
    static func members(_ nodes: Int...) -> Membership { Membership(voters: nodes.map { ReplicaID(node: $0) }) }

    static func node(_ number: UInt16, incarnation: UInt16 = 1, hasJoined: Bool = true) -> DirectoryNode {
        DirectoryNode(
            name: "n\(number)", number: number, incarnation: incarnation, region: "eu-west",
            storeID: [UInt8(number), UInt8(truncatingIfNeeded: incarnation)], sealingKey: hasJoined ? [1] : [],
            peerEndpoint: "n\(number):1", apiEndpoint: "n\(number):2")
    }

    /// A log that ends at this index of term 3, or an empty one for zero. Its replica is in term 4.
    static func log(_ index: UInt64, isLeader: Bool = false, isFenced: Bool = false) -> LogReport {
        let last = index == 0 ? LogPosition.zero : LogPosition(term: Term(3), index: LogIndex(index))
        var report = LogReport(last: last, commit: .zero, term: Term(4), isLeader: isLeader)
        report.isFenced = isFenced
        return report
    }

    // MARK: Arranging

    func answer(_ node: Int, incarnation: Int = 1, with log: LogReport) {
        answers[ReplicaID(node: node, incarnation: incarnation)] = .log(log)
    }

    func accept(_ bodies: KeyCommand.Body...) throws {
        for body in bodies {
            let refusal = try fixture.apply(body).refusal
            try #require(refusal == nil, "\(body)")
        }
    }

    func append(_ bodies: KeyCommand.Body...) {
        tail += bodies.map { KeyCommandCodec.encode(ReplicaFixture.command($0)) }
    }

    /// Announces an epoch, whose key only nodes 2 and 3 store.
    func beginEpoch() throws {
        try accept(.beginEpoch(Self.newEpoch, keyCheckValue: [3]))
        for replica in Self.replicas(2, 3) { try accept(.recordReceipt(Self.newEpoch, replica: replica, digest: [1])) }
    }

    /// Makes the decision one about the directory, in which nodes 4 and 5 have no vote.
    func turnToDirectory() {
        request.placement = ""
        evidence.placement = nil
        groupsWithQuorum = []
        let voters = [1, 2, 3].map { ReplicaID(node: $0) }
        evidence.own?.members = Membership(voters: voters, learners: [4, 5].map { ReplicaID(node: $0) })
    }

    /// Node 1 is fenced, and the caller recovers the directory from it.
    func recoverFromFenced() {
        turnToDirectory()
        request.fencedNode = "n1"
        evidence.fence = "incarnation 1 is fenced"
        keepReplica()
    }

    func keepReplica() {
        evidence.own?.isStopped = true
        evidence.own?.isKept = true
        evidence.own?.log?.isFenced = true
    }

    // MARK: Deciding

    func decide<Step>(_ decision: (NodeEvidence) throws(KMSError) -> NextStep<Step>) throws(KMSError) -> Step {
        var evidence = evidence
        inquiries = []
        while true {
            switch try decision(evidence) {
            case .take(let step): return step
            case .inquire(let inquiry):
                guard !inquiries.contains(inquiry) else { throw KMSError(.internalError, "\(inquiry) is repeated") }
                inquiries.append(inquiry)
                make(inquiry, into: &evidence.results)
            }
        }
    }

    private func make(_ inquiry: Inquiry, into results: inout InquiryResults) {
        switch inquiry {
        case .confirm(let group): results.confirmations[group] = groupsWithQuorum.contains(group)
        case .askForLogs(let replicas, _): for asked in replicas { results.answers[asked] = answers[asked] ?? .silent }
        case .readWholeLog:
            let view = fixture.replica.view
            results.wholeLog = WholeLog(
                UnappliedLog(tail, after: view.position.index), after: fixture.table, view: view)
        }
    }
}

extension KMSError {
    /// The name of the reason, or of the code where there is none.
    var label: String { String((reason.map { "\($0)" } ?? code.rawValue).prefix { $0 != "(" }) }
}

/// The entries after the applied ones. It gives one at a time, as a store does with large entries.
private final class UnappliedLog: LogReader {
    private let tail: [LogEntry]
    let firstIndex: LogIndex
    let lastIndex: LogIndex

    init(_ commands: [[UInt8]], after applied: LogIndex) {
        let envelope = ProposalEnvelope(kind: .command, replica: ReplicaID(node: 1), session: 1, sequence: 1)
        tail = commands.enumerated().map { offset, command in
            LogEntry(
                term: Term(1), index: LogIndex(applied.rawValue + 1 + UInt64(offset)),
                payload: envelope.encoded(body: command))
        }
        firstIndex = LogIndex(applied.rawValue + 1)
        lastIndex = LogIndex(applied.rawValue + UInt64(commands.count))
    }

    func initialState() -> (hardState: HardState, membership: Membership) { (HardState(), Membership()) }
    func term(at index: LogIndex) -> Term { Term(1) }
    func snapshot() throws(LogReadError) -> Snapshot { throw .snapshotTemporarilyUnavailable }

    func entries(from lower: LogIndex, to upper: LogIndex, maxBytes: UInt64) -> [LogEntry] {
        tail.filter { $0.index == lower && $0.index < upper }
    }
}
