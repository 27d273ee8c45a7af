import KeyModel
import KeyReplication
import Testing

@Suite("The labels of key pairs")
struct PairLabelTests {
    private let group: RestoreFixture
    private let tenant = RestoreFixture.name.tenant

    init() throws { group = try RestoreFixture.withTenant(level: FeatureLevel.pairLabels) }

    private func create(_ name: String, id: UInt64, label: String? = nil) throws -> KeyCommand.Body {
        var command = KeyCommand.CreateKey(
            id: KeyID(high: 0, low: id), name: try KeyName(parsing: "eu/acme/\(name)"), algorithm: .aes256,
            wrapped: ReplicaFixture.wrap(.tenantKey(.first)))
        if let label {
            let body = PairAttributes(label: Array(label.utf8)).body
            command.attachments = [KeyAttachment(kind: .pairAttributes, body: body)]
        }
        return .createKey(command)
    }

    private func key(_ id: UInt64) throws -> Key { try #require(group.view.key(KeyID(high: 0, low: id))).key }

    private func put(_ attributes: PairAttributes, on id: UInt64) throws -> ResourceChange {
        let row = PairAttributes.id(of: try key(id))
        return .put(Resource(row, body: attributes.body), expectedGeneration: group.generation(of: row))
    }

    private func relabel(_ id: UInt64, _ label: String) throws -> KeyCommand.Body {
        var edit = PairEdit()
        edit.label = Array(label.utf8)
        var rows = group.view.labels
        return .resources([try put(edit.applied(to: key(id), in: &rows), on: id)])
    }

    private func delete(_ id: UInt64) throws -> KeyCommand.Body {
        let change = LifecycleCommand.StateChange.scheduleDestruction(wait: 7 * Milliseconds.day, evenIfUsed: true)
        return .lifecycle(.changeState(try key(id).name, version: nil, change))
    }

    private func labels(_ ids: UInt64...) throws -> [String] {
        var rows = group.view.labels
        return try ids.map { String(decoding: rows.label(of: try key($0)), as: UTF8.self) }
    }

    @Test func `a change of a label is not lost in silence`() throws {
        try group.accept([create("a", id: 1, label: "Live")])
        let change = KeyCommand(try relabel(1, "Retired"), header: CommandHeader(proposedAt: 1, principal: "p"))
        #expect(Redo(of: change, key: nil).narrows)

        let kind = try #require(ResourceCatalog.shipped.kind(.pairAttributes))
        let row = PairAttributes.id(of: try key(1))
        func verdict(on label: String) -> ResourceMerge {
            ResourceMerge(
                Resource(row, body: PairAttributes(label: Array(label.utf8)).body), of: kind, now: 1,
                number: { $1 }, isMountNew: { _ in false }, find: group.view.resource)
        }
        #expect(verdict(on: "Live") == .unneeded && verdict(on: "Retired") == .list)
    }

    @Test func `a label is refused if another key has it, also within one commit and after a restart`() throws {
        let refusals = try group.apply([
            create("a", id: 1, label: "Root CA"), create("b", id: 2, label: "Root CA"), create("c", id: 3),
            create("d", id: 4, label: "c"), create("e", id: 5, label: "root ca"),
        ])
        #expect(refusals == [nil, .labelTaken, nil, .labelTaken, nil])
        #expect(try group.apply([relabel(3, "x"), relabel(5, "x")]) == [nil, .labelTaken])
        group.restart()
        #expect(try group.apply([relabel(5, "x"), relabel(5, "Root CA")]) == [.labelTaken, .labelTaken])
        #expect(try labels(1, 3, 5) == ["Root CA", "x", "root ca"])
    }

    @Test func `a new label frees the former one, even if that is the name`() throws {
        try group.accept([create("web", id: 1), create("next", id: 2)])
        try group.accept([relabel(1, "old"), relabel(2, "web")])
        #expect(try labels(1, 2) == ["old", "web"] && key(1).name.key == "web")
        #expect(try group.refusal(of: relabel(1, "")) == .labelTaken)
    }

    @Test(arguments: [nil, "signer"])
    func `a deleted key gives its label up, and does not take it back`(label: String?) throws {
        try group.accept([create("signer", id: 1, label: label)])
        try group.accept([delete(1), create("signer-2", id: 2, label: "signer")])
        try group.accept([.lifecycle(.changeState(key(1).name, version: nil, .cancelDestruction))])
        let displaced = "signer~\(try key(1).id)"
        #expect(try labels(1, 2) == [displaced, "signer"])
        #expect(try group.refusal(of: relabel(2, displaced)) == .labelTaken)

        var edit = PairEdit()
        edit.showsPublicKey = false
        var rows = group.view.labels
        try group.accept([.resources([put(edit.applied(to: key(1), in: &rows), on: 1)])])
        #expect(try labels(1, 2) == [displaced, "signer"])
    }

    @Test func `a key that is created under a name does not take that label`() throws {
        try group.accept([create("a", id: 1, label: "web"), create("web", id: 2)])
        #expect(try labels(1, 2) == ["web", "web~\(key(2).id)"])
    }

    @Test func `the restore of a tenant keeps restrictions, and takes no label away`() throws {
        try group.accept([create("a", id: 1, label: "Web"), create("b", id: 2), create("c", id: 3)])
        try group.take(.beginPartial(PartialRestore(backup: "b", tenant: tenant, key: nil)))
        let taken = try put(PairAttributes(label: Array("Web".utf8), restrictions: .noVerifying), on: 2)
        try group.take(.addResources([taken, put(PairAttributes(label: Array("Mail".utf8)), on: 3)], backup: "b"))
        var rows = group.view.labels
        #expect(try labels(1, 2, 3) == ["Web", "b", "Mail"])
        #expect(rows.attributes(of: try key(2)).restrictions == .noVerifying)
    }

    @Test func `no edit gets past a restriction`() throws {
        try group.accept([create("a", id: 1)])
        try group.accept([.resources([put(PairAttributes(restrictions: [.unmodifiable, .lastingPublicKey]), on: 1)])])
        var edits = [PairEdit](repeating: PairEdit(), count: 4)
        edits[0].label = [65]
        edits[1].subject = [65]
        edits[2].objectID = [65]
        edits[3].showsPublicKey = false
        let pair = try key(1)
        var rows = group.view.labels
        for edit in edits { #expect((try? edit.applied(to: pair, in: &rows)) == nil) }
        #expect((try? PairEdit().applied(to: pair, in: &rows)) != nil)
    }

    @Test func `no label is stored below its feature level`() throws {
        let older = try RestoreFixture.withTenant(level: FeatureLevel.pairLabels - 1)
        #expect(try older.refusal(of: create("a", id: 1, label: "A")) == .upgradeNotFinished)
    }
}
