import InMemoryTables
import KeyModel
import KeyReplication
import Raft
import Testing

@Suite("Schedules of generated secrets")
struct ScheduleTests {
    private static let path = "secret/a"
    private static let tenant = RestoreFixture.name.tenant
    private static let secretID = SecretID(high: 7, low: 7)
    private static let row = ResourceID(secretSchedule: path, of: tenant)
    private static let period = Milliseconds.hour
    private static let start = 100 * Milliseconds.day

    private let group: RestoreFixture

    /// The secret has one version, with which its schedule has begun.
    init() throws {
        group = try RestoreFixture.withTenant()
        group.time = Self.start
        try group.accept([Self.write(1, .start(Self.plan()), in: group)])
    }

    private static func plan(period: Int64 = ScheduleTests.period) throws -> SecretSchedule.Plan {
        let rule = try SecretRule(length: 8, alphabet: "01")
        return try SecretSchedule.Plan(ruleName: "bits", rule: rule, field: "password", period: period)
    }

    private static func id(_ number: UInt64) -> SecretID { SecretID(high: number, low: 0) }

    private static func command(_ change: SecretCommand.Change) -> KeyCommand.Body {
        .secret(SecretCommand(change, at: path, in: "secret", of: tenant, if: []))
    }

    private static func write(_ number: UInt64, _ step: SecretCommand.ScheduleStep?, in group: RestoreFixture)
        -> KeyCommand.Body
    {
        let value = SecretCommand.Value(
            dataKey: dataKey(1), tenantKeyTag: group.tenantKeys[0].wrapTag, body: StoredBody(describing: [1]),
            bytes: [1])
        var update = SecretCommand.Update(secretID: secretID)
        update.version = SecretCommand.NewVersion(id: id(number), value: value)
        update.rights = .all
        update.schedule = step
        return command(.update(update))
    }

    private func renewal(_ number: UInt64, after last: UInt64) -> KeyCommand.Body {
        Self.write(number, .renew(after: Self.id(last)), in: group)
    }

    private static func secret(in group: RestoreFixture) -> Secret? {
        group.view.resource(ResourceID(secret: path, of: tenant)).flatMap { Secret(body: $0.body) }
    }

    private static func schedule(in group: RestoreFixture) -> SecretSchedule? {
        group.view.schedule(ofSecret: path, of: tenant)
    }

    /// Whether a holder that has just started finds the schedule due at this date.
    private static func isDueAfterRestart(in group: RestoreFixture, at date: Int64) -> Bool {
        var timer = ScheduleTimer()
        return !timer.look(at: group.view, turn: 0, monotonic: 0, now: date).due.isEmpty
    }

    /// Restores the tenant's rows in the order of a backup.
    private static func addResources(_ items: [BackupItem], to group: RestoreFixture) throws {
        try group.take(.beginPartial(PartialRestore(backup: "b", tenant: tenant, key: nil)))
        for case .resource(let resource) in items where group.view.resource(resource.id) == nil {
            let parts = (resource.storedBody?.parts(of: [1], for: resource.id) ?? []).map { ResourceChange.putPart($0) }
            try group.take(.addResources(parts + [.put(resource, expectedGeneration: 0)], backup: "b"))
        }
    }

    // MARK: The state machine

    @Test func `of two holders that end one period, only the first makes a version`() throws {
        #expect(try group.apply([renewal(2, after: 1), renewal(3, after: 1)]) == [nil, .resourceChanged])
        #expect(Self.secret(in: group)?.currentVersion == 2)
        #expect(Self.schedule(in: group)?.lastVersion == 2)
        try group.accept([renewal(4, after: 2)])
    }

    @Test func `a caller's write leaves the period alone, and a new plan ends it`() throws {
        let before = Self.schedule(in: group)
        try group.accept([Self.write(2, nil, in: group)])
        #expect(Self.schedule(in: group) == before)
        try group.accept([Self.write(3, .start(Self.plan(period: Milliseconds.day)), in: group)])
        #expect(try group.refusal(of: renewal(4, after: 1)) == .resourceChanged)
        #expect(Self.schedule(in: group)?.plan.period == Milliseconds.day)
    }

    @Test func `a schedule needs no check-and-set, and needs a version`() throws {
        var settings = SecretCommand.Update(secretID: Self.secretID)
        settings.settings.requiresCAS = true
        try group.accept([Self.command(.update(settings)), renewal(2, after: 1)])
        #expect(try group.refusal(of: Self.write(3, .start(Self.plan()), in: group)) == .secretCASRequired)
        settings.schedule = .renew(after: Self.id(2))
        #expect(try group.refusal(of: Self.command(.update(settings))) == .malformedResource)
    }

    @Test(arguments: [false, true]) func `a version that was on its way does not follow the end`(isRemoved: Bool) throws
    {
        if isRemoved {
            try group.accept([Self.command(.destroy(Self.secretID, nil))])
        } else {
            try group.delete(Self.row)
        }
        #expect(Self.schedule(in: group) == nil)
        #expect(try group.refusal(of: renewal(2, after: 1)) == .resourceChanged)
        #expect(Self.secret(in: group)?.currentVersion == (isRemoved ? nil : 1))
        group.expectViewOfRows()
    }

    // MARK: Time

    @Test func `a holder goes by its monotonic clock, whatever its date`() {
        for date in [0, Self.start, Milliseconds.latest] {
            var timer = ScheduleTimer()
            let first = timer.look(at: group.view, turn: 0, monotonic: 5, now: date)
            let early = timer.look(at: group.view, turn: 0, monotonic: 4 + Self.period, now: date)
            let late = timer.look(at: group.view, turn: 0, monotonic: 5 + Self.period, now: date)
            #expect(first.due.isEmpty && first.wait == Self.period)
            #expect(early.due.isEmpty)
            #expect(late.due.count == 1)
        }
    }

    @Test func `after a restart both the counted time and the date must have passed`() throws {
        let end = Self.start + Self.period
        #expect(group.view.hasDeadlines)
        try group.count(Self.period)
        #expect(!Self.isDueAfterRestart(in: group, at: Milliseconds.latest))
        try group.count(Deadline.longestTick)
        #expect(!Self.isDueAfterRestart(in: group, at: end - 1))
        #expect(Self.isDueAfterRestart(in: group, at: end))
        // The first version was then dated far ahead.
        #expect(Self.isDueAfterRestart(in: group, at: Milliseconds.day))
    }

    @Test func `missed periods make one version, and the next period is whole`() throws {
        try group.count(5 * Self.period)
        group.time += 5 * Self.period
        var timer = ScheduleTimer()
        let missed = timer.look(at: group.view, turn: 0, monotonic: 0, now: group.time)
        #expect(missed.due.count == 1)
        #expect(group.view.overdueScheduleCount(now: group.time) == 1)
        try group.accept([renewal(2, after: 1)])
        let next = timer.look(at: group.view, turn: 0, monotonic: 9, now: group.time)
        #expect(next.due.isEmpty && next.wait == Self.period)
        #expect(group.view.overdueScheduleCount(now: group.time) == 0)
    }

    @Test func `a later holder waits for those before it, and longer after each failure`() throws {
        var timer = ScheduleTimer()
        _ = timer.look(at: group.view, turn: 2, monotonic: 0, now: 0)
        let waiting = timer.look(at: group.view, turn: 2, monotonic: Self.period, now: 0)
        #expect(waiting.due.isEmpty && waiting.wait == 2 * ScheduleTimer.patience)
        var time = Self.period + 2 * ScheduleTimer.patience
        for expected: Int64 in [2000, 4000, 8000] {
            let found = timer.look(at: group.view, turn: 2, monotonic: time, now: 0)
            timer.noteFailure(of: try #require(found.due.first), monotonic: time)
            let after = timer.look(at: group.view, turn: 2, monotonic: time, now: 0)
            #expect(after.wait == expected)
            time += expected
        }
    }

    @Test func `the leader is first, and a holder that may not see plaintext has no turn`() throws {
        let rule = Placement(
            name: try PlacementName("eu"), allowedJurisdictions: ["CH", "EU"], servePlaintextAt: ["EU"])
        let holders = [(1, "CH"), (2, "EU"), (3, "EU")].map { (replica: UInt64, jurisdiction: String) in
            Holder(replica: replica, node: "n", region: "r", jurisdictions: [jurisdiction], sealingKey: [])
        }
        func turns(leader: UInt64) -> [Int?] {
            holders.map { ScheduleTimer.turn(of: $0.replica, leader: leader, among: holders, under: rule) }
        }
        #expect(turns(leader: 3) == [nil, 1, 0])
        #expect(turns(leader: 1) == [nil, 0, 1])
    }

    // MARK: Restores

    @Test func `a restored schedule goes on, and makes nothing while the restore is held`() throws {
        try group.count(2 * Self.period)
        let restored = try RestoreFixture.restored(from: group.backup(), then: .init(holds: true))
        let date = Self.start + 2 * Self.period
        let renewal = Self.write(2, .renew(after: Self.id(1)), in: restored)
        #expect(!Self.isDueAfterRestart(in: restored, at: date))
        #expect(try restored.refusal(of: renewal) != nil)
        try restored.take(.open(attempt: restored.attempt))
        #expect(Self.isDueAfterRestart(in: restored, at: date))
        try restored.accept([renewal])
    }

    @Test func `a schedule that is due waits while one region is alone`() throws {
        try group.count(Self.period + Deadline.longestTick)
        try group.accept([.raiseFeatureLevel(FeatureLevel.twoRegions), .beginMode(.alone(region: "eu-west", term: 1))])
        #expect(!Self.isDueAfterRestart(in: group, at: Self.start + Self.period))
        try group.accept([.beginMode(.both(term: 1, WitnessLineage(origin: 1, recovery: 0)))])
        #expect(Self.isDueAfterRestart(in: group, at: Self.start + Self.period))
    }

    @Test func `a redo stops a schedule again`() throws {
        let stop = RepeatedChange.deleteResource(Self.row, generation: group.generation(of: Self.row))
        let restored = try RestoreFixture.restored(from: group.backup(), then: .init(redoes: true))
        try restored.take(.redo([stop], attempt: restored.attempt))
        #expect(Self.schedule(in: restored) == nil)
        #expect(Self.secret(in: restored)?.hasSchedule == false)
    }

    @Test func `the restore of a tenant does not bring back a schedule that was stopped`() throws {
        let items = try group.backup()
        try group.delete(Self.row)
        try Self.addResources(items, to: group)
        #expect(Self.schedule(in: group) == nil)
    }

    @Test func `the restore of a tenant adds the schedule with its secret, to wait one period at most`() throws {
        try group.count(20 * Self.period)
        try group.accept([renewal(2, after: 1)])
        let other = try RestoreFixture.withTenant()
        try Self.addResources(group.backup(), to: other)
        let schedule = try #require(Self.schedule(in: other))
        #expect(schedule.lastVersionID == Self.id(2))
        #expect(schedule.dueElapsed == Self.period + Deadline.longestTick)
    }
}
