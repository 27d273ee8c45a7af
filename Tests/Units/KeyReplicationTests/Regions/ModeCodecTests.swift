import Bytes
import KeyModel
import KeyReplication
import Raft
import Sovereignty
import Testing

@Suite("The bytes of modes and of their witness")
struct ModeCodecTests {
    private static let headerBytes = "0a050805120178"
    private static let lineage = WitnessLineage(origin: 1, recovery: 2)

    @Test func `the bytes of a change of mode are fixed for ever`() throws {
        let rows: [(change: ModeChange, bytes: String)] = [
            (.alone(region: "a", term: 7), "d205050807120161"),
            (.alone(region: "a", term: 7, writesUnderWay: 2), "d2050708071201612002"),
            (.both(term: 7, Self.lineage), "d2050808071a0408011002"),
            (.both(term: 7, WitnessLineage(origin: 0, recovery: 0)), "d2050408071a00"),
        ]
        for (change, expected) in rows {
            let command = KeyCommand(.beginMode(change), header: CodecTests.header)
            let bytes = KeyCommandCodec.encode(command)
            #expect(Hexadecimal.encode(bytes) == Self.headerBytes + expected)
            #expect(try KeyCommandCodec.decode(bytes) == command)
        }
    }

    @Test func `the bytes of the witness's commands are fixed for ever`() throws {
        let rows: [(command: WitnessCommand, bytes: String)] = [
            (
                .goAlone(group: 2, replica: 3, term: 7, lastLogTerm: 6, Self.lineage),
                "a2030e08021003180720062a0408011002"
            ),
            (.reportBoth(group: 2, term: 7, Self.lineage), "aa030a080210071a0408011002"),
        ]
        for (body, expected) in rows {
            let command = DirectoryCommand(.witness(body), header: CodecTests.header)
            let bytes = DirectoryCommandCodec.encode(command)
            #expect(Hexadecimal.encode(bytes) == Self.headerBytes + expected)
            #expect(try DirectoryCommandCodec.decode(bytes) == command)
        }
    }

    @Test func `regions and the witness's record follow the released bytes of a group`() throws {
        let released = "0802120265751a01012001"
        var group = DirectoryGroup(id: 2, placement: Scene.name, replicas: [1])
        #expect(Hexadecimal.encode(group.bytes) == released)
        group.regions = ["a", "b"]
        let rows: [(mode: RegionMode, bytes: String)] = [
            (.both, "5a080801180720062805"), (.alone("a"), "5a09120161180720062805"), (.noFailover, "5a06180720062805"),
        ]
        for (mode, witness) in rows {
            group.witness = WitnessRecord(mode: mode, term: 7, bothTerm: 6, since: 5)
            let expected = [released, "520161520162", witness].joined()
            #expect(Hexadecimal.encode(group.bytes) == expected)
            #expect(try DirectoryGroup(bytes: group.bytes) == group)
        }
    }

    @Test func `the mode follows the released bytes of a placement's record`() throws {
        var record = PlacementRecord(placement: RegionScene.rule, regions: ReplicaFixture.regions)
        record.placement.newKeysWhileAlone = true
        let released = Hexadecimal.encode(record.bytes)
        record.mode.aloneIn = "a"
        record.mode.term = 7
        record.mode.since = 5
        record.mode.lineage = Self.lineage
        record.mode.unshared = UnsharedWrites(runs: [UnsharedWrites.Run(lastIndex: 9, count: 3)])
        let expected = [released, "5213", "0a016110071805", "220408011002", "2a0408091003"].joined()
        #expect(Hexadecimal.encode(record.bytes) == expected)
        #expect(try PlacementRecord(bytes: record.bytes) == record)
    }

    @Test func `a lineage of zeros is not read as none`() throws {
        var mode = ModeRecord()
        mode.lineage = WitnessLineage(origin: 0, recovery: 0)
        #expect(try ModeRecord(bytes: mode.bytes) == mode)
    }

    @Test func `a record with two modes and a change without one are refused`() {
        #expect(throws: CodecError.self) { try WitnessRecord(bytes: [0x08, 0x01, 0x12, 0x01, 0x61]) }
        #expect(throws: CodecError.self) { try ModeChange(bytes: [0x08, 0x07]) }
    }
}
