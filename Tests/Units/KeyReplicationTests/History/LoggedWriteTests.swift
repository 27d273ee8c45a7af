import KeyModel
import KeyReplication
import Testing

@Suite("The writes in the log of a remnant")
struct LoggedWriteTests {
    private let name = MarkedReplica.name

    @Test(arguments: [true, false])
    func `they have the places and steps of their records`(knowsOutcomes: Bool) throws {
        let group = try MarkedReplica(versions: 2)
        group.hasIdempotencyKeys = knowsOutcomes
        let alias = try MarkedReplica.id("alias")
        try group.accept(group.put(alias))
        try group.writeSecret()
        group.term = 2
        let bodies = [
            MarkedReplica.schedule(1), .disableKey(name), group.delete(alias),
            MarkedReplica.secret(.destroy(MarkedReplica.secretID, VersionSet(1...1))),
        ]
        let expected = try bodies.map { try group.accept($0) }
        #expect(try group.loggedWrites() == expected)
    }

    @Test func `a step that a later write has undone does not count`() throws {
        let group = try MarkedReplica(versions: 2)
        for body in [.disableKey(name), .enableKey(name), MarkedReplica.schedule(1)] { try group.accept(body) }
        let cancel = try group.accept(MarkedReplica.change(.cancelDestruction))
        let writes = try group.loggedWrites()
        #expect(writes.map(\.place) == [cancel.place])
        #expect(writes.first?.steps == [] && writes.first?.warning.contains("eu/acme/orders") == true)
    }

    @Test func `a refused step does not count although its outcome is forgotten`() throws {
        let group = try MarkedReplica()
        let alias = try MarkedReplica.id("alias")
        try group.accept(group.put(alias))
        group.hasIdempotencyKeys = false
        #expect(try group.apply(MarkedReplica.schedule(1)).isRejection)
        #expect(try group.apply(.resources([.delete(alias, expectedGeneration: .max)])).isRejection)
        try group.accept(.enableKey(name))
        #expect(try group.loggedWrites() == [])
    }

    @Test func `a refusal and a repetition do not warn`() throws {
        let group = try MarkedReplica()
        #expect(try group.apply(.deletePolicy(name: "absent")).isRejection)
        try group.apply(.putPolicy(ReplicaFixture.policy), request: 1)
        let place = group.lastMark?.place
        try group.apply(.putPolicy(ReplicaFixture.policy), request: 1)
        try group.accept(.enableKey(name))
        let writes = try group.loggedWrites()
        #expect(writes.map(\.place) == [place])
        #expect(writes.first?.warning.contains("policy p was stored") == true)
    }

    @Test func `a write whose record has expired still warns`() throws {
        let group = try MarkedReplica()
        let write = try group.accept(.setTags(name, []))
        group.time += KeyStateMachine.idempotencyRetention
        for _ in 0..<64 { try group.accept(.enableKey(name)) }
        #expect(try group.loggedWrites().map(\.place) == [write.place])
    }
}
