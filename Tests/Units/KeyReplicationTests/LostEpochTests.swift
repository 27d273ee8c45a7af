import KeyModel
import KeyReplication
import Raft
import Testing

/// Epoch 3 is active and wraps nothing yet. Only nodes 2 and 3 have its key, and node 1 leads.
@Suite("A leader without the key of the current epoch")
struct LostEpochTests {
    private static let current = EpochNumber(3)

    private let group = ReplicaFixture()

    init() throws {
        try group.applyAll()
        try accept(.raiseFeatureLevel(FeatureLevel.nonVoters))
        try accept(.beginEpoch(Self.current, keyCheckValue: [3]))
        for replica in Self.replicas(2, 3) { try accept(.recordReceipt(Self.current, replica: replica, digest: [1])) }
        try accept(.activateEpoch(Self.current))
    }

    private static func replicas(_ nodes: UInt16...) -> [UInt64] { nodes.map { ReplicaID(node: $0).rawValue } }

    private func accept(_ body: KeyCommand.Body) throws {
        let refusal = try group.apply(body).refusal
        try #require(refusal == nil, "\(body)")
    }

    private func assign(_ replicas: [UInt64]) throws {
        try accept(.assignReplicas(ReplicaAssignment(version: 2, replicas: replicas), regions: []))
    }

    private var beginsEpoch: Bool {
        let view = group.replica.view
        let stored = view.openEpochs.filter { $0.number != Self.current }.map { ($0.number, $0.keyCheckValue) }
        let steps = EpochStep.due(in: view, replica: Self.replicas(1)[0], isLeader: true, stored: stored, now: 1_000)
        return steps.contains(.begin(EpochNumber(view.epochStatus.last.rawValue + 1)))
    }

    @Test func `begins one further epoch once no assigned holder has that key`() throws {
        try assign(Self.replicas(1, 4, 5))
        #expect(beginsEpoch)
        try accept(.beginEpoch(EpochNumber(4), keyCheckValue: [4]))
        #expect(!beginsEpoch)
    }

    @Test func `waits while an assigned holder has that key`() throws {
        try assign(Self.replicas(1, 2, 4))
        #expect(!beginsEpoch)
    }

    @Test func `waits if that key wraps a tenant key`() throws {
        let rewrap = KeyCommand.PutTenantKey(
            tenant: ReplicaFixture.name.tenant, number: .first, wrapped: ReplicaFixture.wrap(.epoch(Self.current)),
            checkValue: [5], replacing: .first)
        try accept(.putTenantKey(rewrap))
        try assign(Self.replicas(1, 4, 5))
        #expect(!beginsEpoch)
    }
}
