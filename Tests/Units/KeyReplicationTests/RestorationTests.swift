import Cluster
import Identity
import KeyModel
import KeyReplication
import Testing

@Suite("The stages of a restore, on stored rows")
struct RestorationTests {
    private let name = RestoreFixture.name
    private let id = KeyID(high: 0, low: 1)
    private let held = Restoration.Opening(holds: true)

    private var grant: Grant {
        var grant = Grant(principal: "spiffe://d/till", actions: [.decrypt], expiresAt: 4_107_542_400_000)
        grant.id = "g1"
        grant.issuer = "spiffe://d/operator/ann"
        return grant
    }

    private func replacement(_ backup: String, index: UInt64 = 100) -> Restoration.Replacement {
        Restoration.Replacement(backup: backup, position: RestoreFixture.origin(backup, index: index).position)
    }

    private func redoing(_ key: Key, _ changes: [RepeatedChange]) throws -> RestoreFixture {
        let group = try RestoreFixture()
        try group.restore([.key(key), .grant(id, grant)], then: .init(redoes: true))
        try group.take(.redo(changes, attempt: group.attempt), .finishRedo(attempt: group.attempt))
        return group
    }

    @Test func `the steps need their feature level`() throws {
        let group = try RestoreFixture(level: FeatureLevel.keyLifecycle)
        #expect(
            try group.refusal(ofStep: .begin(RestoreFixture.origin("x"), generation: 1, after: 0))
                == .upgradeNotFinished)
    }

    @Test func `an attempt that was taken over writes nothing more`() throws {
        let group = try RestoreFixture()
        let origin = RestoreFixture.origin("x")
        try group.take(.begin(origin, generation: 7, after: 0))
        let first = group.attempt
        #expect(group.view.placement?.generation == 7)
        #expect(try group.refusal(ofStep: .begin(origin, generation: 7, after: 0)) == .restoreTakenOver)
        let other = RestoreStep.begin(RestoreFixture.origin("y"), generation: 7, after: first)
        #expect(try group.refusal(ofStep: other) == .anotherRestoreUnfinished)
        try group.take(.begin(origin, generation: 0, after: first))
        #expect(try group.refusal(ofStep: .load([], attempt: first)) == .restoreTakenOver)
        #expect(try group.refusal(ofStep: .finish(.init(), attempt: first)) == .restoreTakenOver)
        #expect(try group.refusal(of: .backup(.finishRestore)) == .restoreTakenOver)
    }

    @Test func `a placement opens only after its redo and its hold`() throws {
        let group = try RestoreFixture()
        try group.restore([.key(RestoreFixture.key())], then: .init(redoes: true, holds: true))
        #expect(try group.refusal(of: .enableKey(name)) == .placementAwaitsRedo)
        #expect(try group.refusal(ofStep: .open(attempt: group.attempt)) == .restoreInAnotherStage)
        try group.take(.finishRedo(attempt: group.attempt))
        #expect(try group.refusal(of: .maintenance(.destroyDue(name))) == .placementHeld)
        #expect(try group.refusal(of: .disableKey(name)) == nil)
        try group.take(.open(attempt: group.attempt))
        #expect(group.stage == nil)
        #expect(try group.refusal(ofStep: .abandon(attempt: 0, replacement: nil)) == .noRestoreUnderWay)
    }

    @Test func `rows are discarded alike by a replica that restarts in between`() throws {
        let keys = try (1...2100).map { BackupItem.key(try RestoreFixture.key($0, named: "k\($0)")) }
        let items = keys + [.grant(id, grant), .policy(ReplicaFixture.policy), .usage(KeyUsage(key: id))]
        let groups = try [RestoreFixture(), RestoreFixture()]
        for group in groups {
            try group.restore(items, then: held)
            try group.take(.abandon(attempt: group.attempt, replacement: nil))
            #expect(group.stage == .discarding)
        }
        groups[1].restart()
        for group in groups {
            let begin = RestoreStep.begin(RestoreFixture.origin("y"), generation: 0, after: group.attempt)
            #expect(try group.refusal(ofStep: begin) == .placementBeingDiscarded)
            try group.take(.discard)
            #expect(group.stage == nil && group.view.keyCount == 0 && group.view.tenants.isEmpty)
            #expect(group.view.image().grants.isEmpty && group.view.policies.policies.isEmpty)
            try group.restore([.key(RestoreFixture.key())])
            group.expectViewOfRows()
        }
        let areEqual = groups[0].rows.values == groups[1].rows.values
        #expect(areEqual)
    }

    @Test(arguments: [(UInt64(10), false), (1001, true)])
    func `a discard leaves the freeing of many keys to the background`(count: UInt64, isHandedOut: Bool) throws {
        let group = try RestoreFixture()
        try group.restore((1...count).map { .key(try RestoreFixture.key($0, named: "k\($0)")) }, then: held)
        try group.take(.abandon(attempt: group.attempt, replacement: nil))
        #expect(group.view.keyCount == 0)
        #expect((group.replica.takeRelease() != nil) == isHandedOut)
        #expect(group.replica.takeRelease() == nil)
    }

    @Test func `a second discard removes rows that stand before where the first one ended`() throws {
        let group = try RestoreFixture()
        for number: UInt64 in [9, 1] {
            let key = try RestoreFixture.key(number, named: "k\(number)")
            try group.restore([.key(key), .usage(KeyUsage(key: key.id))], then: held)
            try group.take(.abandon(attempt: group.attempt, replacement: nil))
            let kinds: [RowKey.Kind] = [.key, .keyNames, .usage]
            let firstBytes = Set(group.rows.values.keys.map { $0[0] })
            let isLeft = kinds.contains { firstBytes.contains($0.rawValue) }
            #expect(group.stage == nil && !isLeft)
        }
    }

    @Test func `a discard and the next restore give the same rows in one commit as in many`() throws {
        let old = try [RestoreFixture.key(versions: 3), RestoreFixture.key(2, named: "gone")].map(BackupItem.key)
        let new = try [RestoreFixture.key(createdAt: 9), RestoreFixture.key(3, named: "gone")]
        let groups = try [RestoreFixture(), RestoreFixture()]
        for group in groups {
            try group.restore(old + [.grant(id, grant), .usage(KeyUsage(key: id))], then: held)
            let attempt = group.nextIndex + 1
            let steps: [RestoreStep] = [
                .abandon(attempt: group.attempt, replacement: replacement("y")),
                .begin(RestoreFixture.origin("y"), generation: 0, after: 0),
                .load([RestoreFixture.tenant] + new.map(BackupItem.key), attempt: attempt),
                .finish(.init(), attempt: attempt),
            ]
            let bodies = steps.map { KeyCommand.Body.backup(.restoration($0)) }
            for batch in group === groups[0] ? [bodies] : bodies.map({ [$0] }) { try group.accept(batch) }
            group.expectViewOfRows()
            #expect(group.view.image().keys == new.reversed() && group.view.image().grants.isEmpty)
            #expect(group.view.openEpochs.map(\.tenantKeys) == [1])
        }
        let areEqual = groups[0].rows.values == groups[1].rows.values
        #expect(areEqual)
    }

    @Test func `a recovery yields only to a backup that is not behind it, and stays closed for that`() throws {
        let group = try RestoreFixture()
        try group.restore([.key(RestoreFixture.key())])
        try group.take(.close(RestoreFixture.origin(""), held))
        for behind in [nil, replacement("y", index: 99)] {
            #expect(
                try group.refusal(ofStep: .abandon(attempt: group.attempt, replacement: behind))
                    == .recoveryAheadOfBackup)
        }
        try group.take(.abandon(attempt: group.attempt, replacement: replacement("y")))
        #expect(group.stage == .loading && group.view.keyCount == 0)
        #expect(
            try group.refusal(ofStep: .begin(RestoreFixture.origin("z"), generation: 0, after: 0))
                == .anotherRestoreUnfinished)
    }

    @Test func `one approval covers a replacement from its first entry to its last`() throws {
        let group = try RestoreFixture()
        let keys = [ApproverKey(), ApproverKey()]
        let members = zip(["bob", "cleo"], keys).map {
            Approver(principal: "spiffe://d/\($0)", publicKey: $1.publicKey)
        }
        let approvers = ApproverSet(members: members, required: 1, cluster: [UInt8](repeating: 7, count: 16), group: 2)
        try group.restore([.key(RestoreFixture.key()), .approvers(approvers)])
        try group.take(.close(RestoreFixture.origin(""), held))
        let replace = RestoreStep.abandon(attempt: group.attempt, replacement: replacement("y"))
        #expect(try group.refusal(ofStep: replace) == .approvalPending)
        let request = try #require(group.view.approvalRequests.last)
        let signature = try keys[0].sign(request.text, approving: true)
        let vote = ApprovalVote(publicKey: keys[0].publicKey, approves: true, signature: signature)
        try group.accept([.access(.vote(request: request.id, vote))])
        try group.take(replace, .begin(RestoreFixture.origin("y"), generation: 0, after: 0))
        #expect(group.view.approvers == approvers)
    }

    @Test func `a held placement with a new key is not given up`() throws {
        let group = try RestoreFixture()
        try group.restore([], then: held)
        try group.accept([ReplicaFixture.create("eu/acme/new", id: 5)])
        #expect(try group.refusal(ofStep: .abandon(attempt: group.attempt, replacement: nil)) == .restoreHasNewKeys)
    }

    @Test func `a wrap that was made before a replacement is refused after it`() throws {
        let group = try RestoreFixture()
        try group.restore([.key(RestoreFixture.key())], then: held)
        let wrapGuard = group.view.wrapGuard
        #expect(try group.apply([.maintenance(.rewrap([]))], expected: wrapGuard) == [nil])
        try group.take(.abandon(attempt: group.attempt, replacement: replacement("x")))
        try group.restore([.key(RestoreFixture.key())])
        let rotation = KeyCommand.Body.rotateKey(name, expected: 1, wrapped: ReplicaFixture.wrap(.tenantKey(.first)))
        let late = [.maintenance(.rewrap([])), ReplicaFixture.create("eu/acme/late", id: 5), rotation]
        #expect(
            try group.apply(late, expected: wrapGuard) == [.restoreTakenOver, .restoreTakenOver, .restoreTakenOver])
    }

    @Test func `a redo disables, revokes, and passes over what is not there`() throws {
        let changes: [RepeatedChange] = [
            .disableKey(KeyID(high: 9, low: 9)), .disableKey(id), .revokeGrant(id, id: "g1"),
            .changeVersion(id, .first, .compromised, at: 600),
            .changeVersion(id, KeyVersionNumber(2), .destroyed, at: 700),
            .changeVersion(id, KeyVersionNumber(9), .destroyed, at: 700),
            .changeVersion(id, nil, .deactivated, at: 800),
        ]
        let group = try redoing(RestoreFixture.key(versions: 3), changes + changes)
        #expect(group.key?.isEnabled == false && group.view.grants(on: name).isEmpty)
        #expect(group.states == [.compromised, .suspended, .deactivated])
        #expect(group.key?.versions.map(\.returned?.destroyedAt) == [nil, 700, nil])
        #expect(changes.map { RepeatedChange(text: $0.text) } == changes)
    }

    @Test func `a destruction without a version spares those that did not wait for it`() throws {
        let destruction = RepeatedChange.changeVersion(id, nil, .destroyed, at: 700)
        let schedule = RepeatedChange.changeVersion(id, .first, .scheduledForDestruction, at: 600)
        #expect(try redoing(RestoreFixture.key(versions: 2), [schedule, destruction]).states == [.suspended, .active])
        #expect(try redoing(RestoreFixture.key(versions: 2), [destruction]).states == [.suspended, .suspended])
    }

    @Test func `a rotation does not reopen a version that a redo has disabled`() throws {
        let group = try redoing(RestoreFixture.key(), [.changeVersion(id, nil, .destroyed, at: 700)])
        let generation = try #require(group.key).generation
        try group.accept([
            .rotateKey(name, expected: generation, wrapped: ReplicaFixture.wrap(.tenantKey(.first))),
            .activateVersion(name, KeyVersionNumber(2)),
        ])
        #expect(group.states == [.suspended, .active])
    }
}
