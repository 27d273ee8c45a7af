import Cluster
import InMemoryTables
import KeyModel
import KeyReplication
import Raft
import Storage
import Testing

@Suite struct ReplicaTests {
    @Test("Stored rows answer as the rows in memory do, command by command")
    func sameAsInMemory() throws {
        let fixture = ReplicaFixture()
        var memory = InMemoryKeyTable()
        for (position, body) in ReplicaFixture.bodies.enumerated() {
            let token = Idempotency(key: [UInt8(position % 7)], requestDigest: [UInt8(position % 7)])
            let command = ReplicaFixture.command(body, idempotency: token)
            let expected = KeyStateMachine.apply(command, at: (1, UInt64(position) + 1), to: &memory)
            #expect(try fixture.apply(body, idempotency: token) == expected)
        }
        #expect(memory.idempotencyCount() == 7)
    }

    @Test("Every command of the list is accepted, and the same list gives equal rows")
    func determinism() throws {
        let one = ReplicaFixture()
        let other = ReplicaFixture()
        for body in ReplicaFixture.bodies { #expect(try one.apply(body).refusal == nil) }
        // The other one reads in between, and comes from its own rows half-way.
        for (position, body) in ReplicaFixture.bodies.enumerated() {
            if position == 9 { other.replica.didLoad(other.table, at: other.position) }
            _ = other.replica.view.keys(limit: 10)
            try other.apply(body)
        }
        #expect(one.table.rows == other.table.rows)
        #expect(!one.table.rows.isEmpty)
    }

    @Test(
        "However entries are shared out over commits and restarts, rows and outcomes are the same",
        arguments: 1...8 as ClosedRange<UInt64>)
    func batches(seed: UInt64) throws {
        var random = Randomness(seed: seed)
        let commands = Self.commands(&random)
        var memory = InMemoryKeyTable()
        let expected = commands.enumerated().map { place, command in
            KeyStateMachine.apply(command, at: (1, UInt64(place) + 1), to: &memory)
        }
        let single = ReplicaFixture()
        for command in commands { _ = single.apply(payload: KeyCommandCodec.encode(command)) }
        let batched = ReplicaFixture()
        var outcomes: [CommandOutcome] = []
        while outcomes.count < commands.count {
            let many = random.draw(below: 9) + 1
            let batch = commands[outcomes.count..<min(commands.count, outcomes.count + many)]
            for result in batched.apply(payloads: batch.map { KeyCommandCodec.encode($0) }) {
                outcomes.append(try #require(result.outcome as? CommandOutcome))
            }
            if random.draw(below: 4) == 0 { batched.replica.didLoad(batched.table, at: batched.position) }
        }
        #expect(outcomes == expected)
        #expect(batched.table.rows == single.table.rows)
        let fresh = KeyView()
        fresh.load(batched.table, at: batched.position)
        #expect(fresh.keys(limit: 1_000).map(\.key) == batched.replica.view.keys(limit: 1_000).map(\.key))
    }

    /// Accepted and refused ones, many with an idempotency key that comes again, some after it has expired.
    private static func commands(_ random: inout Randomness) -> [KeyCommand] {
        var now: Int64 = 1_000
        var bodies = Array(ReplicaFixture.bodies.prefix(8))
        for number in 0..<300 {
            let text = "eu/acme/k\(random.draw(below: 12))"
            let name = (try? KeyName(parsing: text)) ?? ReplicaFixture.name
            let choices: [KeyCommand.Body] = [
                ReplicaFixture.create(text, id: UInt64(number) + 10), .disableKey(name), .enableKey(name),
                .setTags(name, [KeyTag(key: "x", value: "\(random.draw(below: 3))")]),
                .rotateKey(
                    name, expected: UInt64(random.draw(below: 4)) + 1,
                    wrapped: ReplicaFixture.wrap(.tenantKey(.first))),
                .activateVersion(name, KeyVersionNumber(UInt32(random.draw(below: 3)) + 1)),
                .admitHolder(ReplicaFixture.holder(4)), .removeHolder(replica: ReplicaID(node: 4).rawValue),
                .putPolicy(ReplicaFixture.policy), .deletePolicy(name: "p"), .raiseFeatureLevel(1),
            ]
            bodies.append(choices[random.draw(below: choices.count)])
        }
        return bodies.map { body in
            let isNextDay = random.draw(below: 100) == 0
            now += isNextDay ? KeyStateMachine.idempotencyRetention : Int64(random.draw(below: 1_000))
            let token = Idempotency(key: [UInt8(random.draw(below: 60))], requestDigest: [1])
            let principal = ["spiffe://d/operator/ann", "spiffe://d/operator/bob"][random.draw(below: 2)]
            let isRepeatable = random.draw(below: 2) == 0
            return KeyCommand(
                body,
                header: CommandHeader(proposedAt: now, principal: principal, idempotency: isRepeatable ? token : nil))
        }
    }

    @Test("No row key holds a name")
    func opaqueKeys() throws {
        let fixture = ReplicaFixture()
        try fixture.applyAll()
        for row in fixture.table.rows {
            for name in ["acme", "orders", "eu-west"] {
                #expect(!String(decoding: row.key, as: UTF8.self).contains(name))
            }
        }
    }

    @Test("A damaged row halts the group")
    func damage() throws {
        let fixture = ReplicaFixture()
        try fixture.applyAll()
        var changes = TableChanges()
        let key = try #require(fixture.table.rows.first { $0.key.first == 0x13 }?.key)
        changes.writes = [TableWrite(key: key, value: [0xff])]
        fixture.table.take(changes)
        fixture.replica.didCommit(changes, at: fixture.position)
        #expect(fixture.replica.view.damage != nil)
        let payload = KeyCommandCodec.encode(ReplicaFixture.command(.disableKey(ReplicaFixture.name)))
        #expect(fixture.apply(payload: payload).halt != nil)
    }

    @Test("A feature level of the future halts the group")
    func futureLevel() {
        let payload = KeyCommandCodec.encode(
            ReplicaFixture.command(.raiseFeatureLevel(KeyStateMachine.highestFeatureLevel + 1)))
        #expect(ReplicaFixture().apply(payload: payload).halt != nil)
    }

    @Test("Rows of a newer program halt the group, too: they can come by a snapshot")
    func newerRows() throws {
        let fixture = ReplicaFixture()
        try fixture.applyAll()
        try fixture.apply(.raiseFeatureLevel(2))
        let older = KeyReplica(highestFeatureLevel: 1)
        older.didLoad(fixture.table, at: fixture.position)
        var transaction = TableTransaction(fixture.table)
        let payload = KeyCommandCodec.encode(ReplicaFixture.command(.disableKey(ReplicaFixture.name)))
        let next = LogPosition(term: Term(1), index: LogIndex(fixture.index + 1))
        #expect(older.apply(payload, at: next, to: &transaction).halt != nil)
    }

    @Test("Only holders join, and the last one does not leave")
    func admits() throws {
        let fixture = ReplicaFixture()
        func admits(added: [UInt64] = [], removed: [UInt64] = []) -> Bool? {
            var transaction = TableTransaction(fixture.table)
            let change = MembershipProposal(
                added: added.map { ReplicaID($0) }, removed: removed.map { ReplicaID($0) }, context: [])
            return fixture.replica.admits(change, in: &transaction)
        }
        #expect(admits(added: [ReplicaID(node: 1).rawValue]) == false)
        try fixture.applyAll()
        #expect(admits(added: [ReplicaID(node: 1).rawValue]) == true)
        #expect(admits(added: [ReplicaID(node: 4).rawValue]) == false)
        #expect(admits(added: [1, 9].map { ReplicaID(node: $0).rawValue }) == false)
        #expect(admits(removed: [1, 2].map { ReplicaID(node: $0).rawValue }) == true)
        #expect(admits(removed: [1, 2, 3].map { ReplicaID(node: $0).rawValue }) == false)
    }

    @Test("Under an assignment members change towards it only, and a holder votes only with the epoch key")
    func assignment() throws {
        let fixture = ReplicaFixture()
        try fixture.applyAll()
        let (stays, leaves, joins) = (ReplicaID(node: 1), ReplicaID(node: 3), ReplicaID(node: 7))
        func admits(added: [ReplicaID] = [], removed: [ReplicaID] = [], promoted: [ReplicaID] = []) -> Bool {
            var transaction = TableTransaction(fixture.table)
            let change = MembershipProposal(added: added, removed: removed, promoted: promoted, context: [])
            return fixture.replica.admits(change, in: &transaction) == true
        }
        try fixture.apply(.raiseFeatureLevel(FeatureLevel.reconfiguration))
        let region = Region(name: "new", cloud: "aws", jurisdictions: ["EU"])
        let assignment = ReplicaAssignment(version: 2, replicas: [stays.rawValue, joins.rawValue])
        try fixture.apply(.assignReplicas(assignment, regions: [region]))
        try fixture.apply(
            .admitHolder(
                Holder(replica: joins.rawValue, node: "n7", region: "new", jurisdictions: ["EU"], sealingKey: [1])))
        #expect(admits(added: [joins]) && admits(removed: [leaves]))
        #expect(!admits(added: [leaves]) && !admits(removed: [stays]) && !admits(promoted: [joins]))
        try fixture.apply(.recordReceipt(.first, replica: joins.rawValue, digest: [1]))
        #expect(admits(promoted: [joins]))
        try fixture.apply(.close)
        #expect(fixture.replica.view.placement?.isClosed == false)
    }

    @Test("The view follows commits, and a load gives the same view")
    func view() throws {
        let fixture = ReplicaFixture()
        try fixture.applyAll()
        let view = fixture.replica.view
        for number in 2...5 { try fixture.apply(ReplicaFixture.create("eu/acme/k\(number)", id: UInt64(number))) }
        let entry = try #require(view.key(named: ReplicaFixture.name))
        #expect(entry.key.primary == KeyVersionNumber(2))
        #expect(view.position == fixture.position && view.placement?.placement.version == 2)
        #expect(view.tenant(entry.key.name.tenant)?.current?.number == .first)
        let request = AccessRequest(principal: "spiffe://d/workload/a", action: .encrypt, target: entry.target)
        #expect(view.policies.decide(request).verdict == .notAllowed && view.policies.policies.count == 1)
        #expect(view.key(KeyID(high: 0, low: 1)) === entry)
        #expect(view.holders.map(\.node) == ["n1", "n2", "n3"] && view.epochs.count == 2 && view.featureLevel == 1)

        let fresh = KeyView()
        fresh.load(fixture.table, at: fixture.position)
        #expect(fresh.keys(limit: 100).map(\.key) == view.keys(limit: 100).map(\.key))
        #expect(fresh.keyCount == 5 && fresh.placement == view.placement && fresh.epochStatus == view.epochStatus)
        #expect(fresh.holders == view.holders && fresh.tenants == view.tenants && fresh.position == view.position)

        try fixture.apply(.deletePolicy(name: "p"))
        #expect(view.policies.policies.isEmpty)
    }

    @Test("Keys are listed in pages and by prefix")
    func pages() throws {
        let fixture = ReplicaFixture()
        try fixture.applyAll()
        for number in 0..<9 {
            try fixture.apply(ReplicaFixture.create("eu/acme/k\(8 - number)", id: UInt64(number) + 10))
        }
        let view = fixture.replica.view
        var names: [String] = []
        var after: KeyName?
        while true {
            let page = view.keys(withPrefix: "eu/acme/k", after: after, limit: 4)
            names += page.map(\.key.name.key)
            guard let last = page.last else { break }
            after = last.key.name
        }
        #expect(names == (0..<9).map { "k\($0)" })
        #expect(view.keys(withPrefix: "eu/other", limit: 4).isEmpty)
        #expect(view.keys(limit: 0).isEmpty)
    }
}

@Suite struct DirectoryReplicaTests {
    private static let other = Policy(name: "other", statements: ReplicaFixture.policy.statements)

    @Test("The directory's view follows its commits, and a load gives the same")
    func view() throws {
        let replica = DirectoryReplica()
        let table = MemoryTable()
        var index: UInt64 = 0
        func node(_ number: UInt16) -> DirectoryNode {
            DirectoryNode(
                name: "n\(number)", number: number, incarnation: 1,
                region: ReplicaFixture.regions[Int(number) - 1].name,
                storeID: [UInt8](repeating: 1, count: 16), sealingKey: [1], peerEndpoint: "a:1", apiEndpoint: "a:2")
        }
        let eu = ReplicaFixture.name.placement
        let replicas: [UInt64] = [1, 2, 3].map { ReplicaID(node: $0).rawValue }
        let bodies: [DirectoryCommand.Body] = [
            .bootstrap(
                cluster: [UInt8](repeating: 7, count: 16), regions: ReplicaFixture.regions,
                nodes: [node(1), node(2), node(3)], operators: ["spiffe://d/x"]),
            .putPlacement(Placement(name: eu, allowedJurisdictions: ["EU"])),
            .putGroup(DirectoryGroup(id: 2, placement: eu, replicas: replicas)), .raiseFeatureLevel(2),
            .putPolicy(ReplicaFixture.policy), .setOperators(["spiffe://d/y"]),
        ]
        for body in bodies + [.putPolicy(Self.other), .deletePolicy(name: "other")] {
            index += 1
            let position = LogPosition(term: Term(1), index: LogIndex(index))
            var transaction = TableTransaction(table)
            let payload = DirectoryCommandCodec.encode(
                DirectoryCommand(body, header: CommandHeader(proposedAt: 5, principal: "x")))
            let result = replica.apply(payload, at: position, to: &transaction)
            #expect(try #require(result.outcome as? DirectoryOutcome).refusal == nil)
            table.take(transaction.changes)
            replica.didCommit(transaction.changes, at: position)
        }
        let state = replica.view.state
        #expect(state.nodes.count == 3 && state.regions.count == 3 && state.placement(eu)?.version == 1)
        #expect(state.cluster?.operators == ["spiffe://d/y"] && state.cluster?.featureLevel == 2)
        #expect(state.policies.map(\.name) == ["p"] && replica.view.policies.policies == state.policies)
        #expect(state.group(2)?.replicas == replicas && replica.view.nextGroup == 3 && replica.view.damage == nil)

        let fresh = DirectoryView()
        fresh.load(table, at: replica.view.position)
        #expect(fresh.state == state && fresh.damage == nil && fresh.policies.policies == state.policies)

        var transaction = TableTransaction(table)
        func admits(_ added: UInt64) -> Bool? {
            replica.admits(MembershipProposal(added: [ReplicaID(added)], removed: [], context: []), in: &transaction)
        }
        #expect(admits(ReplicaID(node: 1).rawValue) == true)
        #expect(admits(ReplicaID(node: 1, incarnation: 2).rawValue) == false)
        #expect(admits(ReplicaID(node: 9).rawValue) == false)
        #expect(admits(.max) == false)
    }
}
