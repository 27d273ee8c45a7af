import KeyModel
import KeyReplication
import Testing

@Suite("The marks of the records of changes")
struct ChangeMarkTests {
    private let name = MarkedReplica.name
    private let id = MarkedReplica.key

    @Test func `a write has its place, and a refusal, a repetition and housekeeping have none`() throws {
        let group = try MarkedReplica()
        group.term = 2
        try group.apply(.disableKey(name), request: 1)
        let end = group.view.history.trail.end
        #expect(end?.number == 2)
        #expect(group.lastMark == ChangeMark(at: end, Redo(steps: [RedoStep(.disableKey(id))])))
        try group.apply(.disableKey(name), request: 1)
        #expect(group.lastMark == .unwritten)
        #expect(try group.apply(.deletePolicy(name: "absent")).isRejection)
        #expect(group.lastMark == .unwritten)
        try group.accept(.maintenance(.tick(1)))
        #expect(group.lastMark == .unwritten)
        #expect(group.view.history.trail.end == end)
    }

    @Test func `no record has a mark below the feature level`() throws {
        let group = try MarkedReplica(level: FeatureLevel.markedHistories - 1)
        try group.accept(.disableKey(name))
        #expect(group.lastMark == nil)
        #expect(try group.loggedWrites().isEmpty)
    }

    @Test func `what no step repeats narrows, and what only permits is harmless`() throws {
        let group = try MarkedReplica(versions: 2)
        let narrowing: [KeyCommand.Body] = [
            .putPolicy(ReplicaFixture.policy), .deletePolicy(name: "p"), .setTags(name, []),
            .lifecycle(.setFloor(name, KeyVersionNumber(2))),
            .access(.setLimit(RateLimit(scope: .tenant, subject: "acme", rate: 1, burst: 1))),
        ]
        for body in narrowing { #expect(try group.redo(of: body) == .narrowing, "\(body)") }
        for body in [.enableKey(name), ReplicaFixture.create("eu/acme/other", id: 2)] {
            #expect(try group.redo(of: body) == .harmless)
        }
    }

    @Test func `steps name the versions that the command has changed, with their dates`() throws {
        let group = try MarkedReplica(versions: 3)
        let dates = try #require(group.key).versions.map(\.createdAt)
        let step = { (number: Int, kind: RepeatedChange.VersionChange) in
            let change = RepeatedChange.changeVersion(id, KeyVersionNumber(UInt32(number)), kind, at: group.time)
            return RedoStep(change, versionCreatedAt: dates[number - 1])
        }
        #expect(try group.accept(MarkedReplica.schedule(1)).steps == [step(1, .scheduledForDestruction)])
        #expect(try group.accept(MarkedReplica.change(.destroy(evenIfUsed: true))).steps == [step(1, .destroyed)])
        #expect(try group.accept(MarkedReplica.change(.compromise)).steps == [3, 2].map { step($0, .compromised) })
        try group.accept(MarkedReplica.schedule())
        let cancelled = try group.redo(of: MarkedReplica.change(.cancelDestruction, of: 3))
        #expect(cancelled?.narrows == true)
        #expect(cancelled?.cancellation == Redo.Cancellation(key: id, version: KeyVersionNumber(3)))
    }

    @Test func `logins are routine, and their revocations are steps`() throws {
        let group = try MarkedReplica()
        let token = try MarkedReplica.id("token")
        #expect(try group.redo(of: group.put(token)) == .routine)
        #expect(try group.redo(of: group.put(token)) == .routine)
        #expect(
            try group.redo(of: group.delete(token)) == Redo(steps: [RedoStep(.deleteResource(token, generation: .max))])
        )
        let lease = try MarkedReplica.id("lease")
        group.principal = "node/n1"
        #expect(try group.redo(of: group.put(lease)) == .routine)
        #expect(try group.redo(of: group.delete(lease)) == .routine)
    }

    @Test func `a new login method only permits, and new terms narrow`() throws {
        let group = try MarkedReplica()
        let method = try MarkedReplica.id("login-method")
        #expect(try group.redo(of: group.put(method)) == .harmless)
        #expect(try group.redo(of: group.put(method)) == .narrowing)
    }

    @Test func `a redo has the steps and warnings that it has repeated`() throws {
        let group = try MarkedReplica()
        let step = RedoStep(.disableKey(id))
        try group.redo(LostWrite(at: nil, steps: [step]), LostWrite(at: nil, warning: "a policy"))
        #expect(group.lastMark?.redo == Redo(steps: [step], narrows: true))
        try group.recover(then: .init(redoes: true))
        let attempt = try #require(group.view.placement?.restoration).attempt
        #expect(
            try group.redo(of: .backup(.restoration(.redo([step.change], attempt: attempt)))) == Redo(steps: [step]))
    }
}
