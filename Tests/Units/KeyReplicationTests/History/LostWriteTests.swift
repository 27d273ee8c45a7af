import KeyModel
import KeyReplication
import Testing

/// `lost` and `kept` begin alike. Then `kept` is recovered, and lacks the later writes of `lost`.
@Suite("The redo of lost writes in an open placement")
struct LostWriteTests {
    private let name = MarkedReplica.name
    private let lost: MarkedReplica
    private let kept: MarkedReplica

    init() throws { (lost, kept) = (try MarkedReplica(), try MarkedReplica()) }

    private func inBoth(_ body: (MarkedReplica) throws -> Void) rethrows {
        for group in [lost, kept] { try body(group) }
    }

    @Test func `a lost write is repeated once, and a kept one never`() throws {
        let shared = try lost.accept(.disableKey(name))
        try kept.accept(.disableKey(name))
        try inBoth { try $0.accept(.enableKey(name)) }
        let later = try lost.accept(.disableKey(name))
        try kept.recover()
        try kept.redo(shared)
        #expect(kept.key?.isEnabled == true)
        try kept.redo(later)
        #expect(kept.key?.isEnabled == false)
        try kept.accept(.enableKey(name))
        try kept.redo(later)
        #expect(kept.key?.isEnabled == true)
    }

    @Test func `warnings end only as the operator has seen them`() throws {
        let (first, second) = (try lost.accept(.setTags(name, [])), try lost.accept(.putPolicy(ReplicaFixture.policy)))
        try kept.recover()
        try kept.redo(first, first)
        #expect(kept.view.ledger.warnings == [first.warning])
        try kept.redo(second)
        #expect(try kept.apply(.backup(.history(.acknowledge(raised: 1)))).isRejection)
        #expect(kept.view.ledger.openWarnings == 2 && kept.view.ledger.hasLateWarnings)
        try kept.accept(.backup(.history(.acknowledge(raised: 2))))
        try kept.redo(first, second)
        #expect(kept.view.ledger.openWarnings == 0 && kept.view.ledger.warnings.isEmpty)
        #expect(!kept.view.ledger.hasLateWarnings)
    }

    @Test(arguments: [true, false])
    func `a warning keeps a placement held that awaits its sources`(narrows: Bool) throws {
        let write = try lost.accept(narrows ? .setTags(name, []) : .disableKey(name))
        try kept.recover(then: .init(redoes: true))
        let attempt = try #require(kept.view.placement?.restoration).attempt
        try kept.redo(write)
        #expect(!kept.view.ledger.hasLateWarnings)
        try kept.accept(.backup(.history(.awaitSources(attempt: attempt))))
        try kept.accept(.backup(.history(.conclude(attempt: attempt))))
        #expect(kept.view.rules.stage == (narrows ? .held : nil))
    }

    @Test func `a step spares another version of the same number, and waits for its own`() throws {
        try lost.rotate()
        let write = try lost.accept(MarkedReplica.change(.compromise))
        try kept.recover()
        try kept.rotate()
        try kept.redo(write)
        #expect(kept.states == [.compromised, .active])
        #expect(kept.view.ledger.pendingSteps == [write.steps[0]])
    }

    @Test func `a step that waits is made in the entry that adds its key`() throws {
        let other = try KeyName(parsing: "eu/acme/other")
        try lost.accept(ReplicaFixture.create("eu/acme/other", id: 2))
        let saved = try #require(lost.view.key(named: other)?.key)
        let write = try lost.accept(.disableKey(other))
        try kept.recover()
        try kept.redo(write)
        #expect(kept.view.ledger.pendingSteps == write.steps)
        try kept.accept(
            .backup(.restoration(.beginPartial(PartialRestore(backup: "b", tenant: name.tenant, key: nil)))))
        try kept.accept(.backup(.restoration(.add(saved, grants: [], backup: "b"))))
        #expect(kept.view.key(named: other)?.key.isEnabled == false)
        #expect(kept.view.ledger.pendingSteps.isEmpty)
    }

    @Test func `the change of a key with many versions is one step, which spares later versions`() throws {
        try inBoth { group in for _ in 1..<40 { try group.rotate() } }
        let write = try lost.accept(MarkedReplica.change(.compromise))
        #expect(write.steps.count == 1 && write.warning.isEmpty)
        try kept.recover()
        try kept.rotate()
        try kept.redo(write)
        #expect(kept.states == Array(repeating: .compromised, count: 40) + [.active])
    }

    @Test func `a removal destroys no version of a secret that was written since`() throws {
        try inBoth { try $0.writeSecret() }
        try kept.recover()
        try kept.writeSecret()
        // The lost side has run on beside the recovered one.
        lost.time = kept.time + Milliseconds.hour
        try kept.redo(lost.accept(MarkedReplica.secret(.destroy(MarkedReplica.secretID, nil))))
        #expect(kept.secret?.versions.map(\.isDestroyed) == [true, false])
        #expect(kept.view.ledger.openWarnings == 1)
    }

    @Test func `a secret that was not written since is removed`() throws {
        try inBoth { try $0.writeSecret() }
        try kept.recover()
        try kept.redo(lost.accept(MarkedReplica.secret(.destroy(MarkedReplica.secretID, nil))))
        #expect(kept.secret == nil && kept.view.ledger.openWarnings == 0)
    }

    @Test func `a resource that was written since stays, although the lost side has a later generation`() throws {
        let (rewritten, untouched) = (try MarkedReplica.id("login-role"), try MarkedReplica.id("login-role", "b"))
        try inBoth { group in for id in [rewritten, untouched] { try group.accept(group.put(id)) } }
        try kept.recover()
        try kept.accept(kept.put(rewritten))
        lost.time = kept.time + Milliseconds.hour
        try lost.accept(lost.put(rewritten))
        try kept.redo(lost.accept(lost.delete(rewritten)), lost.accept(lost.delete(untouched)))
        #expect(kept.view.resource(rewritten) != nil && kept.view.resource(untouched) == nil)
        #expect(kept.view.ledger.openWarnings == 1)
    }

    @Test func `a token that was renewed since is revoked`() throws {
        let token = try MarkedReplica.id("token")
        try inBoth { try $0.accept($0.put(token)) }
        try kept.recover()
        try kept.accept(kept.put(token))
        try kept.redo(lost.accept(lost.delete(token)))
        #expect(kept.view.resource(token) == nil)
    }

    @Test(arguments: [(true, false), (true, true), (false, false)])
    func `a mount goes only if it is empty and nobody was served`(isClosed: Bool, hasSecret: Bool) throws {
        let mount = try MarkedReplica.id("mount", "kv")
        try inBoth { try $0.accept($0.put(mount)) }
        if hasSecret { try kept.writeSecret() }
        try kept.recover(then: .init(redoes: isClosed))
        lost.term = 2
        try kept.redo(lost.accept(lost.delete(mount)))
        let stays = hasSecret || !isClosed
        #expect((kept.view.resource(mount) != nil) == stays)
        #expect(kept.view.ledger.openWarnings == (stays ? 1 : 0))
    }

    @Test func `no step deletes the rows of a secret`() throws {
        try kept.writeSecret()
        let rows = kept.view.image().resources.map(\.id)
        try kept.redo(LostWrite(at: nil, steps: rows.map { RedoStep(.deleteResource($0, generation: .max)) }))
        #expect(rows.count >= 2 && kept.view.image().resources.map(\.id) == rows)
    }

    @Test func `the rows and commands of a history survive their codecs`() throws {
        try lost.rotate()
        let writes = [try lost.accept(MarkedReplica.change(.compromise, of: 2)), try lost.accept(.setTags(name, []))]
        try kept.recover()
        try kept.redo(writes[0], writes[1])
        let (history, head) = (kept.view.history, try #require(kept.view.trailHead))
        #expect(history.ledger.wentBackAt > 0 && !history.ledger.pendingSteps.isEmpty)
        #expect(try HistoryLedger(bytes: history.ledger.bytes) == history.ledger)
        #expect(try Trail(bytes: history.trail.suffix(1).bytes) == history.trail.suffix(1))
        #expect(try TrailHead(bytes: head.bytes) == head)
        let source = MergeSource(SourceName(backup: "b"), digest: [1], end: history.trail.end)
        let commands: [HistoryCommand] = [
            .redo(writes), .acknowledge(raised: 3), .awaitSources(attempt: 4), .conclude(attempt: 5),
            .noteBackup(source, custodians: ["c"], time: 6),
            .finishMerge(source.name, trail: history.trail, isComplete: true),
        ]
        for command in commands.map({ ReplicaFixture.command(.backup(.history($0))) }) {
            #expect(try KeyCommandCodec.decode(KeyCommandCodec.encode(command)) == command)
        }
    }

    @Test func `two histories give one term different marks`() throws {
        inBoth { $0.term = 2 }
        kept.time += 1
        try inBoth { try $0.accept(.enableKey(name)) }
        #expect(try #require(kept.view.trailHead).contradicts(#require(lost.view.trailHead)))
        #expect(kept.view.history.trail.marks[0] == lost.view.history.trail.marks[0])
    }
}
