import InMemoryTables
import KeyModel
import KeyReplication
import Testing

@Suite("Resources in backups and restores")
struct ResourceRestoreTests {
    private let source: RestoreFixture
    private let secret = ResourceKind.sampleSecret.id()
    private let label = ResourceKind.sampleLabel.id("orders")
    private let tenant = RestoreFixture.name.tenant

    init() throws {
        source = try RestoreFixture.withTenant()
        try source.put(Resource(secret, dataKey: dataKey(1)), stored: sampleBytes(count: 100))
        try source.put(Resource(label))
    }

    @Test func `a backup has bodies that span the chunks of a snapshot, though they are deleted meanwhile`() throws {
        let large = ResourceKind.sampleSecret.id("large")
        let bytes = sampleBytes(count: 600 << 10)
        try source.put(Resource(large), stored: bytes)
        let image = source.view.image()
        let runs = BackupRuns(of: image, issued: image, bodies: try SnapshotBodySource(source.snapshot()))
        try source.delete(large)
        let items = try runs.allItems()
        #expect(items.allSatisfy { $0.bytes.count < ResourceLimits.entryBytes })
        #expect(try RestoreFixture.restored(from: items).storedBody(of: large) == bytes)
    }

    @Test func `no backup is made without the stored bodies`() throws {
        let image = source.view.image()
        #expect(image.hasStoredBodies)
        #expect(throws: CodecError.self) { try BackupRuns(of: image, issued: image).allItems() }
    }

    @Test func `a restore refuses a resource without its parts or its tenant key`() throws {
        let items = try source.backup()
        let isPart = { (item: BackupItem) in if case .resourcePart = item { true } else { false } }
        let isTenant = { (item: BackupItem) in if case .tenant = item { true } else { false } }
        for incomplete in [items.filter { !isPart($0) }, items.filter { !isTenant($0) }] {
            let target = try RestoreFixture()
            try target.take(.begin(RestoreFixture.origin("x"), generation: 0, after: 0))
            #expect(try target.refusal(ofStep: .load(incomplete, attempt: target.attempt)) == .restoredResourceInvalid)
        }
    }

    @Test func `a placement with any resource takes no whole restore`() throws {
        let target = try RestoreFixture()
        try target.put(Resource(ResourceKind.sampleToken.id()))
        let begin = RestoreStep.begin(RestoreFixture.origin("x"), generation: 0, after: 0)
        #expect(try target.refusal(ofStep: begin) == .placementHasResources)
    }

    @Test func `generations after a restore are above those of the backup, whatever the date`() throws {
        source.time = Milliseconds.day
        try source.put(Resource(label))
        let target = try RestoreFixture.restored(from: source.backup())
        try target.put(Resource(label))
        #expect(target.generation(of: label) > source.generation(of: label))
    }

    @Test func `a redo deletes what was deleted, and keeps what was created again before the backup`() throws {
        let earlier = source.generation(of: label)
        try source.delete(label)
        try source.put(Resource(label))
        let target = try RestoreFixture.restored(from: source.backup(), then: .init(redoes: true))
        let changes: [RepeatedChange] = [
            .deleteResource(label, generation: earlier),
            .deleteResource(secret, generation: source.generation(of: secret) + 5),
        ]
        try target.take(.redo(changes, attempt: target.attempt))
        #expect(target.view.image().resources.map(\.id) == [label] && target.partCount == 0)
    }

    @Test func `an abandoned restore leaves no resource, part or upload`() throws {
        let target = try RestoreFixture()
        try target.take(.begin(RestoreFixture.origin("x"), generation: 0, after: 0))
        let small = StoredBody(describing: [1])
        let upload = BackupItem.resourcePart(small.parts(of: [1], for: ResourceKind.sampleSecret.id("b"))[0])
        let many = (0..<300).map { number in
            var resource = Resource(ResourceKind.sampleLabel.id("n\(number)"))
            resource.generation = 1
            return BackupItem.resource(resource)
        }
        try target.take(.load(try source.backup() + many + [upload], attempt: target.attempt))
        try target.take(.abandon(attempt: target.attempt, replacement: nil))
        #expect(target.stage == .discarding)
        target.restart()
        try target.take(.discard)
        #expect(target.stage == nil && target.view.image().resources == [])
        #expect(target.partCount == 0 && target.view.uploads == [])
        target.expectViewOfRows()
    }

    @Test func `a held restore expires nothing, and is not abandoned after a write that blocks removal`() throws {
        let target = try RestoreFixture.restored(from: source.backup(), then: .init(holds: true))
        #expect(try target.refusal(of: .maintenance(.expireResources([]))) == .placementHeld)
        try target.put(Resource(label, body: [1]))
        #expect(target.view.placement?.restoration?.hasNewKeys == false)
        try target.put(Resource(secret), stored: [1])
        #expect(try target.refusal(ofStep: .abandon(attempt: target.attempt, replacement: nil)) == .restoreHasNewKeys)
    }

    @Test func `a partial restore changes no resource, and takes none of another tenant or for one key`() throws {
        let generation = source.generation(of: secret)
        let foreign = ResourceID(kind: secret.kind, tenant: try TenantName("bank"), name: "a")
        let add = { (change: ResourceChange) in try source.refusal(ofStep: .addResources([change], backup: "b")) }
        try source.take(.beginPartial(PartialRestore(backup: "b", tenant: tenant, key: nil)))
        #expect(try add(.put(Resource(secret), expectedGeneration: 0)) == .resourceChanged)
        #expect(try add(.put(Resource(secret), expectedGeneration: generation)) == .restoredResourceInvalid)
        #expect(try add(.delete(secret, expectedGeneration: generation)) == .restoredResourceInvalid)
        #expect(try add(.put(Resource(foreign), expectedGeneration: 0)) == .restoredResourceInvalid)
        try source.take(.beginPartial(PartialRestore(backup: "b", tenant: tenant, key: RestoreFixture.name)))
        let missing = Resource(ResourceKind.sampleSecret.id("missing"))
        #expect(try add(.put(missing, expectedGeneration: 0)) == .restoredResourceInvalid)
        #expect(try source.refusal(ofStep: .add(RestoreFixture.key(), grants: [], backup: "b")) == .nameTakenByResource)
    }
}
