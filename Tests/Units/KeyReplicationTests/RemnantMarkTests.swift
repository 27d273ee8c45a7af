import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage
import Testing

@Suite("How marks judge remnants and replicas")
struct RemnantMarkTests {
    private static let name = SourceName(remnant: "r1", at: "n1")
    private static let digest = [UInt8](repeating: 1, count: 32)
    private static let late = ReplicaFixture.create("eu/acme/late", id: 2)
    private static let disabling = KeyCommand.Body.disableKey(RestoreFixture.name)
    private static let secret = HeldVersion.secret(
        ResourceID(secret: "secret/a", of: RestoreFixture.name.tenant), secret: SecretID(high: 7, low: 7), number: 1,
        value: SecretID(high: 1, low: 0), writtenAt: 1)

    private static func material(of version: KeyVersion, of _: Key, under _: Tenant?) -> [UInt8]? {
        version.wrapped.map { [$0.bytes[0]] }
    }

    /// A placement with one key. Another date gives its term another mark.
    private func placement(at time: Int64 = 1000, then bodies: [KeyCommand.Body] = []) throws -> RestoreFixture {
        let group = try RestoreFixture()
        group.time = time
        try group.accept([.raiseFeatureLevel(FeatureLevel.markedHistories)])
        try group.restore([.key(RestoreFixture.key())])
        try group.accept(bodies)
        return group
    }

    private func source(_ lost: RestoreFixture, digest: [UInt8] = digest) -> MergeSource {
        MergeSource(Self.name, digest: digest, end: lost.view.endAsSource)
    }

    private func verdict(
        on lost: RestoreFixture, with further: [HeldVersion] = [], digest: [UInt8] = digest, by serving: RestoreFixture
    ) throws -> RemnantVerdict {
        let versions = HeldVersion.all(in: lost.view.image(), digest: Self.material) + further
        let verdict = RemnantVerdict(
            on: versions, of: source(lost, digest: digest), by: serving.view,
            members: Membership(voters: (1...3).map { ReplicaID(node: $0) }), digest: Self.material)
        return try #require(verdict)
    }

    private func take(_ commands: [HistoryCommand], about lost: RestoreFixture, in serving: RestoreFixture) throws {
        let note = HistoryCommand.noteRemnant(source(lost), node: 1, region: "eu-west")
        try serving.accept(([note] + commands).map { .backup(.history($0)) })
    }

    private func merge(_ lost: RestoreFixture, into serving: RestoreFixture, isComplete: Bool = true) throws {
        let finish = HistoryCommand.finishMerge(Self.name, trail: lost.view.history.trail, isComplete: isComplete)
        try take([.beginMerge(Self.name, digest: Self.digest), finish], about: lost, in: serving)
    }

    // MARK: Verdicts

    @Test func `a secret that was deleted since keeps only a remnant without a known answer`() throws {
        let (earlier, serving) = (try placement(), try placement(then: [Self.late]))
        #expect(try verdict(on: earlier, with: [Self.secret], by: serving).allowsErasure)

        let unmarked = try RestoreFixture()
        try unmarked.restore([.key(RestoreFixture.key())])
        #expect(try verdict(on: unmarked, by: serving).allowsErasure)
        #expect(try verdict(on: unmarked, with: [Self.secret], by: serving).standing == .undecided)
    }

    @Test func `a lost write makes a source although no version is lacking`() throws {
        let (lost, serving) = (try placement(at: 2000, then: [Self.disabling]), try placement())
        let before = try verdict(on: lost, by: serving)
        #expect(before.standing == .source && before.unknown.isEmpty && !before.allowsErasure)

        try merge(lost, into: serving)
        #expect(try verdict(on: lost, with: [Self.secret], by: serving).allowsErasure)
    }

    @Test func `a merge that has left something does not let the remnant go`() throws {
        let lost = try placement(at: 2000, then: [Self.late])
        let claimed = try placement()
        try merge(lost, into: claimed)
        #expect(try verdict(on: lost, by: claimed).standing == .partlyMerged)

        let (withoutKeys, admitted) = (try placement(at: 2000), try placement())
        try merge(withoutKeys, into: admitted, isComplete: false)
        #expect(try verdict(on: withoutKeys, by: admitted).standing == .partlyMerged)
    }

    @Test func `a discard lets only the remnant with that digest go`() throws {
        let (lost, serving) = (try placement(at: 2000, then: [Self.late]), try placement())
        try take([.discard(Self.name, digest: Self.digest)], about: lost, in: serving)
        #expect(try verdict(on: lost, by: serving).allowsErasure)
        #expect(try verdict(on: lost, digest: Self.digest.map { $0 + 1 }, by: serving).standing == .source)
    }

    @Test func `rows without a key or a secret are no source`() throws {
        let empty = try RestoreFixture(level: FeatureLevel.markedHistories)
        try empty.accept([.putPolicy(ReplicaFixture.policy)])
        let serving = try placement(at: 2000)
        try #require(serving.view.history.trail.contains(empty.view.history.trail.end) == .no)
        #expect(try verdict(on: empty, by: serving).allowsErasure)
        #expect(!empty.replica.wouldLoseWrites(to: serving.rows))
    }

    @Test func `a version is known under the number that a merge has given it`() throws {
        var key = try RestoreFixture.key(versions: 2)
        var merged = KeyVersion(
            number: KeyVersionNumber(3), state: .deactivated, wrapped: dataKey(9), createdAt: 7, activatedAt: 7)
        merged.madeAs = KeyVersionNumber(2)
        key.versions.append(merged)
        let serving = try RestoreFixture(level: FeatureLevel.markedHistories)
        try serving.restore([.key(key)])

        let knowledge = [(2, 9), (2, 8), (3, 9)].map { (number: UInt32, material: UInt8) in
            let version = HeldVersion.key(key.id, KeyVersionNumber(number), createdAt: 7, digest: [material])
            return serving.view.knowledge(of: version, digest: Self.material)
        }
        #expect(knowledge == [.known, .lacking, .lacking])
        let own = HeldVersion.all(in: serving.view.image(), digest: Self.material)
        #expect(own.last == .key(key.id, KeyVersionNumber(2), createdAt: 7, digest: [9]))
    }

    @Test func `receipts wait for a remnant from its note to its erasure`() throws {
        let (lost, serving) = (try placement(at: 2000), try placement())
        #expect(!serving.view.hasRecorded(source(lost), ofNode: 1))
        try take([], about: lost, in: serving)
        #expect(serving.view.hasRecorded(source(lost), ofNode: 1))
        try serving.accept([.backup(.history(.forgetRemnant(Self.name, node: 1)))])
        #expect(!serving.view.hasRecorded(source(lost), ofNode: 1))
    }

    // MARK: Snapshots

    @Test func `a replica takes only a snapshot that has its last write`() throws {
        let (earlier, later) = (try placement(), try placement(then: [Self.late]))
        let other = try placement(at: 2000, then: [Self.late, Self.disabling])
        #expect(!earlier.replica.wouldLoseWrites(to: later.rows))
        #expect(later.replica.wouldLoseWrites(to: earlier.rows))
        #expect(later.replica.wouldLoseWrites(to: other.rows))
    }

    @Test func `rows that the group has given up for a restore do not keep a snapshot out`() throws {
        let survivor = { () throws -> RestoreFixture in
            let group = try RestoreFixture(level: FeatureLevel.markedHistories)
            try group.take(.begin(RestoreFixture.origin("x"), generation: 0, after: 0))
            try group.take(.load([RestoreFixture.tenant, .key(RestoreFixture.key())], attempt: group.attempt))
            return group
        }
        let (lagging, leader) = (try survivor(), try survivor())
        try leader.take(.abandon(attempt: leader.attempt, replacement: nil))
        while leader.stage == .discarding { try leader.take(.discard) }
        try leader.restore([.key(RestoreFixture.key(2))])

        try #require(leader.view.history.trail.contains(lagging.view.endAsSource) == .no)
        #expect(!lagging.replica.wouldLoseWrites(to: leader.rows))
    }

    // MARK: The log

    /// The rows of a group, with its last commands in the log.
    private func finalRows(of group: RestoreFixture, logging bodies: [KeyCommand.Body]) throws -> FinalRows {
        let (store, id) = (InMemoryStore(), GroupID(2))
        try store.initialize(
            StoreIdentity(cluster: [1], node: 1, incarnation: 1, store: .init(repeating: 1, count: 16)))
        let start = group.view.position
        try store.createGroup(id, membership: Membership(), at: start, label: [])
        try group.accept(bodies)
        let entries = bodies.enumerated().map { place, body in
            var entry = LogEntry(term: start.term, index: start.index.advanced(by: place + 1))
            let envelope = ProposalEnvelope(kind: .command, replica: ReplicaID(node: 1), session: 1, sequence: 1)
            entry.payload = envelope.encoded(body: KeyCommandCodec.encode(ReplicaFixture.command(body)))
            return entry
        }
        let applied = group.view.position
        let hardState = HardState(term: start.term, commit: applied.index)
        try store.append([GroupAppend(group: id, hardState: hardState, entries: entries)])
        var changes = TableChanges()
        changes.writes = group.rows.values.map { TableWrite(key: $0.key, value: $0.value) }
        changes.writes.sort { $0.key.lexicographicallyPrecedes($1.key) }
        try store.apply([GroupApply(group: id, changes: changes, applied: applied)])
        let replica = KeyReplica(view: KeyView(resourceCatalog: group.view.resourceCatalog))
        return try FinalRows(of: ReplicaState(of: id, in: store), replayingOn: replica)
    }

    @Test func `a remnant has the writes of the applied log too, and says where that begins`() throws {
        let group = try placement()
        let before = group.view.history.trail.end
        let rows = try finalRows(of: group, logging: [Self.late, Self.disabling])
        #expect(rows.trailAsSource == group.view.history.trail)
        #expect(rows.writes.map(\.place) == [group.view.history.trail.end])
        #expect(rows.logStart == before)
    }
}
