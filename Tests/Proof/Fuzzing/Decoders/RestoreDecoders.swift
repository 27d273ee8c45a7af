import InMemoryTables
import KeyModel
import KeyReplication

/// The commands of restores and recoveries, and what a backup keeps of the directory.
enum RestoreDecoders {
    static let all = [step, claim, image]

    private static let header = CommandHeader(proposedAt: 2_000, principal: "p")
    private static let position = HistoryPosition(generation: 1, term: 2, index: 3)
    private static let origin = Restoration.Origin(backup: "x", group: 2, position: position, time: 5)
    private static let revocation = Revocation(subject: "spiffe://d/workload/a", reason: "lost", revokedAt: 5)
    /// The index of the entry that closes the placement in `stages`.
    private static let attempt: UInt64 = 500

    /// Any command, applied to an open placement, to one that awaits its redo, and to one that is held.
    private static let step = FuzzedDecoder(
        "restore-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { try steps().map { KeyCommandCodec.encode(command($0)) } },
        decode: { try KeyCommandCodec.decode($0) }, encode: KeyCommandCodec.encode,
        and: { command in
            for var table in try stages.get() {
                _ = KeyStateMachine.apply(command, at: (3, 1000), to: &table)
                // A row that cannot be read back would halt the group.
                guard let record = table.placement(), (try? PlacementRecord(bytes: record.bytes)) == record,
                    (try? BackupSettings(bytes: table.backupSettings().bytes)) == table.backupSettings()
                else { throw FuzzFinding("a row was written that cannot be read") }
            }
        })

    private static func command(_ step: RestoreStep) -> KeyCommand {
        KeyCommand(.backup(.restoration(step)), header: header)
    }

    private static func steps() throws -> [RestoreStep] {
        let name = try KeySamples().name
        guard let key = try KeyDecoders.prepared.get().key(named: name) else { throw FuzzFinding("the key is gone") }
        let changes: [RepeatedChange] = [
            .disableKey(key.id), .changeVersion(key.id, .first, .destroyed, at: 5),
            .changeVersion(key.id, nil, .compromised, at: 5), .revokeGrant(key.id, id: "g"),
        ]
        return [
            .begin(origin, generation: 2, after: 0), .load([.key(key)], attempt: attempt),
            .finish(.init(redoes: true, holds: true), attempt: attempt),
            .close(origin, .init(holds: true), lost: [Wipe(replica: 0x9_0001, node: "a", region: "b")]),
            .redo(changes, attempt: attempt), .finishRedo(attempt: attempt), .open(attempt: attempt),
            .abandon(attempt: attempt, replacement: .init(backup: "y", position: position)), .discard,
            .beginPartial(PartialRestore(backup: "x", tenant: name.tenant, key: name)),
            .add(key, grants: [], backup: "x"), .finishPartial(backup: "x"),
        ]
    }

    private static let stages: Result<[InMemoryKeyTable], any Error> = Result {
        var open = try KeyDecoders.prepared.get()
        open.setFeatureLevel(FeatureLevel.safeRestores)
        let closed = try [Restoration.Opening(redoes: true), .init(holds: true)].map { opening in
            var table = open
            let outcome = KeyStateMachine.apply(command(.close(origin, opening)), at: (2, attempt), to: &table)
            if let refusal = outcome.refusal { throw refusal }
            return table
        }
        return [open] + closed
    }

    /// Any command of the directory, applied to one that has nodes and a group.
    private static let claim = FuzzedDecoder(
        "recovery-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { try directoryCommands().map { DirectoryCommandCodec.encode(DirectoryCommand($0, header: header)) } },
        decode: { try DirectoryCommandCodec.decode($0) }, encode: DirectoryCommandCodec.encode,
        and: { command in
            var table = try KeyDecoders.preparedDirectory.get()
            var second = table
            let outcome = DirectoryStateMachine.apply(command, at: (3, 100), to: &table)
            guard DirectoryStateMachine.apply(command, at: (3, 100), to: &second) == outcome, second == table else {
                throw FuzzFinding("the same command and rows give two outcomes")
            }
        })

    private static func directoryCommands() throws -> [DirectoryCommand.Body] {
        let founding = GroupClaim(group: 2, replica: 131_073, lastTerm: 0, highestTerm: 0)
        var recovery = GroupClaim(group: GroupClaim.directory, replica: 131_073, lastTerm: 2, highestTerm: 4)
        recovery.lost = [.init(replica: 196_609, nextStore: [UInt8](repeating: 7, count: 16))]
        recovery.revocations = [revocation]
        var reinstating = recovery
        reinstating.reinstated = DirectoryNode(
            name: "n2", number: 2, incarnation: 1, region: KeySamples.regions[1].name, storeID: ConsensusSamples.hash,
            sealingKey: [1], peerEndpoint: "a:1", apiEndpoint: "a:2")
        let rule = try KeySamples().placement
        let forgotten = DirectoryGroup(id: 7, placement: rule.name, replicas: [founding.replica], version: 3)
        return [
            .adoptGroup(GroupAdoption(rule: rule, group: forgotten, lastTerm: 4, displaced: 2)),
            .claimGroup(founding), .claimGroup(recovery), .claimGroup(reinstating),
            .restoreFederation(revocations: [revocation], lostStores: [ConsensusSamples.hash]),
            .restorePolicy(try KeySamples().policy, backup: "x", isLast: true),
            .succession(.noteRestore(rule.name, beside: [rule.name], asCopy: true)),
            .succession(.forgoRestore(rule.name)),
        ]
    }

    private static let image = FuzzedDecoder(
        "federation-image", from: "a destination", shape: .protobuf, isCanonical: true,
        seeds: {
            var image = FederationImage(DirectoryState(), topology: "cluster: {name: a}\n")
            image.lineage = 7
            image.revocations = [revocation]
            image.policies = [try KeySamples().policy]
            image.stores = [ConsensusSamples.hash]
            return [image.bytes]
        }, decode: { try FederationImage(bytes: $0) }, encode: { $0.generatedBytes })
}
