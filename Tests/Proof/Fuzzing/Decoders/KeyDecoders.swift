import InMemoryTables
import KeyModel
import KeyReplication

/// What the key state machine reads: commands out of the log, rows out of tables and snapshots.
enum KeyDecoders {
    static let all =
        [keyCommand, directoryCommand, idempotencyRow] + [
            row("key-row") { [$0.key, try KeyDetailDecoders.rotatedKey()] }, row("tenant-row") { [$0.tenant] },
            row("epoch-row") { [$0.epoch] },
            row("policy-row") { [$0.policy] },
            row("placement-row", placementRows),
            row("bucket-row") { [Bucket(rows: [$0.key.bytes, []])] },
            row("group-row", groupRows),
            row("directory-remnant-row") { _ in [directoryRemnant] },
        ] + AccessDecoders.all + LifecycleDecoders.all + ResourceDecoders.all + KeyDetailDecoders.all
        + BindingDecoders.all + TransitDecoders.all + MigrationDecoders.all + ObjectDecoders.all
        + PartnerDecoders.all
        + PublicationDecoders.all

    private static func placementRows(_ samples: KeySamples) -> [PlacementRecord] {
        [
            PlacementRecord(placement: samples.placement, regions: KeySamples.regions),
            RegionDecoders.placementRow(samples),
        ]
    }

    private static func groupRows(_ samples: KeySamples) -> [DirectoryGroup] {
        [DirectoryGroup(id: 2, placement: samples.placement.name, replicas: [65537]), RegionDecoders.groupRow(samples)]
    }

    private static var directoryRemnant: DirectoryRemnant {
        let trail = Trail(marks: [Trail.Mark(id: MarkID(high: 1, low: 2), term: 3, first: 4, last: 5)])
        return DirectoryRemnant(
            trail: trail, revocations: [Revocation(subject: "spiffe://d/x", reason: "lost", revokedAt: 6)],
            writes: [LostWrite(at: trail.end, warning: "a policy was deleted")])
    }

    private static let keyCommand = FuzzedDecoder(
        "key-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { try KeySamples().commands.map(KeyCommandCodec.encode) }, decode: { try KeyCommandCodec.decode($0) },
        encode: KeyCommandCodec.encode,
        and: { command in
            // Applied to an empty group and to one with a bit of everything: a trap in apply would take every replica.
            guard KeyStateMachine.understands(command) else { return }
            for var table in [InMemoryKeyTable(), try prepared.get()] {
                let before = table
                let outcome = KeyStateMachine.apply(command, at: (3, 100), to: &table)
                var second = before
                guard KeyStateMachine.apply(command, at: (3, 100), to: &second) == outcome, second == table else {
                    throw FuzzFinding("the same command and rows give two outcomes")
                }
            }
        })

    static let prepared: Result<InMemoryKeyTable, any Error> = Result {
        var table = InMemoryKeyTable()
        for (position, command) in try KeySamples().commands.enumerated() {
            _ = KeyStateMachine.apply(command, at: (2, UInt64(position + 1)), to: &table)
        }
        return table
    }

    private static let directoryCommand = FuzzedDecoder(
        "directory-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { try KeySamples().directoryCommands.map(DirectoryCommandCodec.encode) },
        decode: { try DirectoryCommandCodec.decode($0) }, encode: DirectoryCommandCodec.encode,
        and: { command in
            for var table in [InMemoryDirectoryTable(), try preparedDirectory.get()] {
                _ = DirectoryStateMachine.apply(command, at: (3, 100), to: &table)
                var once = table
                _ = DirectoryStateMachine.apply(command, at: (3, 101), to: &table)
                // A repetition is acknowledged too, so the places that the trail gives to the write move on to it.
                if var record = once.cluster(), let later = table.cluster() {
                    record.trailHead = later.trailHead
                    record.lastNarrowing = later.lastNarrowing
                    if record.lifts.map(\.subject) == later.lifts.map(\.subject) { record.lifts = later.lifts }
                    once.setCluster(record)
                }
                // "Every command may be repeated": what it wanted is there already.
                guard table == once else { throw FuzzFinding("the same command twice changes rows twice") }
            }
        })

    static let preparedDirectory: Result<InMemoryDirectoryTable, any Error> = Result {
        var table = InMemoryDirectoryTable()
        for (position, command) in try KeySamples().directoryCommands.enumerated() {
            _ = DirectoryStateMachine.apply(command, at: (2, UInt64(position + 1)), to: &table)
        }
        return table
    }

    private static let idempotencyRow = FuzzedDecoder(
        "idempotency-row", from: "a table", shape: .protobuf, isCanonical: true,
        seeds: {
            let samples = try KeySamples()
            let refusal = Refusal(
                .exportObstructed, .version(.first), .key(samples.key.name), .detail(Refusal(.versionExpired)),
                .placement(samples.key.placement), .tenant(samples.key.tenant), .name("n"), .names(["a", "b"]),
                .alternatives(["c"]), .epoch(.first), .tenantKey(.first), .count(1), .number(2), .id([3]))
            let outcomes: [CommandOutcome] = [
                .accepted, .created(samples.key), .updated(samples.key), .epoch(samples.epoch),
                .rejected(.worded(.invalidKeyState, "no")), .rejected(.coded(refusal)),
            ]
            return outcomes.map {
                IdempotencyRecord(
                    principal: "spiffe://claviger.local/operator/ann", key: [1], requestDigest: [2], outcome: $0,
                    index: 7, at: 8
                ).bytes
            }
        }, decode: { try IdempotencyRecord(bytes: $0) }, encode: { $0.generatedBytes },
        // A retried request gets its sentence from whatever reason and arguments the row has.
        and: { _ = $0.outcome.refusal })

    /// A stored row: equal values give equal bytes, and no other bytes are read.
    static func row<Row: StoredRow & Equatable & Sendable>(
        _ name: String, _ values: @escaping @Sendable (KeySamples) throws -> [Row]
    ) -> FuzzedDecoder {
        FuzzedDecoder(
            name, from: "a table", shape: .protobuf, isCanonical: true,
            seeds: { try values(KeySamples()).map(\.bytes) }, decode: { try Row(bytes: $0) },
            encode: { $0.generatedBytes })
    }
}
