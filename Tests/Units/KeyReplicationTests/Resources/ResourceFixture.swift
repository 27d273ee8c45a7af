import InMemoryTables
import KeyModel
import KeyReplication
import Raft
import Storage
import Testing

/// A wrap whose first byte stands for the key inside, and whose second is the number of the key that wraps it.
func dataKey(_ secret: UInt8, under number: UInt32 = 1) -> WrappedKeyMaterial {
    WrappedKeyMaterial(bytes: [secret, UInt8(number)], wrapping: .tenantKey(TenantKeyNumber(number)))
}

/// Makes the wraps of `dataKey(_:under:)`.
struct SampleWrapper: KeyWrapping {
    func makeTenantKey(_: TenantKeyNumber, of: TenantName, under epoch: EpochNumber) -> WrappedKeyMaterial {
        ReplicaFixture.wrap(.epoch(epoch))
    }
    func rewrap(_: TenantKey, of: TenantName, under epoch: EpochNumber) -> WrappedKeyMaterial {
        ReplicaFixture.wrap(.epoch(epoch))
    }
    func rewrap(_: KeyVersion, of: Key, under number: TenantKeyNumber) -> WrappedKeyMaterial {
        ReplicaFixture.wrap(.tenantKey(number))
    }
    func rewrapDataKey(of resource: Resource, under number: TenantKeyNumber) -> WrappedKeyMaterial {
        dataKey(resource.dataKey?.bytes[0] ?? 0, under: number.rawValue)
    }
}

extension ResourceKind: CustomTestStringConvertible {
    package var testDescription: String { name }

    /// A resource of the tenant `acme`.
    func id(_ name: String = "a") -> ResourceID {
        ResourceID(kind: number, tenant: RestoreFixture.name.tenant, name: name)
    }
}

/// Bytes that differ from part to part.
func sampleBytes(count: Int, seed: UInt8 = 0) -> [UInt8] { (0..<count).map { UInt8($0 % 251) &+ seed } }

extension RestoreFixture {
    /// A placement whose tenant `acme` has a tenant key and nothing under it.
    static func withTenant(level: UInt32 = FeatureLevel.resources, catalog: ResourceCatalog = .withSamples) throws
        -> RestoreFixture
    {
        let group = try RestoreFixture(level: level, catalog: catalog)
        try group.accept([ReplicaFixture.bodies[7]])
        return group
    }

    var tenantKeys: [TenantKey] { view.tenant(Self.name.tenant)?.keys ?? [] }
    /// The rows of parts, by the first byte of their keys in docs/reference/formats.md.
    var partCount: Int { rows.values.keys.count { $0.first == 0x33 } }

    func generation(of id: ResourceID) -> UInt64 { view.resource(id)?.generation ?? 0 }
    func refusal(of changes: ResourceChange...) throws -> Refusal.Reason? { try refusal(of: .resources(changes)) }

    /// Replaces whatever is there. Each part of `stored` gets an entry of its own.
    func put(_ resource: Resource, stored: [UInt8]? = nil) throws {
        var resource = resource
        if let stored {
            let body = StoredBody(describing: stored)
            resource.storedBody = body
            try accept(body.parts(of: stored, for: resource.id).map { .resources([.putPart($0)]) })
        }
        try accept([.resources([.put(resource, expectedGeneration: generation(of: resource.id))])])
    }

    func delete(_ id: ResourceID) throws {
        try accept([.resources([.delete(id, expectedGeneration: generation(of: id))])])
    }

    func storedBody(of id: ResourceID) throws -> [UInt8]? {
        try view.resource(id)?.storedBody?.read(for: id, from: TableBodySource(rows))
    }

    /// Activates the next epoch, and moves nothing under it.
    func beginEpoch() throws {
        let epoch = EpochNumber(view.epochStatus.last.rawValue + 1)
        let receipts = view.holders.map { KeyCommand.Body.recordReceipt(epoch, replica: $0.replica, digest: [1]) }
        try accept([.beginEpoch(epoch, keyCheckValue: [9])] + receipts + [.activateEpoch(epoch)])
    }

    /// Activates the next epoch, and proposes what the planner asks for until it asks for nothing.
    func turnOver() throws {
        try beginEpoch()
        var planner = RewrapPlanner(batchBytes: 2000)
        for _ in 0..<100 {
            let batch = planner.next(in: view, by: SampleWrapper())
            if batch.isEmpty { return }
            try accept([.maintenance(.rewrap(batch))])
        }
        Issue.record("the turnover does not end")
    }

    /// Lets this many milliseconds pass on the counted clock.
    func count(_ length: Int64) throws {
        let end = view.lifecycle.elapsed + length
        while view.lifecycle.elapsed < end {
            try accept([.maintenance(.tick(min(end, view.lifecycle.elapsed + Deadline.longestTick)))])
        }
    }

    /// Proposes the expiries that a leader would.
    func expire() throws {
        var timer = DeadlineTimer()
        try accept(timer.due(in: view, monotonic: 0, now: time).map { .maintenance($0) })
    }

    /// A snapshot of the rows, as a real store makes it.
    func snapshot() throws -> any SnapshotSource {
        var transaction = TableTransaction(NoRows())
        for (key, value) in rows.values { transaction.put(value, for: key) }
        let store = InMemoryStore()
        let position = LogPosition(term: Term(1), index: LogIndex(1))
        let group = GroupID(2)
        try store.createGroup(group, membership: Membership(voters: [ReplicaID(node: 1)]), at: position, label: [])
        try store.apply([GroupApply(group: group, changes: transaction.changes, applied: position)])
        return try store.snapshot(of: group)
    }

    /// Replaces the rows by those that a snapshot's stream brings, and goes on with a new replica.
    func installSnapshot() throws {
        let source = try snapshot()
        var parser = SnapshotRowParser()
        rows.values = [:]
        for sequence in 0...source.descriptor.lastChunk {
            for row in try parser.feed(source.chunk(sequence).bytes) { rows.values[row.key] = row.value }
        }
        restart()
    }

    /// The items of a backup after their way through chunks.
    func backup() throws -> [BackupItem] {
        let image = view.image()
        let runs = BackupRuns(of: image, issued: image, bodies: try SnapshotBodySource(snapshot()))
        return try (0..<runs.count).flatMap { try BackupChunks.encode(runs.items(ofRun: $0)) }
            .flatMap(BackupChunks.decode).map(\.item)
    }

    /// A new placement with the items of a backup.
    static func restored(
        from items: [BackupItem], level: UInt32 = FeatureLevel.resources, then opening: Restoration.Opening = .init()
    ) throws -> RestoreFixture {
        let group = try RestoreFixture(level: level)
        try group.take(.begin(origin("x"), generation: 0, after: 0))
        for item in items { try group.take(.load([item], attempt: group.attempt)) }
        try group.take(.finish(opening, attempt: group.attempt))
        return group
    }
}
