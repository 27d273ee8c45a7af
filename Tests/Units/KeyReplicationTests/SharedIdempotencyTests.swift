import Cluster
import InMemoryTables
import KeyModel
import KeyReplication
import Raft
import Storage
import Testing

@Suite("Idempotency records of several principals")
struct SharedIdempotencyTests {
    private static let limit = 8

    private let group = ReplicaFixture(replica: KeyReplica(idempotencyLimit: SharedIdempotencyTests.limit))

    private static func command(_ number: Int, by name: String, at now: Int64 = 1_000) -> KeyCommand {
        let idempotency = Idempotency(key: Array("\(number)".utf8), requestDigest: [1])
        let header = CommandHeader(proposedAt: now, principal: "spiffe://d/workload/\(name)", idempotency: idempotency)
        return KeyCommand(.enableKey(ReplicaFixture.name), header: header)
    }

    private func start(at level: UInt32) throws {
        try group.applyAll()
        try group.apply(.raiseFeatureLevel(level))
    }

    private func write(_ numbers: Range<Int>, by name: String) {
        for number in numbers { _ = group.apply(payload: KeyCommandCodec.encode(Self.command(number, by: name))) }
    }

    /// Oldest first.
    private func records(in other: ReplicaFixture? = nil) throws -> [IdempotencyRecord] {
        let table = (other ?? group).table
        let rows = try table.rows(withPrefix: [RowKey.Kind.idempotency.rawValue], after: nil, limit: .max)
        return try rows.map { try IdempotencyRecord(bytes: $0.value) }
    }

    private func remembered(of name: String, in other: ReplicaFixture? = nil) throws -> [Int] {
        let own = try records(in: other).filter { $0.principal == "spiffe://d/workload/\(name)" }
        return own.compactMap { Int(String(decoding: $0.key, as: UTF8.self)) }
    }

    @Test func `callers who write much push out their own records only`() throws {
        try start(at: FeatureLevel.sharedIdempotency)
        write(0..<2, by: "quiet")
        write(0..<50, by: "first")
        write(0..<50, by: "second")
        #expect(try remembered(of: "quiet") == [0, 1])
        #expect(try remembered(of: "first") == [47, 48, 49])
        #expect(try remembered(of: "second") == Array(39..<50))
    }

    @Test func `the newest records stay, however many principals have older ones`() throws {
        try start(at: FeatureLevel.sharedIdempotency)
        for number in 0..<30 { write(0..<1, by: "caller-\(number)") }
        write(0..<Self.limit, by: "busy")
        #expect(try remembered(of: "busy") == Array(0..<Self.limit))
        #expect(try records().count == 2 * Self.limit)
    }

    @Test func `below level 5 the oldest record goes, as in earlier releases`() throws {
        try start(at: FeatureLevel.keyLifecycle)
        write(0..<2, by: "quiet")
        write(0..<Self.limit - 1, by: "busy")
        #expect(try remembered(of: "quiet") == [1])
        write(100..<150, by: "busy")
        #expect(try remembered(of: "quiet") == [])
        #expect(try remembered(of: "busy") == Array(142..<150))
    }

    @Test(
        "A replica that loads its rows keeps the records that the plain rule keeps", arguments: [1, 2, 3] as [UInt64])
    func sameAsInMemory(seed: UInt64) throws {
        var random = Randomness(seed: seed)
        var memory = InMemoryKeyTable()
        memory.idempotencyLimit = Self.limit
        var commands = ReplicaFixture.bodies.map { ReplicaFixture.command($0) }
        var now: Int64 = 1_000
        for step in 0..<400 {
            if step == 50 { commands.append(ReplicaFixture.command(.raiseFeatureLevel(FeatureLevel.highest))) }
            // Expired records that are used again leave from the middle.
            if random.draw(below: 40) == 0 { now += KeyStateMachine.idempotencyRetention }
            let caller = min(random.draw(below: 5), random.draw(below: 5))
            commands.append(Self.command(random.draw(below: 12), by: "caller-\(caller)", at: now))
        }
        for command in commands {
            _ = group.apply(payload: KeyCommandCodec.encode(command))
            _ = KeyStateMachine.apply(command, at: (1, group.index), to: &memory)
            let stored = try records()
            let expected = stored.compactMap { memory.idempotencyRecord(principal: $0.principal, key: $0.key) }
            try #require(stored == expected && stored.count == memory.idempotencyCount(), "at \(group.index)")
            if random.draw(below: 30) == 0 { group.replica.didLoad(group.table, at: group.position) }
        }
    }

    @Test func `records leave in their order where the lists have several runs`() throws {
        let limit = 600
        let large = ReplicaFixture(replica: KeyReplica(idempotencyLimit: limit))
        try large.applyAll()
        try large.apply(.raiseFeatureLevel(FeatureLevel.sharedIdempotency))
        for number in 0..<4 * limit {
            let command = Self.command(number, by: number < 3 ? "quiet" : "busy")
            _ = large.apply(payload: KeyCommandCodec.encode(command))
        }
        #expect(try remembered(of: "quiet", in: large) == [0, 1, 2])
        let busy = try remembered(of: "busy", in: large)
        #expect(busy == Array(0..<4 * limit).suffix(busy.count))
        #expect(busy.count > limit)
        #expect(try records(in: large).count == 2 * limit)
    }

    @Test func `a loader changes nothing until the replica takes its rows over`() throws {
        try start(at: FeatureLevel.sharedIdempotency)
        write(0..<1, by: "quiet")
        let other = KeyReplica(idempotencyLimit: Self.limit)
        let loader = try #require(other.makeLoader())
        loader.read(group.table, at: group.position)
        #expect(other.view.keyCount == 0)

        // An empty table shows that nothing is read again.
        other.didLoad(NoRows(), at: group.position, readBy: loader)
        loader.release()
        #expect(other.view.keyCount == 1)
        #expect(other.view.position == group.position)
        var tables = TableTransaction(group.table)
        let next = LogPosition(term: Term(1), index: LogIndex(group.index + 1))
        _ = other.apply(KeyCommandCodec.encode(Self.command(0, by: "quiet")), at: next, to: &tables)
        #expect(tables.changes.writes.isEmpty, "the repeated write was not recognized")
    }
}
