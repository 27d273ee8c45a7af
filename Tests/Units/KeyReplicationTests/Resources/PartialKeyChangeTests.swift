import KeyModel
import KeyReplication
import Testing

@Suite("Attachments, single tags and labels")
struct PartialKeyChangeTests {
    private let name = RestoreFixture.name
    private let id = KeyID(high: 0, low: 1)
    private let wrapped = ReplicaFixture.wrap(.tenantKey(.first))

    private func creation(attaching kinds: [UInt32]) -> KeyCommand.Body {
        var command = KeyCommand.CreateKey(id: id, name: name, algorithm: .aes256, wrapped: wrapped)
        command.attachments = kinds.map { KeyAttachment(kind: ResourceKindNumber($0), body: [1]) }
        return .createKey(command)
    }

    @Test func `a credential cannot avoid its approval by coming with a key`() throws {
        let group = try RestoreFixture.withTenant()
        #expect(try group.refusal(of: creation(attaching: [2, 4])) == .malformedResource)
        #expect(group.key == nil)
        #expect(group.view.resourceCount(of: ResourceKindNumber(2)) == 0)
    }

    @Test func `a description goes with the last version of its key`() throws {
        let group = try RestoreFixture.withTenant()
        let schedule = LifecycleCommand.StateChange.scheduleDestruction(wait: 1, evenIfUsed: true)
        try group.accept([creation(attaching: [2]), .lifecycle(.changeState(name, version: nil, schedule))])
        #expect(group.view.resourceCount(of: ResourceKindNumber(2)) == 1)
        try group.accept([.lifecycle(.changeState(name, version: nil, .destroy(evenIfUsed: true)))])
        #expect(group.view.resourceCount(of: ResourceKindNumber(2)) == 0)
        let late = Resource(ResourceID(kind: ResourceKindNumber(2), attachedTo: id, of: name.tenant), body: [2])
        #expect(try group.refusal(of: .resources([.put(late, expectedGeneration: 0)])) == .versionInState)
    }

    @Test func `a certificate goes with its version, and requires one`() throws {
        let group = try RestoreFixture.withTenant()
        let kind = ResourceKindNumber(38)
        let ids = (1...3).map { ResourceID(kind: kind, tenant: name.tenant, name: "\(id)/\($0)") }
        let puts = ids.map { KeyCommand.Body.resources([.put(Resource($0, body: [1]), expectedGeneration: 0)]) }
        try group.accept([
            creation(attaching: [37]), .rotateKey(name, expected: 1, wrapped: wrapped),
            .activateVersion(name, KeyVersionNumber(2)), puts[0], puts[1],
            .lifecycle(.changeState(name, version: .first, .scheduleDestruction(wait: 1, evenIfUsed: true))),
        ])
        #expect(group.view.resourceCount(of: kind) == 2)
        try group.accept([.lifecycle(.changeState(name, version: .first, .destroy(evenIfUsed: true)))])
        #expect(ids.map { group.view.resource($0) != nil } == [false, true, false])
        #expect(group.view.resourceCount(of: ResourceKindNumber(37)) == 1)
        #expect(try group.refusal(of: puts[0]) == .versionInState)
        #expect(try group.refusal(of: puts[2]) == .versionInState)
    }

    @Test func `cancelling does not disable a key that has a version in use`() throws {
        let group = try RestoreFixture.withTenant()
        try group.accept([
            creation(attaching: []), .rotateKey(name, expected: 1, wrapped: wrapped),
            .activateVersion(name, KeyVersionNumber(2)),
            .lifecycle(.changeState(name, version: .first, .scheduleDestruction(wait: 1, evenIfUsed: true))),
        ])
        #expect(try group.refusal(of: .lifecycle(.cancelAndDisable(name))) == .keyStateForbidsChange)
        #expect(group.key?.isEnabled == true)
    }

    @Test func `nothing of it is accepted while a program of an earlier release may hold the placement`() throws {
        let group = try RestoreFixture(level: FeatureLevel.keyLifecycle)
        var grant = Grant(principal: group.principal, actions: [.encrypt], expiresAt: Grant.noEnd)
        grant.label = Grant.Label(name: "a", retiringPrincipal: "")
        let commands: [KeyCommand.Body] = [
            .changeTags(name, TagChange()), .lifecycle(.cancelAndDisable(name)), .access(.createGrant(name, grant)),
            .rotateKey(name, expected: 1, wrapped: wrapped, cause: .policy),
        ]
        for command in commands { #expect(try group.refusal(of: command) == .upgradeNotFinished) }
    }
}
