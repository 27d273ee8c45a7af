// swift-format-ignore-file: NeverUseForceTry

// Fixed names and numbers: a test that cannot make them should stop at once.
import InMemoryTables
import KeyModel
import Raft

/// A placement group to play commands on: three holders in three regions of the EU.
struct KeyFixture {
    static let regions = [
        Region(name: "eu-west", cloud: "aws", jurisdictions: ["EU"]),
        Region(name: "eu-central", cloud: "gcp", jurisdictions: ["EU"]),
        Region(name: "eu-north", cloud: "azure", jurisdictions: ["EU"]),
        Region(name: "us-east", cloud: "aws", jurisdictions: ["US"]),
    ]
    var table = InMemoryKeyTable()
    var term: UInt64 = 1
    var index: UInt64 = 0
    var now: Int64 = 1_000

    static let eu = try! PlacementName("eu")

    static func placement(
        _ name: PlacementName = eu, version: UInt64 = 1, jurisdictions: [String] = ["EU"], replicas: Int = 3
    ) -> Placement {
        Placement(name: name, version: version, allowedJurisdictions: jurisdictions, replicas: replicas)
    }

    /// The ids of the nodes' first replicas.
    static func replicas(_ nodes: UInt16...) -> [UInt64] { nodes.map { replica($0) } }

    /// The id of a node's replica.
    static func replica(_ node: UInt16, incarnation: UInt16 = 1) -> UInt64 {
        ReplicaID(node: node, incarnation: incarnation).rawValue
    }

    static func holder(
        _ node: UInt16, incarnation: UInt16 = 1, region: String? = nil, jurisdictions: [String] = ["EU"],
        sealingKey: [UInt8] = [1, 2, 3]
    ) -> Holder {
        Holder(
            replica: replica(node, incarnation: incarnation), node: "n\(node)",
            region: region ?? regions[Int(node - 1) % 3].name, jurisdictions: jurisdictions, sealingKey: sealingKey)
    }

    static let initialize = KeyCommand.Body.initialize(
        placement: placement(), regions: regions, holders: [holder(1), holder(2), holder(3)])

    mutating func apply(
        _ body: KeyCommand.Body, principal: String = "spiffe://d/operator/ann", idempotency: Idempotency? = nil
    ) -> CommandOutcome {
        index += 1
        let header = CommandHeader(proposedAt: now, principal: principal, idempotency: idempotency)
        return KeyStateMachine.apply(KeyCommand(body, header: header), at: (term, index), to: &table)
    }

    /// Initialized only.
    init(initialized: Bool = true) {
        if initialized { _ = apply(Self.initialize) }
    }

    /// With an active epoch 1, tenant `acme` with key 1, and the key `eu/acme/orders`.
    static func withKey() -> KeyFixture {
        var fixture = KeyFixture()
        fixture.activateEpoch(1)
        _ = fixture.apply(.putTenantKey(tenantKey(1, epoch: 1)))
        _ = fixture.apply(createKey())
        return fixture
    }

    mutating func activateEpoch(_ number: UInt32) {
        let epoch = EpochNumber(number)
        _ = apply(.beginEpoch(epoch, keyCheckValue: [9]))
        for node in 1...2 as ClosedRange<UInt16> {
            _ = apply(.recordReceipt(epoch, replica: Self.replica(node), digest: [7]))
        }
        _ = apply(.activateEpoch(epoch))
    }

    static let orders = try! KeyName(parsing: "eu/acme/orders")

    static func wrap(_ tenantKey: UInt32 = 1, bytes: [UInt8] = [1, 2, 3, 4]) -> WrappedKeyMaterial {
        WrappedKeyMaterial(bytes: bytes, wrapping: .tenantKey(TenantKeyNumber(tenantKey)))
    }

    static func tenantKey(_ number: UInt32, epoch: UInt32, replacing: UInt32? = nil, check: [UInt8] = [5])
        -> KeyCommand.PutTenantKey
    {
        KeyCommand.PutTenantKey(
            tenant: try! TenantName("acme"), number: TenantKeyNumber(number),
            wrapped: WrappedKeyMaterial(bytes: [UInt8(epoch)], wrapping: .epoch(EpochNumber(epoch))), checkValue: check,
            replacing: replacing.map { EpochNumber($0) })
    }

    static func rotation(expected: UInt64) -> KeyCommand.Body {
        .rotateKey(orders, expected: expected, wrapped: wrap())
    }

    static func createKey(
        _ name: String = "eu/acme/orders", id: UInt64 = 1, wrapped: WrappedKeyMaterial = wrap(), tags: [KeyTag] = []
    ) -> KeyCommand.Body {
        .createKey(
            KeyCommand.CreateKey(
                id: KeyID(high: 0, low: id), name: try! KeyName(parsing: name), algorithm: .aes256, wrapped: wrapped,
                tags: tags))
    }
}

extension CommandOutcome {
    var code: KMSError.Code? { refusal?.code }
    var epoch: Epoch? { if case .epoch(let epoch) = self { epoch } else { nil } }
}
