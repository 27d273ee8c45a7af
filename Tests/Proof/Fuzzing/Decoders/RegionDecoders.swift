import InMemoryTables
import KeyModel
import KeyReplication
import Raft
import Sovereignty

/// The commands of a placement in two regions, and those of its witness.
enum RegionDecoders {
    static let all = [modeCommand, witnessCommand]

    private static let header = CommandHeader(proposedAt: 5, principal: "x")
    /// That of `KeyDecoders.preparedDirectory`.
    private static let lineage = WitnessLineage(origin: 5, recovery: 0)
    /// The term of the entry that is tried.
    private static let term: UInt64 = 3

    /// Any command, applied to a placement that is alone and to one that is not.
    private static let modeCommand = FuzzedDecoder(
        "mode-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { changes.map { KeyCommandCodec.encode(KeyCommand(.beginMode($0), header: header)) } },
        decode: { try KeyCommandCodec.decode($0) }, encode: KeyCommandCodec.encode,
        and: { command in
            guard KeyStateMachine.understands(command) else { return }
            for var table in try placements.get() {
                _ = KeyStateMachine.apply(command, at: (term, 1000), to: &table)
                // A row that cannot be read back would halt the group.
                guard let record = table.placement(), (try? PlacementRecord(bytes: record.bytes)) == record else {
                    throw FuzzFinding("a row was written that cannot be read")
                }
            }
        })

    private static let changes: [ModeChange] = [.alone(region: "eu-west", term: term), .both(term: term, lineage)]

    private static let placements: Result<[InMemoryKeyTable], any Error> = Result {
        var open = try KeyDecoders.prepared.get()
        open.setFeatureLevel(FeatureLevel.twoRegions)
        var alone = open
        let opening = KeyCommand(.beginMode(.alone(region: "eu-west", term: 2)), header: header)
        if let refusal = KeyStateMachine.apply(opening, at: (2, 500), to: &alone).refusal { throw refusal }
        return [open, alone]
    }

    /// Any command of the directory, applied to one that has both regions of group 2 on record.
    private static let witnessCommand = FuzzedDecoder(
        "witness-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { requests.map { DirectoryCommandCodec.encode(DirectoryCommand(.witness($0), header: header)) } },
        decode: { try DirectoryCommandCodec.decode($0) }, encode: DirectoryCommandCodec.encode,
        and: { command in
            var table = try witness.get()
            let before = table.group(2)?.witness.term ?? 0
            _ = DirectoryStateMachine.apply(command, at: (term, 100), to: &table)
            guard let group = table.group(2) else { return }
            guard (try? DirectoryGroup(bytes: group.bytes)) == group else {
                throw FuzzFinding("a row was written that cannot be read")
            }
            guard group.witness.term >= before else { throw FuzzFinding("a term could be granted twice") }
        })

    private static let requests: [WitnessCommand] = [
        .goAlone(group: 2, replica: 131_073, term: 8, lastLogTerm: 7, lineage), .reportBoth(group: 2, term: 8, lineage),
    ]

    private static let witness: Result<InMemoryDirectoryTable, any Error> = Result {
        var table = try KeyDecoders.preparedDirectory.get()
        guard var group = table.group(2) else { throw FuzzFinding("the group is gone") }
        group.regions = ["eu-central", "eu-north"]
        table.put(group)
        let report = DirectoryCommand(.witness(.reportBoth(group: 2, term: 7, lineage)), header: header)
        if let refusal = DirectoryStateMachine.apply(report, at: (2, 50), to: &table).refusal { throw refusal }
        return table
    }

    // MARK: Rows

    static func groupRow(_ samples: KeySamples) -> DirectoryGroup {
        var group = DirectoryGroup(id: 2, placement: samples.placement.name, replicas: [65537, 131_073])
        group.regions = ["eu-central", "eu-west"]
        group.witness = WitnessRecord(mode: .alone("eu-west"), term: 8, bothTerm: 7, since: 5)
        return group
    }

    static func placementRow(_ samples: KeySamples) -> PlacementRecord {
        var record = PlacementRecord(placement: samples.placement, regions: KeySamples.regions)
        record.mode.aloneIn = "eu-west"
        record.mode.term = 8
        record.mode.since = 5
        record.mode.lineage = lineage
        record.mode.unshared = UnsharedWrites(runs: [UnsharedWrites.Run(lastIndex: 9, count: 3)])
        return record
    }
}
