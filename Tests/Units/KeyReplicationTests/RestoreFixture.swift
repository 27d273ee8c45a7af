import Cluster
import InMemoryTables
import KeyModel
import KeyReplication
import Raft
import Storage
import Testing

/// A replica at the feature level of safe restores, on a table that is quick with thousands of rows.
final class RestoreFixture {
    final class Rows: TableReader {
        var values: [[UInt8]: [UInt8]] = [:]

        func value(for key: [UInt8]) -> [UInt8]? { values[key] }

        func rows(withPrefix prefix: [UInt8], after: [UInt8]?, limit: Int) -> [TableRow] {
            let found = values.filter { row in
                row.key.first == prefix.first ?? row.key.first && row.key.starts(with: prefix)
                    && after?.lexicographicallyPrecedes(row.key) != false
            }
            let sorted = found.sorted { $0.key.lexicographicallyPrecedes($1.key) }
            return sorted.prefix(limit).map { TableRow(key: $0.key, value: $0.value) }
        }
    }

    static let name = ReplicaFixture.name
    static let tenant = BackupItem.tenant(
        Tenant(
            name: name.tenant,
            keys: [
                TenantKey(number: .first, wrapped: ReplicaFixture.wrap(.epoch(.first)), checkValue: [], createdAt: 1)
            ]))

    let rows = Rows()
    private(set) var replica: KeyReplica
    private var index: UInt64 = 0
    /// Milliseconds since 1970.
    var time: Int64 = 1000
    var principal = "spiffe://d/operator/ann"
    var idempotency: Idempotency?
    var expectedKey: KeyID?
    var overriddenClusters: [String] = []
    var evenIfCached = false

    init(level: UInt32 = FeatureLevel.safeRestores, catalog: ResourceCatalog = .withSamples) throws {
        replica = KeyReplica(view: KeyView(resourceCatalog: catalog))
        try accept(Array(ReplicaFixture.bodies.prefix(7)) + [.raiseFeatureLevel(level)])
    }

    var view: KeyView { replica.view }
    var stage: Restoration.Stage? { view.rules.stage }
    var attempt: UInt64 { view.placement?.restoration?.attempt ?? 0 }
    /// The log index of the next command.
    var nextIndex: UInt64 { index + 1 }
    var key: Key? { view.key(named: Self.name)?.key }
    var states: [KeyState]? { key?.versions.map(\.state) }

    static func origin(_ backup: String, index: UInt64 = 100) -> Restoration.Origin {
        let position = HistoryPosition(generation: 0, term: 3, index: index)
        return Restoration.Origin(backup: backup, group: 2, position: position, time: 500)
    }

    /// A key whose last version is the primary one.
    static func key(_ id: UInt64 = 1, named text: String = "orders", versions: UInt32 = 1, createdAt: Int64 = 1) throws
        -> Key
    {
        let all = (1...versions).map { number in
            KeyVersion(
                number: KeyVersionNumber(number), state: number == versions ? .active : .deactivated,
                wrapped: ReplicaFixture.wrap(.tenantKey(.first)), createdAt: createdAt, activatedAt: createdAt)
        }
        return Key(
            id: KeyID(high: 0, low: id), name: try KeyName(parsing: "eu/acme/\(text)"), algorithm: .aes256,
            createdAt: 1,
            primary: KeyVersionNumber(versions), versions: all)
    }

    /// Applies the commands in one commit, and returns the reason of each refusal.
    func apply(_ bodies: [KeyCommand.Body], expected: UInt64 = 0) throws -> [Refusal.Reason?] {
        var transaction = TableTransaction(rows)
        var header = CommandHeader(
            proposedAt: time, principal: principal, idempotency: idempotency, expectedGeneration: expected)
        header.expectedKey = expectedKey
        header.overriddenClusters = overriddenClusters
        header.evenIfCached = evenIfCached
        let reasons: [Refusal.Reason?] = try bodies.map { body in
            index += 1
            let result = replica.apply(
                KeyCommandCodec.encode(KeyCommand(body, header: header)), at: position, to: &transaction)
            let outcome = try #require(result.outcome as? CommandOutcome, "\(result)")
            guard case .rejected(.coded(let refusal)) = outcome else { return nil }
            return refusal.reason
        }
        for write in transaction.changes.writes {
            switch write.before {
            case .unread: break
            case .absent: #expect(rows.values[write.key] == nil)
            case .value(let value): #expect(rows.values[write.key] == value)
            }
            rows.values[write.key] = write.value
        }
        replica.didCommit(transaction.changes, at: position)
        return reasons
    }

    func refusal(of body: KeyCommand.Body) throws -> Refusal.Reason? { try apply([body])[0] }
    func refusal(ofStep step: RestoreStep) throws -> Refusal.Reason? { try refusal(of: .backup(.restoration(step))) }

    func accept(_ bodies: [KeyCommand.Body], sourceLocation: SourceLocation = #_sourceLocation) throws {
        let reasons = try apply(bodies).compactMap(\.self)
        try #require(reasons == [], sourceLocation: sourceLocation)
    }

    func take(_ steps: RestoreStep..., sourceLocation: SourceLocation = #_sourceLocation) throws {
        try accept(steps.map { .backup(.restoration($0)) }, sourceLocation: sourceLocation)
    }

    /// Restores the items under the tenant's first key.
    func restore(_ items: [BackupItem], then opening: Restoration.Opening = .init()) throws {
        try take(.begin(Self.origin("x"), generation: 0, after: attempt))
        try take(.load([Self.tenant] + items, attempt: attempt), .finish(opening, attempt: attempt))
    }

    /// Goes on with a replica that knows only the rows.
    func restart() {
        replica = KeyReplica(view: KeyView(resourceCatalog: view.resourceCatalog))
        replica.didLoad(rows, at: position)
    }

    /// Checks that the view which has followed the commits is the one that the rows give.
    func expectViewOfRows(sourceLocation: SourceLocation = #_sourceLocation) {
        let loaded = KeyView(resourceCatalog: view.resourceCatalog)
        loaded.load(rows, at: position)
        let followed = view.image()
        let fresh = loaded.image()
        let areEqual = [
            followed.keys == fresh.keys, followed.tenants == fresh.tenants, followed.usage == fresh.usage,
            followed.grants == fresh.grants, followed.limits.all == fresh.limits.all,
            followed.policies.policies == fresh.policies.policies, followed.placement == fresh.placement,
            followed.epochs == fresh.epochs, followed.resources == fresh.resources, view.uploads == loaded.uploads,
            view.damage == nil,
        ]
        #expect(!areEqual.contains(false), "\(areEqual)", sourceLocation: sourceLocation)
    }

    private var position: LogPosition { LogPosition(term: Term(1), index: LogIndex(index)) }
}
