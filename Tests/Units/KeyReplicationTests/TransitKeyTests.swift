import Identity
import KeyModel
import KeyReplication
import Testing

@Suite("Transit keys")
struct TransitKeyTests {
    private let group: RestoreFixture
    private let name = RestoreFixture.name
    private let wrapped = ReplicaFixture.wrap(.tenantKey(.first))
    private let week = 7 * Milliseconds.day

    init() throws { group = try RestoreFixture.withTenant() }

    private func id(_ number: UInt64) -> KeyID { KeyID(high: 0, low: number) }

    private func step(_ step: TransitCommand.Step, of key: UInt64 = 1) -> KeyCommand.Body {
        .transit(TransitCommand(step, of: id(key)))
    }

    private func vaultVersions(_ numbers: [UInt32], material: UInt8 = 1) -> [TransitCommand.Version] {
        numbers.map { number in
            TransitCommand.Version(
                KeyVersionNumber(number), wrapped: wrapped, createdInVaultAt: Int64(number),
                fingerprint: [UInt8](repeating: material, count: 32))
        }
    }

    private func create(_ key: UInt64 = 1, fromVault numbers: [UInt32]? = nil, awaiting: UInt32 = 0) -> KeyCommand.Body
    {
        var creation = TransitCommand.Creation(
            name: name, specification: KeySpecification(.aes256, isImported: numbers != nil),
            versions: numbers.map { vaultVersions($0) } ?? [TransitCommand.Version(.first, wrapped: wrapped)])
        creation.change.allowsDeletion = true
        creation.settings.awaitedVersion = awaiting
        return step(.create(creation), of: key)
    }

    private func delete(_ key: UInt64) -> KeyCommand.Body { step(.delete(wait: week), of: key) }

    private func cancel(_ key: UInt64) -> KeyCommand.Body {
        .lifecycle(.changeState(name.deleted(id(key)), version: nil, .cancelDestruction))
    }

    private func minimumVersions(_ number: UInt32) -> KeyCommand.Body {
        var change = TransitCommand.Change()
        change.floor = KeyVersionNumber(number)
        change.minimumEncryptionVersion = number
        return step(.configure(change))
    }

    // MARK: Names

    @Test(arguments: [(1, 2), (2, 1)] as [(UInt64, UInt64)])
    func `a name passes on and back within one commit, whichever id comes first`(old: UInt64, new: UInt64) throws {
        try group.accept([create(old)])
        try group.accept([delete(old), create(new)])
        #expect(group.key?.id == id(new))
        group.expectViewOfRows()
        #expect(try group.refusal(of: cancel(old)) == .nameTakenSinceDeletion)
        try group.accept([delete(new), cancel(old)])
        #expect(group.key?.id == id(old) && group.states == [.active])
        #expect(group.view.keys(limit: 9).map(\.key.name) == [name, name.deleted(id(new))])
        #expect(group.view.key(named: name.deleted(id(old))) == nil)
        group.expectViewOfRows()
        group.restart()
        #expect(try group.refusal(of: create(3)) == .keyExists)
    }

    @Test func `an alias keeps a deleted key from its name`() throws {
        let alias = Resource(ResourceID(kind: ResourceKindNumber(1), tenant: name.tenant, name: name.key), body: [1])
        try group.accept([create(), delete(1), .resources([.put(alias, expectedGeneration: 0)])])
        #expect(try group.refusal(of: cancel(1)) == .nameTakenSinceDeletion)
        #expect(try group.refusal(of: .lifecycle(.cancelAndDisable(name.deleted(id(1))))) == .nameTakenSinceDeletion)
    }

    @Test func `a version that was wrapped for a deleted key does not reach the next key of its name`() throws {
        try group.accept([create(), delete(1), create(2)])
        group.expectedKey = id(1)
        #expect(try group.refusal(of: .rotateKey(name, expected: 1, wrapped: wrapped)) == .keyReplaced)
        group.expectedKey = nil
        #expect(try group.refusal(of: step(.rotate(KeyVersionNumber(2), wrapped))) == .transitKeyDeleted)
        #expect(group.states == [.active])
    }

    @Test func `no new key takes the name of a deleted one`() throws {
        let creation = KeyCommand.CreateKey(id: id(2), name: name.deleted(id(1)), algorithm: .aes256, wrapped: wrapped)
        #expect(try group.refusal(of: .createKey(creation)) == .malformedKeyPart)
    }

    @Test func `the longest name can be deleted, listed and selected by a policy`() throws {
        let long = try KeyName(parsing: "eu/acme/" + String(repeating: "k", count: 128))
        var creation = TransitCommand.Creation(
            name: long, specification: KeySpecification(.aes256), versions: [.init(.first, wrapped: wrapped)])
        creation.change.allowsDeletion = true
        try group.accept([step(.create(creation)), delete(1)])
        group.restart()
        let entry = try #require(group.view.keys(withPrefix: long.prefixOfDeleted, limit: 9).first)
        #expect(try KeyName(parsing: entry.key.name.description) == entry.key.name)
        #expect(KeySelector(name: try NamePattern(parsing: long.key)).matches(entry.target))
    }

    // MARK: Versions

    @Test func `a rotation that meets another one changes nothing, and its retry can succeed`() throws {
        let third = step(.rotate(KeyVersionNumber(3), wrapped))
        try group.accept([create(), step(.rotate(KeyVersionNumber(2), wrapped))])
        group.idempotency = Idempotency(key: [1], requestDigest: [1])
        #expect(try group.refusal(of: third) == .rotationUnderWay)
        let retry = exchange(&group.idempotency, with: nil)
        try group.accept([.activateVersion(name, KeyVersionNumber(2))])
        #expect(try group.refusal(of: step(.rotate(KeyVersionNumber(2), wrapped))) == .rotationUnderWay)
        group.idempotency = retry
        try group.accept([third, third])
        #expect(group.states == [.deactivated, .active, .preActive])
    }

    @Test func `versions from Vault keep their numbers, and gaps arrive as destroyed`() throws {
        try group.accept([create(fromVault: [2, 4])])
        #expect(group.states == [.destroyed, .deactivated, .destroyed, .active])
        #expect(try group.refusal(of: step(.addVersions(vaultVersions([4]), expectedGeneration: 1))) != nil)
        #expect(try group.refusal(of: step(.addVersions(vaultVersions([1001]), expectedGeneration: 1))) != nil)
        try group.accept([
            step(.addVersions(vaultVersions([5, 6]), expectedGeneration: 1)),
            .activateVersion(name, KeyVersionNumber(6)),
        ])
        #expect(group.key?.versions.map(\.createdInVaultAt) == [0, 2, 0, 4, 5, 6])
        #expect(group.states?.suffix(3) == [.deactivated, .deactivated, .active])
        group.expectViewOfRows()
    }

    @Test func `a key from Vault can be rotated, and then takes no more versions from there`() throws {
        try group.accept([
            create(fromVault: [1]), .rotateKey(name, expected: 1, wrapped: wrapped),
            .activateVersion(name, KeyVersionNumber(2)),
        ])
        let late = step(.addVersions(vaultVersions([3]), expectedGeneration: 3))
        #expect(try group.refusal(of: late) == .latestVersionNotFromVault)
        let key = try #require(group.key)
        #expect(key.versions.map(key.wasImported) == [true, false])
    }

    @Test func `a half-moved key protects nothing and is not rotated until its last version is active`() throws {
        let last = KeyVersionNumber(4)
        try group.accept([create(fromVault: [1, 2], awaiting: last.rawValue)])
        let half = try #require(group.key)
        #expect(half.obstacle(to: .protect, version: half.primary, at: 0)?.reason == .keyHalfMoved)
        #expect(half.permits(.process, version: half.primary))
        #expect(try group.refusal(of: step(.rotate(KeyVersionNumber(3), wrapped))) == .keyHalfMoved)
        #expect(try group.refusal(of: .rotateKey(name, expected: 1, wrapped: wrapped)) == .keyHalfMoved)
        try group.accept([step(.addVersions(vaultVersions([3, 4]), expectedGeneration: 1))])
        #expect(group.key?.permits(.protect, version: half.primary) == false)
        try group.accept([.activateVersion(name, last)])
        #expect(group.key?.permits(.protect, version: last) == true)
        try group.accept([step(.rotate(KeyVersionNumber(5), wrapped))])
        group.expectViewOfRows()
    }

    @Test func `a key awaits no version that cannot come`() throws {
        #expect(try group.refusal(of: create(awaiting: 2)) == .malformedTransitSettings)
        #expect(try group.refusal(of: create(fromVault: [1], awaiting: 1001)) == .malformedTransitSettings)
    }

    @Test func `a trim ends only versions below both minimum versions`() throws {
        try group.accept([create(fromVault: [1, 2, 3])])
        let trim = { (number: UInt32) in step(.trim(below: KeyVersionNumber(number), wait: week)) }
        #expect(try group.refusal(of: trim(2)) == .trimAboveMinimumVersions)
        try group.accept([minimumVersions(2)])
        #expect(try group.refusal(of: trim(3)) == .trimAboveMinimumVersions)
        try group.accept([trim(2)])
        #expect(group.states?.map(\.isEnding) == [true, false, false])
        #expect(try group.refusal(of: trim(1)) == .trimBelowAvailable)
        #expect(try group.refusal(of: minimumVersions(1)) == .floorBelowAvailable)
    }

    // MARK: Approvals

    private func requireApprover() throws -> ApproverKey {
        let key = ApproverKey()
        let member = Approver(principal: "spiffe://d/bob", publicKey: key.publicKey)
        let set = ApproverSet(members: [member], required: 1, cluster: [UInt8](repeating: 7, count: 16), group: 2)
        try group.accept([.access(.setApprovers(set))])
        return key
    }

    private func approveLatest(by key: ApproverKey) throws {
        let request = try #require(group.view.approvalRequests.last)
        let signature = try key.sign(request.text, approving: true)
        let vote = ApprovalVote(publicKey: key.publicKey, approves: true, signature: signature)
        try group.accept([.access(.vote(request: request.id, vote))])
    }

    @Test func `further versions from Vault wait for the approval of their material`() throws {
        let approver = try requireApprover()
        try group.accept([create(fromVault: [1])])
        var versions = vaultVersions([3])
        #expect(try group.refusal(of: step(.addVersions(versions, expectedGeneration: 1))) == .approvalPending)
        #expect(group.view.approvalRequests.last?.summary == "import versions 2 to 3 of eu/acme/orders")
        try approveLatest(by: approver)
        let other = vaultVersions([3], material: 2)
        #expect(try group.refusal(of: step(.addVersions(other, expectedGeneration: 1))) == .approvalPending)
        versions[0].wrapped = WrappedKeyMaterial(bytes: [9], wrapping: .tenantKey(.first))
        try group.accept([step(.addVersions(versions, expectedGeneration: 1))])
    }

    @Test func `a lower floor, a looser rotation and a short waiting period wait for approval`() throws {
        let daily = RotationPolicy(age: UInt64(Milliseconds.day))
        try group.accept([create(fromVault: [1, 2]), minimumVersions(2), .lifecycle(.setRotation(name, daily))])
        _ = try requireApprover()
        var never = TransitCommand.Change()
        never.rotationAge = 0
        for body in [minimumVersions(1), step(.configure(never)), step(.delete(wait: week - 1))] {
            #expect(try group.refusal(of: body) == .approvalPending)
        }
        try group.accept([delete(1), .lifecycle(.setTenantRotation(name.tenant, daily))])
        var creation = TransitCommand.Creation(
            name: name, specification: KeySpecification(.aes256), versions: [.init(.first, wrapped: wrapped)])
        creation.change.rotationAge = UInt64(week)
        #expect(try group.refusal(of: step(.create(creation), of: 2)) == .rotationLooserThanTenant)
    }

    @Test func `an approval for a deleted key does not fit the next key of its name`() throws {
        let approver = try requireApprover()
        let soon = KeyCommand.Body.lifecycle(
            .changeState(name, version: nil, .scheduleDestruction(wait: 1, evenIfUsed: true)))
        try group.accept([create()])
        #expect(try group.refusal(of: soon) == .approvalPending)
        try approveLatest(by: approver)
        try group.accept([delete(1), create(2)])
        #expect(try group.refusal(of: soon) == .approvalPending)
    }

    // MARK: Restores and upgrades

    @Test func `a restore of one key undoes its deletion only while the name is free`() throws {
        try group.accept([create(fromVault: [2])])
        let saved = try #require(group.key)
        let destroy = LifecycleCommand.changeState(name.deleted(id(1)), version: nil, .destroy(evenIfUsed: true))
        try group.accept([delete(1), .lifecycle(destroy), create(2)])
        try group.take(.beginPartial(PartialRestore(backup: "b", tenant: name.tenant, key: name)))
        #expect(try group.refusal(ofStep: .add(saved, grants: [], backup: "b")) == .keyExists)
        try group.accept([delete(2)])
        try group.take(.add(saved, grants: [], backup: "b"))
        #expect(group.key?.id == id(1) && group.states == [.destroyed, .active])
        group.expectViewOfRows()
    }

    @Test func `the restore of a tenant leaves the name to the successor of a deleted key`() throws {
        try group.accept([create(), delete(1), create(2)])
        let running = try RestoreFixture.withTenant()
        try running.take(.beginPartial(PartialRestore(backup: "b", tenant: name.tenant, key: nil)))
        for number: UInt64 in [1, 2] {
            try running.take(.add(#require(group.view.key(id(number))).key, grants: [], backup: "b"))
        }
        #expect(running.view.image().keys.map(\.name) == [name, name.deleted(id(1))])
    }

    @Test func `a whole restore brings a deleted key back beside its successor`() throws {
        try group.accept([create(fromVault: [2]), delete(1), create(2)])
        let saved = group.view.image().keys
        let restored = try RestoreFixture()
        try restored.restore(saved.map(BackupItem.key))
        #expect(restored.view.image().keys == saved)
        #expect(try restored.refusal(of: cancel(1)) == .nameTakenSinceDeletion)
    }

    @Test func `nothing of it is accepted while a program of an earlier release may hold the placement`() throws {
        let earlier = try RestoreFixture(level: FeatureLevel.keyLifecycle)
        #expect(try earlier.refusal(of: create()) == .upgradeNotFinished)
        earlier.expectedKey = id(1)
        #expect(try earlier.refusal(of: .disableKey(name)) == .upgradeNotFinished)
    }
}
