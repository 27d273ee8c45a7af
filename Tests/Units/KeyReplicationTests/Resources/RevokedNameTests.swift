import KeyModel
import KeyReplication
import Testing

@Suite("The names that one placement revokes")
struct RevokedNameTests {
    private static let ann = "spiffe://d/tenant/acme/user/ann"

    private static func revoking(_ name: String = ann, in view: KeyView, at time: Int64) throws -> KeyCommand.Body {
        let count = view.resourceCount(of: .revokedName)
        let edit = try RevocationEdit(revoking: name, reason: "left", now: time, count: count, read: view.resource)
        return .resources(edit.changes)
    }

    private static func lifting(_ name: String = ann, in view: KeyView, at time: Int64) -> KeyCommand.Body {
        let lifts = view.resources(.all(.liftedName), limit: .max)
        return .resources(RevocationEdit(lifting: name, now: time, lifts: lifts, read: view.resource).changes)
    }

    @Test func `a placement below the level accepts neither the row nor its redo`() throws {
        let group = try RestoreFixture(level: FeatureLevel.safeRestores)
        #expect(try group.refusal(of: Self.revoking(in: group.view, at: 5)) == .upgradeNotFinished)
        try group.restore([], then: .init(redoes: true))
        let step = RestoreStep.redo([.revokeName(Self.ann, at: 5)], attempt: group.attempt)
        #expect(try group.refusal(ofStep: step) == .upgradeNotFinished)
    }

    @Test func `a backup has the revocation with its reason and its date`() throws {
        let source = try RestoreFixture(level: FeatureLevel.revokedNames)
        try source.accept([Self.revoking(in: source.view, at: 77)])
        let target = try RestoreFixture(level: FeatureLevel.revokedNames)
        try target.restore(source.backup().filter { $0.resourceID != nil })
        #expect(target.view.revocations == [Revocation(subject: Self.ann, reason: "left", revokedAt: 77)])
        #expect(target.view.revocation(of: Self.ann + "e") == nil)
    }

    @Test(arguments: [true, false])
    func `a lost revocation is repeated from its record and from a log`(isFromLog: Bool) throws {
        let lost = try MarkedReplica()
        let write = try lost.accept(Self.revoking(in: lost.view, at: lost.time))
        #expect(write.warning.isEmpty)
        let survivor = try MarkedReplica()
        try survivor.recover()
        try survivor.redo(isFromLog ? try #require(try lost.loggedWrites().last) : write)
        #expect(survivor.view.revocations.map(\.subject) == [Self.ann])
    }

    @Test func `a lost revocation that was lifted in its own history is not repeated`() throws {
        let lost = try MarkedReplica()
        let revocation = try #require(try lost.redo(of: Self.revoking(in: lost.view, at: lost.time)))
        let lift = try #require(try lost.redo(of: Self.lifting(in: lost.view, at: lost.time)))
        #expect(try lost.loggedWrites() == [])
        #expect(lift.isHarmless && Redo(text: lift.text) == lift)
        #expect(Redo.netted([revocation, lift, revocation]).map(\.steps.count) == [0, 0, 1])
    }

    @Test(arguments: [(lostAfterLift: false, isRevoked: false), (lostAfterLift: true, isRevoked: true)])
    func `a lift outweighs only the lost revocations before it`(lostAfterLift: Bool, isRevoked: Bool) throws {
        let lost = try MarkedReplica()
        let write = try lost.accept(Self.revoking(in: lost.view, at: lostAfterLift ? 900 : 100))
        let survivor = try MarkedReplica()
        try survivor.recover()
        try survivor.accept(Self.revoking(in: survivor.view, at: 200))
        try survivor.accept(Self.lifting(in: survivor.view, at: 300))
        try survivor.redo(write)
        #expect((survivor.view.revocation(of: Self.ann) != nil) == isRevoked)
    }

    @Test func `a clock that is behind does not hide a revocation behind an earlier lift`() throws {
        let group = try MarkedReplica()
        try group.accept(Self.revoking(in: group.view, at: 500))
        try group.accept(Self.lifting(in: group.view, at: 9000))
        try group.accept(Self.revoking(in: group.view, at: 100))
        #expect(group.view.revocation(of: Self.ann)?.revokedAt == 9001)
    }

    @Test func `a merge adds a revocation, unless it was lifted since`() throws {
        let entry = Revocation(subject: Self.ann, reason: "left", revokedAt: 100)
        let saved = Resource(Revocation.id(of: Self.ann), body: entry.body)
        let kind = try #require(ResourceCatalog.shipped.kind(.revokedName))
        let group = try RestoreFixture.merging()
        func verdict() -> ResourceMerge {
            ResourceMerge(
                saved, of: kind, now: 1, number: { _, _ in nil }, isMountNew: { _ in false }, find: group.view.resource)
        }
        let addition = MergeStep.resources([.put(saved, expectedGeneration: 0)])
        #expect(verdict() == .add(saved))
        #expect(try group.refusal(ofMerge: addition) == nil)
        #expect(group.view.revocations == [entry])

        try group.accept([Self.lifting(in: group.view, at: 200)])
        #expect(verdict() == .unneeded)
        #expect(try group.refusal(ofMerge: addition) == nil)
        #expect(group.view.revocations == [])
    }

    @Test func `the list and the lifts have limits`() throws {
        #expect(throws: KMSError.self) {
            try RevocationEdit(revoking: Self.ann, reason: "", now: 1, count: Revocation.most, read: { _ in nil })
        }
        let group = try RestoreFixture(level: FeatureLevel.revokedNames)
        for number in 0...Lift.most {
            try group.accept([Self.revoking("\(Self.ann)\(number)", in: group.view, at: 1)])
            try group.accept([Self.lifting("\(Self.ann)\(number)", in: group.view, at: 2)])
        }
        #expect(group.view.resourceCount(of: .liftedName) == Lift.most)
        #expect(group.view.resource(Revocation.id(.liftedName, of: "\(Self.ann)0")) == nil)
    }

    @Test func `the longest name fits into the mark of its record`() throws {
        let name = "spiffe://d/" + String(repeating: "a", count: 501)
        let redo = Redo(steps: [RedoStep(.revokeName(name, at: Milliseconds.latest))])
        #expect(redo.fitted() == redo && Redo(text: redo.text) == redo)
        #expect(RepeatedChange(text: "revoke-name sha256:\(String(repeating: "0", count: 64)) 1") == nil)
    }

    @Test(
        arguments: [
            ("spiffe://d/tenant/acme/user/ann", "spiffe://d/tenant/*"),
            ("spiffe://d/eu/tenant/acme", "spiffe://d/eu/tenant/*"),
            ("spiffe://d/tenant/*/user/*", nil), ("spiffe://tenant/workload/a", nil),
            ("spiffe://d/workload/tenant", nil),
            ("node/tenant/a/b/tenant/c", nil),
        ] as [(String, String?)])
    func `a tenant is found in a name, and taken out of it`(name: String, hidden: String?) {
        #expect(PrincipalPattern.namesTenant(name) == (hidden != nil))
        #expect(PrincipalPattern.withoutTenant(name) == hidden ?? name)
    }
}
