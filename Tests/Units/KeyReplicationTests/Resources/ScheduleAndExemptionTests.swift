import KeyModel
import KeyReplication
import Testing

@Suite("Rotations beside the schedule, and grants that describe without a context")
struct ScheduleAndExemptionTests {
    private let name = RestoreFixture.name
    private let wrapped = ReplicaFixture.wrap(.tenantKey(.first))
    private let day = Milliseconds.day

    private func group(level: UInt32 = FeatureLevel.awsSchedulesAndGrants) throws -> RestoreFixture {
        let group = try RestoreFixture(level: level)
        try group.restore([.key(RestoreFixture.key())])
        return group
    }

    private func rotate(_ group: RestoreFixture, on date: Int64, for cause: RotationCause) throws -> Key {
        let key = try #require(group.key)
        group.time = date
        try group.accept([
            .rotateKey(name, expected: key.generation, wrapped: wrapped, cause: cause),
            .activateVersion(name, KeyVersionNumber(key.primary.rawValue + 1)),
        ])
        group.restart()
        return try #require(group.key)
    }

    private func grant(isExempt: Bool) -> Grant {
        var grant = Grant(
            principal: "spiffe://d/till", actions: [.decrypt, .describeKey],
            context: [ContextEntry(key: "shop", value: "berlin")], expiresAt: Grant.noEnd)
        grant.id = "g"
        grant.issuer = "spiffe://d/operator/ann"
        grant.describesWithoutContext = isExempt
        return grant
    }

    @Test func `rotations beside the schedule do not put the next one off`() throws {
        let group = try group()
        let policy = RotationPolicy(age: UInt64(90 * day))
        _ = try rotate(group, on: 10 * day, for: .policy)
        _ = try rotate(group, on: 50 * day, for: .requestBesideSchedule)
        let key = try rotate(group, on: 60 * day, for: .requestBesideSchedule)
        #expect(policy.reachedBound(of: key, usage: nil, now: 100 * day - 1) == nil)
        #expect(policy.reachedBound(of: key, usage: nil, now: 100 * day) == "age")
        #expect(try rotate(group, on: 70 * day, for: .request).rotationAgeStart == 70 * day)
    }

    @Test(arguments: [false, true]) func `only describing is exempt, and only where the row says so`(isExempt: Bool)
        throws
    {
        let group = try group()
        try group.accept([.access(.createGrant(name, grant(isExempt: isExempt)))])
        group.restart()
        let stored = try #require(group.view.grants(on: name).first)
        func mismatch(_ action: Action) -> String? {
            let request = AccessRequest(
                principal: stored.principal, action: action, target: AccessTarget(name, tags: []), context: [])
            return stored.mismatch(with: request, at: 0, policies: CompiledPolicies([]))
        }
        #expect(mismatch(.decrypt) == "context")
        #expect(mismatch(.describeKey) == (isExempt ? nil : "context"))
    }

    @Test func `neither is stored while a program of an earlier release may hold the placement`() throws {
        let group = try group(level: FeatureLevel.awsSchedulesAndGrants - 1)
        var key = try #require(group.key)
        let commands: [KeyCommand.Body] = [
            .rotateKey(name, expected: key.generation, wrapped: wrapped, cause: .requestBesideSchedule),
            .access(.createGrant(name, grant(isExempt: true))),
        ]
        for command in commands { #expect(try group.refusal(of: command) == .upgradeNotFinished) }
        key.versions[0].cause = .requestBesideSchedule
        let empty = try RestoreFixture(level: FeatureLevel.awsSchedulesAndGrants - 1)
        try empty.take(.begin(RestoreFixture.origin("x"), generation: 0, after: empty.attempt))
        for item in [BackupItem.key(key), .grant(key.id, grant(isExempt: true))] {
            let step = RestoreStep.load([RestoreFixture.tenant, item], attempt: empty.attempt)
            #expect(try empty.refusal(ofStep: step) == .upgradeNotFinished)
        }
    }

    @Test(arguments: [false, true]) func `the restore of one key adds neither below their level`(isAboutGrant: Bool)
        throws
    {
        var key = try RestoreFixture.key()
        if !isAboutGrant { key.versions[0].cause = .requestBesideSchedule }
        let grants = [grant(isExempt: isAboutGrant)]
        let level = FeatureLevel.awsSchedulesAndGrants
        try key.checkAddable(grants: grants, featureLevel: level)
        let refusal = #expect(throws: Refusal.self) { try key.checkAddable(grants: grants, featureLevel: level - 1) }
        #expect(refusal?.reason == .upgradeNotFinished)
    }
}
