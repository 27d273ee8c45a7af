import KeyModel
import KeyReplication
import Raft
import Testing

/// Nodes 1 to 3 hold the placement. Epoch 3 has been replaced by epoch 4, and is about to be retired.
@Suite("Epoch keys that outlast a kept replica")
struct StrayEpochKeyTests {
    private static let outgoing = EpochNumber(3)
    private static let current = EpochNumber(4)
    private static let holders = [1, 2, 3].map { ReplicaID(node: $0).rawValue }
    private static let returning = ReplicaID(node: 5)

    private let group = ReplicaFixture()

    init() throws {
        try group.applyAll()
        try accept(.raiseFeatureLevel(FeatureLevel.keyLifecycle))
        for epoch in [Self.outgoing, Self.current] {
            try accept(.beginEpoch(epoch, keyCheckValue: [UInt8(epoch.rawValue)]))
            for replica in Self.holders { try accept(.recordReceipt(epoch, replica: replica, digest: [1])) }
            try accept(.activateEpoch(epoch))
        }
        let tenantKey = KeyCommand.PutTenantKey(
            tenant: ReplicaFixture.name.tenant, number: .first, wrapped: ReplicaFixture.wrap(.epoch(Self.current)),
            checkValue: [5], replacing: .first)
        try accept(.maintenance(.rewrap([.tenantKey(tenantKey)])))
    }

    private func accept(_ body: KeyCommand.Body) throws {
        let refusal = try group.apply(body).refusal
        try #require(refusal == nil, "\(body)")
    }

    private func retire() throws {
        for epoch in [EpochNumber.first, Self.outgoing] {
            for holder in group.replica.view.holders {
                try accept(.maintenance(.confirmRewrap(epoch, replica: holder.replica)))
            }
            try accept(.retireEpoch(epoch))
        }
    }

    private var stray: [EpochNumber] {
        StrayEpochKeys.among([Self.outgoing, Self.current], at: Self.returning, by: group.replica.view)
    }

    @Test func `are all stray until the node is a holder`() {
        #expect(stray == [Self.outgoing, Self.current])
        #expect(StrayEpochKeys.among([Self.current], at: Self.returning, by: nil) == [Self.current])
    }

    @Test func `stay stray if their epoch was retired before the node was admitted`() throws {
        try retire()
        try accept(.admitHolder(ReplicaFixture.holder(Self.returning.node)))
        #expect(stray == [Self.outgoing])
    }

    @Test func `are awaited by receipts if their epoch is retired after that`() throws {
        try accept(.admitHolder(ReplicaFixture.holder(Self.returning.node)))
        #expect(stray.isEmpty)
        try retire()
        #expect(stray.isEmpty)
    }
}
