import KeyModel
import KeyReplication
import Testing

@Suite("Merging the keys of a source")
struct KeyMergeTests {
    private typealias Group = RestoreFixture
    private let id = KeyID(high: 0, low: 1)

    @Test func `a key that the placement never had arrives whole, and protects`() throws {
        let group = try Group.merging()
        var saved = try Group.key(of: [11, 12, 13])
        saved.destroyVersion(1)
        #expect(try group.merge(saved).outline == ["added [1, 2, 3]"])
        #expect(group.states == [.destroyed, .deactivated, .active])
        #expect(group.key?.permits(.protect, version: KeyVersionNumber(3)) == true)
    }

    @Test func `the primary version of a new key may come in a later entry`() throws {
        let group = try Group.merging()
        let merge = try group.merge(Group.key(of: Array(1...300)))
        #expect(merge.parts.count > 2)
        #expect(group.key?.primary == KeyVersionNumber(300) && group.states?.filter { $0 == .active }.count == 1)
    }

    @Test(arguments: [0, 250])
    func `any later merge finishes a new key whose merge was interrupted`(destroyed: Int) throws {
        let group = try Group.merging()
        var saved = try Group.key(of: Array(1...300))
        for number in (0..<destroyed).map({ $0 + 1 }) { saved.destroyVersion(number) }
        #expect(try group.refusal(ofMerge: group.steps(of: group.plan(saved))[0]) == nil)
        #expect(try #require(group.key).versions.count < 250)
        try group.merge(saved)
        #expect(group.key?.permits(.protect, version: KeyVersionNumber(300)) == true)
        #expect(group.states == saved.versions.map(\.state) && group.view.ledger.arrivingKeys == [])
    }

    @Test func `a key that was rotated after an interrupted merge keeps its primary version`() throws {
        let group = try Group.merging()
        let saved = try Group.key(of: Array(1...300))
        #expect(try group.refusal(ofMerge: group.steps(of: group.plan(saved))[0]) == nil)
        let key = try #require(group.key)
        let next = KeyVersionNumber(UInt32(key.versions.count + 1))
        let wrapped = ReplicaFixture.wrap(.tenantKey(.first))
        try group.accept([
            .rotateKey(Group.name, expected: key.generation, wrapped: wrapped), .activateVersion(Group.name, next),
        ])
        try group.merge(saved)
        #expect(group.key?.primary == next && group.states?.filter { $0 == .active }.count == 1)
    }

    @Test func `two operators merge one source at once, each under a permit of their own`() throws {
        let group = try Group.merging()
        let finish = { HistoryCommand.finishMerge(Group.source, trail: Group.foreignTrail, isComplete: $0) }
        let steps = try group.steps(of: group.plan(Group.key(of: Array(1...300))))
        let operators = [group.principal, "spiffe://d/operator/bob"]
        group.principal = operators[1]
        try group.decide(.beginMerge(Group.source, digest: Group.digest))
        for step in steps {
            for principal in operators {
                group.principal = principal
                #expect(try group.refusal(ofMerge: step) == nil)
            }
        }
        #expect(group.key?.primary == KeyVersionNumber(300))
        // One who leaves something in the source does not end the other's merge.
        try group.decide(finish(false))
        #expect(try group.refusal(ofMerge: .facts([])) == .mergeNotBegun)
        group.principal = operators[0]
        try group.decide(finish(true))
        #expect(group.view.ledger.source(Group.source)?.permits == [])
    }

    @Test func `a rehearsal does not warn of what the merge repeats`() throws {
        var saved = try Group.key(of: [11, 12])
        let group = try Group.merging(into: [.key(saved)])
        saved.isEnabled = false
        saved.versions[0].state = .suspended
        func warnings(assuming changes: [RepeatedChange]) -> Int {
            var comparison = SourceComparison(of: Group.source)
            comparison.assume([LostWrite(at: nil, steps: changes.map { RedoStep($0) })])
            _ = comparison.take(group.plan(saved), grants: [], beside: group.view, now: group.time)
            return comparison.warnings(beside: group.view, now: group.time).count
        }
        let scheduled = RepeatedChange.changeVersion(id, .first, .scheduledForDestruction, at: 60)
        #expect([[], [.disableKey(id)], [.disableKey(id), scheduled]].map(warnings) == [2, 1, 0])
    }

    @Test func `later versions keep their numbers, and never become primary`() throws {
        let group = try Group.merging(into: [.key(Group.key(of: [11]))])
        let merge = try group.merge(Group.key(of: [11, 12, 13]))
        #expect(merge.outline == ["added [2, 3]"] && merge.stricterPoints() == [])
        #expect(group.key?.primary == .first && group.states == [.active, .deactivated, .deactivated])
    }

    @Test(arguments: ObjectDates.Kind.allCases) func `a date that allows less is named`(kind: ObjectDates.Kind) throws {
        var own = try Group.key(of: [11])
        own.object = ObjectRecord(ObjectRecord.Part(usageMask: [.encrypt]))
        own.object?.dates[kind] = 2000
        #expect(BackupItem.key(own).needsMarkedHistories)
        let sooner = kind == .protectStop || kind == .deactivation
        func isStricter(_ date: Int64) throws -> Bool {
            var dates = ObjectDates()
            dates[kind] = date
            return dates.forbidsMore(than: try #require(own.object).dates)
        }
        #expect(try [1000, 2000, 3000].map(isStricter) == [sooner, false, !sooner])
    }

    @Test func `a deactivated key does not protect again`() throws {
        var own = try Group.key(of: [11])
        own.versions[0].state = .deactivated
        let group = try Group.merging(into: [.key(own)])
        try group.merge(Group.key(of: [11, 12]))
        #expect(group.states == [.deactivated, .deactivated])
    }

    @Test func `other material takes the next free number after those that keep their own`() throws {
        let group = try Group.merging(into: [.key(Group.key(of: [11, 22]))])
        let merge = try group.merge(Group.key(of: [11, 12, 13, 14]))
        #expect(group.key?.outline == ["1:11", "2:22", "3:13", "4:14", "5:12/2"])
        #expect(merge.outline == ["added [3, 4]", "renumbered [2]"] && merge.findings[1].newVersions == [5])
        #expect(group.key?.primary == KeyVersionNumber(2))
    }

    @Test func `material decides, even where the dates are equal`() throws {
        var saved = try Group.key(of: [11])
        saved.versions[0].wrapped = WrappedKeyMaterial(bytes: [99], wrapping: .tenantKey(.first))
        let group = try Group.merging(into: [.key(Group.key(of: [11]))])
        try group.merge(saved)
        #expect(group.key?.outline == ["1:11", "2:11/1"])
    }

    @Test func `a version that the source has merged keeps the number that it was made as`() throws {
        var saved = try Group.key(of: [11, 12, 22, 32])
        saved.versions[2].madeAs = KeyVersionNumber(2)
        saved.versions[3].madeAs = KeyVersionNumber(2)
        let group = try Group.merging(into: [.key(Group.key(of: [11, 22]))])
        try group.merge(saved)
        #expect(group.key?.outline == ["1:11", "2:22", "3:12/2", "4:32/2"])
    }

    @Test func `equal material under another number is another version, since ciphertexts name the number`() throws {
        let group = try Group.merging(into: [.key(Group.key(of: [11, 22, 12]))])
        try group.merge(Group.key(of: [11, 12]))
        #expect(group.key?.outline.last == "4:12/2")
    }

    @Test(arguments: ["orders", String(repeating: "a", count: 87) + "-" + String(repeating: "b", count: 40)])
    func `another key under a taken name is renamed and disabled, and is found again by its ID`(name: String) throws {
        let group = try Group.merging(into: [.key(Group.key(2, named: name, of: [21]))])
        var saved = try Group.key(named: name, of: [11])
        saved.transit.spelling = "other/Orders"
        let merge = try group.merge(saved)
        let added = try #require(group.view.key(id)?.key)
        #expect(added.name.key == "\(name.prefix(88)).merged-\(id)" && !added.isEnabled && added.transit.spelling == "")
        #expect(try KeyName(parsing: added.name.description) == added.name)
        #expect(merge.findings.last?.result == .renamed && merge.findings.last?.detail == added.name.description)

        try group.accept([.enableKey(added.name)])
        #expect(try group.merge(Group.key(named: name, of: [11, 12])).outline == ["added [2]"])
        #expect(group.view.keyCount == 2 && group.view.key(id)?.key.isEnabled == true)
    }

    @Test func `an alias takes a name too, and a key stays in the source if both names are taken`() throws {
        let group = try Group.merging()
        let alias = { ResourceID(kind: ResourceKindNumber(1), tenant: Group.name.tenant, name: $0) }
        let saved = try Group.key(of: [11])
        try group.put(Resource(alias("orders"), body: [1]))
        #expect(group.plan(saved).name == Group.name.merged(id))
        try group.put(Resource(alias(Group.name.merged(id).key), body: [1]))
        #expect(try group.merge(saved).outline == ["left [1]"])
        #expect(group.view.keyCount == 0)
    }

    @Test func `a KMIP object returns without a Name that is taken`() throws {
        func object(_ id: UInt64) throws -> Key {
            var key = try Group.key(id, named: "o\(id)", of: [11])
            key.object = ObjectRecord(.init(usageMask: [.encrypt], attributes: [KeyAttribute(objectName: "disk")]))
            key.specification = KeySpecification(.rawAES256)
            return key
        }
        let group = try Group.merging(into: [.key(object(2))])
        var comparison = SourceComparison(of: Group.source)
        let listed = comparison.take(try group.merge(object(1)), grants: [], beside: group.view, now: 0)
        #expect(listed.map(\.kind) == ["kmip-name"])
        #expect(group.view.key(id)?.key.object?.allAttributes == [] && group.view.key(id)?.key.isEnabled == true)
    }

    @Test func `a version that the placement has destroyed stays so, and other material beside it is disabled`() throws
    {
        var own = try Group.key(of: [11, 22])
        own.destroyVersion(1)
        own.destroyVersion(2)
        let group = try Group.merging(into: [.key(own)])
        #expect(try group.merge(Group.key(of: [11, 12])).outline == ["renumbered [2]", "disabled [2]"])
        #expect(group.states == [.destroyed, .destroyed, .suspended])
    }

    @Test func `a version that only the source has destroyed is disabled once, and keeps its material`() throws {
        let group = try Group.merging(into: [.key(Group.key(of: [11, 12]))])
        var saved = try Group.key(of: [11, 12])
        saved.destroyVersion(1)
        #expect(try group.merge(saved).outline == ["disabled [1]"])
        #expect(group.states == [.suspended, .active] && group.key?.versions[0].wrapped != nil)
        #expect(group.key?.versions[0].returned?.destroyedAt == 500)
        try group.accept([.lifecycle(.changeState(Group.name, version: .first, .deactivate))])
        #expect(group.plan(saved).parts == [])
    }

    @Test func `a scheduled destruction arrives as disabled, and a pending version as deactivated`() throws {
        let group = try Group.merging()
        var saved = try Group.key(of: [11, 12, 13])
        saved.primary = KeyVersionNumber(2)
        saved.versions[0].state = .pendingDestruction(deadline: 1, compromised: false)
        saved.versions[0].destruction = Destruction(unusableSince: 0)
        saved.versions[1].state = .active
        saved.versions[2].state = .preActive
        #expect(try group.merge(saved).outline == ["added [1, 2, 3]", "disabled [1]"])
        #expect(group.states == [.suspended, .active, .deactivated] && !group.view.hasDeadlines)
    }

    @Test func `a pending rotation waits, also if it begins after the decision`() throws {
        let group = try Group.merging(into: [.key(Group.key(of: [11]))])
        let saved = try Group.key(of: [11, 12, 13])
        let early = try group.steps(of: group.plan(saved))
        try group.accept([.rotateKey(Group.name, expected: 1, wrapped: ReplicaFixture.wrap(.tenantKey(.first)))])
        #expect(try group.refusal(ofMerge: early[0]) == .mergeOvertaken)
        #expect(try group.merge(saved).obstacle == .rotationPending)
        try group.accept([.activateVersion(Group.name, KeyVersionNumber(2))])
        #expect(try group.merge(saved).outline == ["added [3]", "renumbered [2]"])
    }

    @Test func `the rotation of a disabled key is called off, because it would never finish`() throws {
        let group = try Group.merging(into: [.key(Group.key(of: [11]))])
        let rotation = KeyCommand.Body.rotateKey(
            Group.name, expected: 1, wrapped: ReplicaFixture.wrap(.tenantKey(.first)))
        try group.accept([rotation, .disableKey(Group.name)])
        #expect(try group.merge(Group.key(of: [11, 12, 13])).outline == ["added [3]", "renumbered [2]"])
        #expect(group.states == [.active, .deactivated, .deactivated, .deactivated])
        #expect(group.key?.isEnabled == false && group.key?.primary == .first)
    }

    @Test(arguments: [1, 2])
    func `versions stay in the source if the key would have more than a thousand`(further: UInt16) throws {
        let group = try Group.merging(into: [.key(Group.key(of: Array(1...999)))])
        let merge = try group.merge(Group.key(of: [1] + (1...further).map { 2000 + $0 }))
        #expect(merge.obstacle == (further == 1 ? nil : .tooManyVersions))
        #expect(group.key?.versions.count == (further == 1 ? 1000 : 999))
    }

    @Test func `a compromise, an export and a longer cache age are recorded, also on a destroyed version`() throws {
        var own = try Group.key(of: [11, 12])
        own.specification = KeySpecification(.aes256, isExportable: true)
        var saved = own
        own.destroyVersion(1)
        let export = KeyExport(exportedAt: 50, requester: "ann", recipient: Group.digest, approval: [])
        for place in 0...1 {
            saved.versions[place].state = .compromised
            saved.versions[place].compromisedAt = 40
            saved.versions[place].exports = ExportHistory()
            saved.versions[place].exports?.listed = [export]
            saved.versions[place].exports?.unlistedCount = 2
        }
        saved.caching = CacheRecord(policy: CachePolicy(maxAge: 60_000), longestAge: 60_000)
        let group = try Group.merging(into: [.key(own)])
        try group.merge(saved)
        let key = try #require(group.key)
        #expect(group.states == [.destroyed, .compromised] && key.versions.map(\.compromisedAt) == [40, 40])
        #expect(key.versions.map(\.exports?.listed) == [[export], [export]] && key.versions[1].exports?.count == 3)
        #expect(key.caching.policy == nil && key.versions[0].destruction?.caches?.longestAge == 60_000)
    }

    @Test func `a delivery is recorded under a publication that has ended`() throws {
        var own = try Group.key(of: [11])
        own.specification = KeySpecification(.aes256, isExportable: true)
        var saved = try Group.key(of: [11, 12])
        saved.specification = own.specification
        let site = PartnerSite(
            trustDomain: "p", cluster: [1], placement: Group.name.placement, jurisdictions: ["EU"],
            servePlaintextAt: [],
            operatedUnder: ["EU"], regions: [])
        let terms = PublicationTerms(actions: [.decrypt], leaseLength: Milliseconds.day)
        saved.publications = [
            Publication(partner: "bank", site: site, terms: terms, serial: 1, publishedAt: 1, publishedBy: "ann")
        ]
        saved.versions[0].deliveries = [Delivery(partner: "bank", deliveredAt: 30)]
        let group = try Group.merging(into: [.key(own)])
        #expect(try group.merge(saved).findings.map(\.kind) == ["key", "publication"])
        #expect(group.key?.publications.map(\.state) == [.interrupted])
        #expect(group.key?.versions.map { $0.delivery(to: "bank")?.isAssumed } == [false, true])
    }

    @Test func `a lost write is repeated in the entry that adds its version`() throws {
        let group = try Group.merging(into: [.key(Group.key(of: [11, 22]))])
        let step = RedoStep(.changeVersion(id, KeyVersionNumber(2), .compromised, at: 60), versionCreatedAt: 12)
        try group.decide(.redo([LostWrite(at: nil, steps: [step])]))
        #expect(group.states == [.deactivated, .active])
        let first = try #require(try group.steps(of: group.plan(Group.key(of: [11, 12]))).first)
        #expect(try group.refusal(ofMerge: first) == nil)
        #expect(group.states == [.deactivated, .active, .compromised] && group.view.ledger.pendingSteps == [])
    }

    @Test func `only the requester of a merge can add, and only for an hour`() throws {
        let group = try Group.merging()
        let step = try group.steps(of: group.plan(Group.key(of: [11])))[0]
        let requester = exchange(&group.principal, with: "spiffe://d/operator/bob")
        #expect(try group.refusal(ofMerge: step) == .mergeNotBegun)
        group.principal = requester
        group.time += Milliseconds.hour
        #expect(try group.refusal(ofMerge: step) == .mergeNotBegun)
        #expect(try RestoreFixture().refusal(ofMerge: step) == .upgradeNotFinished)
    }

    @Test func `a held placement takes a merge, and cannot be abandoned afterwards`() throws {
        let group = try Group.merging(then: .init(holds: true))
        try group.merge(Group.key(of: [11]))
        #expect(try group.refusal(ofStep: .abandon(attempt: group.attempt, replacement: nil)) == .restoreHasNewKeys)
    }
}
