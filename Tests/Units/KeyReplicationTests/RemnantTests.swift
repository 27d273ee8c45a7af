import Cluster
import InMemoryTables
import KeyModel
import KeyReplication
import Raft
import Storage
import Testing

@Suite("What a remnant has, and when it may go")
struct RemnantTests {
    private static let tenant = RestoreFixture.name.tenant
    private static let voters = Membership(voters: (1...3).map { ReplicaID(node: $0) })

    /// The first byte of a wrap stands for its material.
    private static func digest(of version: KeyVersion, of _: Key, under _: Tenant?) -> [UInt8]? {
        version.wrapped.map { [$0.bytes[0]] }
    }

    private static func rotation(to material: UInt8) -> KeyCommand.Body {
        .rotateKey(RestoreFixture.name, expected: 1, wrapped: dataKey(material))
    }

    private func placementWithKey(then bodies: [KeyCommand.Body] = []) throws -> RestoreFixture {
        let group = try RestoreFixture.withTenant()
        try group.accept([ReplicaFixture.create("eu/acme/orders", id: 1)] + bodies)
        return group
    }

    private func write(_ number: UInt64, keeping limit: UInt32? = nil, in group: RestoreFixture) -> KeyCommand.Body {
        let value = SecretCommand.Value(
            dataKey: dataKey(1), tenantKeyTag: group.tenantKeys[0].wrapTag, body: StoredBody(describing: [7]),
            bytes: [7])
        var update = SecretCommand.Update(secretID: SecretID(high: 7, low: 7))
        update.version = SecretCommand.NewVersion(id: SecretID(high: number, low: 0), value: value)
        update.settings.maximumVersions = limit
        update.rights = .all
        return .secret(SecretCommand(.update(update), at: "secret/a", in: "secret", of: Self.tenant, if: []))
    }

    private func placementWithSecret(_ values: [UInt64], keeping limit: UInt32? = nil) throws -> RestoreFixture {
        let group = try RestoreFixture.withTenant()
        try group.accept(values.map { write($0, keeping: limit, in: group) })
        return group
    }

    private func versions(of group: RestoreFixture) -> [HeldVersion] {
        HeldVersion.all(in: group.view.image(), digest: Self.digest)
    }

    private func knowledge(of lost: RestoreFixture, in serving: RestoreFixture) -> [VersionKnowledge] {
        versions(of: lost).map { serving.view.knowledge(of: $0, digest: Self.digest) }
    }

    private func verdict(on lost: [HeldVersion], by group: RestoreFixture, members: Membership = voters)
        -> RemnantVerdict?
    {
        RemnantVerdict(on: lost, by: group.view, members: members, digest: Self.digest)
    }

    // MARK: Comparing

    @Test func `a later state knows an earlier one, and not the other way round`() throws {
        let (earlier, later) = (try placementWithKey(), try placementWithKey(then: [Self.rotation(to: 8)]))
        #expect(knowledge(of: earlier, in: later) == [.known])
        #expect(knowledge(of: later, in: earlier) == [.known, .lacking])
        #expect(knowledge(of: earlier, in: try RestoreFixture.withTenant()) == [.lacking])
    }

    @Test func `other material under the same number and the same date is lacking`() throws {
        let lost = try placementWithKey(then: [Self.rotation(to: 8)])
        let serving = try placementWithKey(then: [Self.rotation(to: 9)])
        try #require(lost.key?.versions.map(\.createdAt) == serving.key?.versions.map(\.createdAt))
        #expect(knowledge(of: lost, in: serving) == [.known, .lacking])
    }

    @Test func `a version that the placement cannot open is lacking`() throws {
        let group = try placementWithKey()
        let version = try #require(versions(of: group).first)
        let knowledge = group.view.knowledge(of: version) { _, _, _ in nil }
        #expect(knowledge == .lacking)
    }

    @Test(arguments: [(Int64(1), VersionKnowledge.known), (2, .lacking)])
    func `dates decide where one side has no material`(createdAt: Int64, expected: VersionKnowledge) throws {
        let (live, destroyed) = (try RestoreFixture(), try RestoreFixture())
        let key = try RestoreFixture.key(createdAt: 1)
        try live.restore([.key(key)])
        var gone = key
        gone.versions[0].state = .destroyed
        gone.versions[0].wrapped = nil
        try destroyed.restore([.key(gone)])

        let unopened = HeldVersion.key(key.id, .first, createdAt: createdAt, digest: [])
        let opened = HeldVersion.key(key.id, .first, createdAt: createdAt, digest: [1])
        #expect(live.view.knowledge(of: unopened, digest: Self.digest) == expected)
        #expect(destroyed.view.knowledge(of: opened, digest: Self.digest) == expected)
        #expect(versions(of: destroyed).isEmpty)
    }

    @Test(arguments: [
        ([UInt64(1), 2, 3], UInt32?.none, [VersionKnowledge.known, .known]),
        ([1], UInt32?.none, [.known, .lacking]),
        ([1, 9], UInt32?.none, [.known, .lacking]),
        ([1, 2, 3], UInt32(2), [.lackingOrDeleted, .known]),
        ([], UInt32?.none, [.lackingOrDeleted, .lackingOrDeleted]),
    ])
    func `secrets are compared by the IDs of their values`(
        values: [UInt64], limit: UInt32?, expected: [VersionKnowledge]
    ) throws {
        let serving = try placementWithSecret(values, keeping: limit)
        #expect(knowledge(of: try placementWithSecret([1, 2]), in: serving) == expected)
    }

    @Test func `a backup may have deleted only a secret from before it, and never a key`() throws {
        let backup = try RestoreFixture.withTenant().view
        let ofSecret = versions(of: try placementWithSecret([1]))
        let ofKey = versions(of: try placementWithKey())
        #expect(backup.firstLost(among: ofSecret, deletableUntil: 1000, digest: Self.digest) == nil)
        #expect(backup.firstLost(among: ofSecret, deletableUntil: 999, digest: Self.digest) == ofSecret[0])
        #expect(backup.firstLost(among: ofSecret, deletableUntil: nil, digest: Self.digest) == ofSecret[0])
        #expect(backup.firstLost(among: ofKey, deletableUntil: .max, digest: Self.digest) == ofKey[0])
    }

    // MARK: The verdict

    @Test func `a remnant goes only if the placement knows it and has all its voters`() throws {
        let serving = try placementWithKey()
        let contained = versions(of: serving)
        let ahead = versions(of: try placementWithKey(then: [Self.rotation(to: 8)]))
        let alone = Membership(voters: [ReplicaID(node: 1)])
        let withoutEpochKey = Membership(voters: [1, 2, 4].map { ReplicaID(node: $0) })
        var joint = Self.voters
        joint.votersOutgoing = alone.voters

        #expect(verdict(on: contained, by: serving)?.allowsErasure == true)
        #expect(verdict(on: ahead, by: serving) == RemnantVerdict(unknown: [ahead[1]], isAtFullStrength: true))
        #expect(verdict(on: ahead, by: serving)?.allowsErasure == false)
        for members in [alone, withoutEpochKey, joint] {
            #expect(verdict(on: contained, by: serving, members: members)?.allowsErasure == false, "\(members)")
        }
    }

    @Test func `a placement that can still be given up lets no remnant go`() throws {
        let group = try RestoreFixture()
        try group.take(.begin(RestoreFixture.origin("x"), generation: 0, after: 0))
        #expect(verdict(on: [], by: group) == nil)
        try group.take(.finish(.init(holds: true), attempt: group.attempt))
        #expect(verdict(on: [], by: group)?.allowsErasure == false)
        try group.take(.open(attempt: group.attempt))
        #expect(verdict(on: [], by: group)?.allowsErasure == true)
    }

    // MARK: The whole log

    /// A store that has applied the rows of `group`, and has these payloads behind them in its log.
    private func state(of group: RestoreFixture, tail payloads: [[UInt8]]) throws -> ReplicaState {
        let (store, id) = (InMemoryStore(), GroupID(2))
        try store.initialize(
            StoreIdentity(cluster: [1], node: 1, incarnation: 1, store: .init(repeating: 1, count: 16)))
        let applied = group.view.position
        try store.createGroup(id, membership: Self.voters, at: applied, label: [])
        var changes = TableChanges()
        changes.writes = group.rows.values.map { TableWrite(key: $0.key, value: $0.value) }
        changes.writes.sort { $0.key.lexicographicallyPrecedes($1.key) }
        try store.apply([GroupApply(group: id, changes: changes, applied: applied)])
        let entries = payloads.enumerated().map { place, payload in
            var entry = LogEntry(term: Term(2), index: LogIndex(applied.index.rawValue + UInt64(place) + 1))
            let envelope = ProposalEnvelope(kind: .command, replica: ReplicaID(node: 1), session: 1, sequence: 1)
            entry.payload = envelope.encoded(body: payload)
            return entry
        }
        let hardState = HardState(term: Term(2), commit: applied.index)
        try store.append([GroupAppend(group: id, hardState: hardState, entries: entries)])
        return try ReplicaState(of: id, in: store)
    }

    @Test func `the rows after the log's tail are those that applying it gives`() throws {
        let group = try placementWithKey()
        try group.accept([write(1, in: group)])
        let tail = [Self.rotation(to: 8), write(2, in: group), ReplicaFixture.create("eu/acme/late", id: 2)]
        let stored = try state(of: group, tail: tail.map { KeyCommandCodec.encode(ReplicaFixture.command($0)) })
        let rows = try FinalRows(
            of: stored, replayingOn: KeyReplica(view: KeyView(resourceCatalog: group.view.resourceCatalog)))
        try group.accept(tail)

        let items = try rows.runs.allItems()
        #expect(try items == group.backup())
        #expect(rows.image.position == LogPosition(term: Term(2), index: group.view.position.index))
        var collector = HeldVersionCollector()
        for item in items { collector.take(item, digest: Self.digest) }
        #expect(collector.versions.count == 5 && Set(collector.versions) == Set(versions(of: group)))
    }

    @Test func `an entry that cannot be read gives no rows`() throws {
        let stored = try state(of: try placementWithKey(), tail: [[0xff, 0xff]])
        #expect(throws: CodecError.self) { try FinalRows(of: stored, replayingOn: KeyReplica()) }
    }
}
