import DatabaseServing
import StrictJSON
import Telemetry
import Testing

@Suite struct RotationTests {
    private static let steps = ["write secret/db.pending", "set password of b", "login b", "write secret/db"]

    private let world = World()
    private let rule: RotationRule

    init() throws { rule = try ServingConfiguration.parse(exampleFile, source: "file").rotations[0] }

    /// Each call is by a new program, which knows nothing of the earlier ones.
    private var worker: RotationWorker { RotationWorker(driver: world, store: world, monitor: quietMonitor()) }

    /// Adds a version. One from 1970 is due.
    private func store(_ text: String?, at path: String = "secret/db", writtenAt: Int64 = 0) {
        let version = UInt64(world.state.secrets[path, default: []].count + 1)
        let secret = StoredSecret(version: version, writtenAt: writtenAt, value: text.map { Array($0.utf8) })
        world.state.secrets[path, default: []].append(secret)
    }

    private func startWithDueLogin() {
        store(#"{"username":"a","password":"first","host":"db"}"#)
        world.state.accounts = ["a": "first", "b": "older"]
    }

    private func field(_ name: String, of path: String = "secret/db") throws -> String? {
        try JSON(parsing: world.state.secrets[path]?.last?.value ?? [])[name]?.text
    }

    private var now: Int64 { Timestamp.now().nanoseconds / 1_000_000 }

    /// Returns the accounts as they are afterwards.
    @discardableResult
    private func rotate(times: Int = 1) async throws -> [String: String] {
        for _ in 0..<times { _ = try await worker.rotateNow(rule, isForced: true) }
        return world.state.accounts
    }

    /// Leaves a pending password that its account has, and returns it.
    private func failToPublish() async throws -> String {
        world.state.federationFaults = ["write secret/db"]
        #expect((try? await worker.attend(to: rule)) == nil)
        world.state.federationFaults = []
        return try #require(try field("password", of: rule.pendingSecret))
    }

    private func expectPublishedLoginWorks() throws {
        let account = try #require(try field("username"))
        #expect(try field("password") == world.state.accounts[account])
    }

    @Test("A password is committed, set, tested and published, in this order") func order() async throws {
        startWithDueLogin()
        _ = try await worker.attend(to: rule)
        let record = "write secret/db.pending"
        #expect(world.takeCalls() == ["lock", record, "login a"] + Self.steps + [record, "disconnect"])
        try expectPublishedLoginWorks()
        #expect(try field("host") == "db")
        #expect(try field("password", of: rule.pendingSecret) == nil)
        #expect(world.state.accounts["a"] == "first")
    }

    @Test("A login that is not due is only tested") func notDue() async throws {
        _ = try await worker.attend(to: rule)
        _ = world.takeCalls()
        let pause = try await worker.attend(to: rule)
        #expect(world.takeCalls() == ["login a"])
        #expect(pause == 60_000)
    }

    @Test("A due rotation waits while one region is alone, also at the first look", arguments: [true, false])
    func regionAlone(hasRecord: Bool) async throws {
        startWithDueLogin()
        if hasRecord { store(#"{"server":"","since":0,"inUse":"a"}"#, at: rule.pendingSecret) }
        world.state.isInOneRegion = true
        let pause = try await worker.attend(to: rule)
        #expect(world.state.accounts == ["a": "first", "b": "older"])
        #expect(pause == 60_000)
    }

    @Test("A login that does not work is replaced even while one region is alone") func brokenWhileAlone() async throws
    {
        startWithDueLogin()
        world.state.accounts["a"] = "restored"
        world.state.isInOneRegion = true
        _ = try await worker.attend(to: rule)
        try expectPublishedLoginWorks()
    }

    @Test("After a death at any step the published login works, and a successor finishes", arguments: steps)
    func death(step: String) async throws {
        startWithDueLogin()
        world.state.databaseFaults = [step: .disconnected]
        world.state.federationFaults = [step]
        #expect((try? await worker.attend(to: rule)) == nil)
        try expectPublishedLoginWorks()
        #expect(try field("username") == "a")
        let pending = try? field("password", of: rule.pendingSecret)
        #expect((pending == nil) == (step == Self.steps[0]))

        world.state.databaseFaults = [:]
        world.state.federationFaults = []
        _ = try await worker.attend(to: rule)
        try expectPublishedLoginWorks()
        #expect(try field("username") == "b")
        // Its first owner may still publish a password that the account has.
        #expect(try (field("password") == pending) == Self.steps[2...].contains(step))
    }

    @Test("A stale read never changes the account that is published", arguments: [0, 1, 2])
    func staleRead(pendingLag: Int) async throws {
        startWithDueLogin()
        _ = try await worker.attend(to: rule)
        let accounts = world.state.accounts
        world.state.lag = [rule.secret: 1, rule.pendingSecret: pendingLag]
        _ = try await worker.attend(to: rule)
        #expect(world.state.accounts == accounts)
        #expect(world.state.secrets[rule.secret]?.count == 2)
    }

    @Test("Nothing is written while another program has the lock") func lockTaken() async throws {
        startWithDueLogin()
        world.state.isLockTaken = true
        _ = try await worker.attend(to: rule)
        #expect(world.takeCalls() == ["lock", "disconnect"])
    }

    @Test("A database that has lost one rotation keeps the login that applications may still have")
    func shortRestore() async throws {
        let saved = try await rotate(times: 2)
        try await rotate()
        world.state.accounts = saved
        _ = try await worker.attend(to: rule)
        try expectPublishedLoginWorks()
        #expect(world.state.accounts["b"] == saved["b"])
        #expect(world.state.accounts["a"] != saved["a"])
    }

    @Test("A database that has lost more rotations keeps no retired password", arguments: [2, 3])
    func longRestore(lost: Int) async throws {
        let saved = try await rotate(times: 2)
        try await rotate(times: lost)
        world.state.accounts = saved
        _ = try await worker.attend(to: rule)
        try expectPublishedLoginWorks()
        #expect(Set(world.state.accounts.values).isDisjoint(with: saved.values))
    }

    @Test("A wrong password in the secret does not end the right one") func mistypedPassword() async throws {
        let before = try await rotate()
        store(#"{"username":"a","password":"mistyped"}"#, writtenAt: now)
        _ = try await worker.attend(to: rule)
        try expectPublishedLoginWorks()
        #expect(world.state.accounts["a"] == before["a"])
    }

    @Test("A write of another field does not postpone the rotation") func otherField() async throws {
        let halfPeriod = rule.everyMilliseconds / 2
        world.state.accounts = ["a": "first"]
        store(#"{"username":"a","password":"first"}"#, writtenAt: now - halfPeriod)
        _ = try await worker.attend(to: rule)
        #expect(try field("username") == "a")
        store(#"{"username":"a","password":"first","host":"new"}"#, writtenAt: now)
        var shorter = rule
        shorter.everyMilliseconds = halfPeriod
        _ = try await worker.attend(to: shorter)
        #expect(try field("username") == "b")
    }

    @Test("A secret that has lost its login ends no password") func lostLogin() async throws {
        let before = try await rotate()
        store(#"{"host":"new"}"#, writtenAt: now)
        #expect((try? await worker.attend(to: rule)) == nil)
        #expect(world.state.accounts == before)
    }

    @Test("A program at another server changes neither that server nor the secret") func otherServer() async throws {
        try await rotate()
        world.state.roles = []
        world.state.accounts = ["a": "staging", "b": "staging"]
        #expect((try? await worker.attend(to: rule)) == nil)
        #expect(world.state.accounts == ["a": "staging", "b": "staging"])
        #expect(world.state.secrets[rule.secret]?.count == 1)
    }

    @Test("A login that fails for another reason starts no rotation") func unreachable() async throws {
        _ = try await worker.attend(to: rule)
        _ = world.takeCalls()
        world.state.databaseFaults = ["login a": .disconnected]
        #expect((try? await worker.attend(to: rule)) == nil)
        #expect(world.takeCalls() == ["login a"])
    }

    @Test("A pending password that a restore has brought back is not used") func oldPending() async throws {
        startWithDueLogin()
        let retired = try await failToPublish()
        let backup = world.state.secrets
        _ = try await worker.attend(to: rule)
        try await rotate(times: 2)
        world.state.secrets = backup
        _ = try await worker.attend(to: rule)
        try expectPublishedLoginWorks()
        #expect(!world.state.accounts.values.contains(retired))
    }

    @Test("A rotation that keeps failing is retried less often, but once a minute") func retries() {
        let pauses = [1, 2, 4, 5, 1000].map(RotationWorker.pause(afterFailures:))
        #expect(pauses == [5000, 10_000, 40_000, 60_000, 60_000])
    }

    @Test("A rotation on demand alternates between the accounts") func onDemand() async throws {
        for account in ["a", "b", "a"] {
            #expect(try await worker.rotateNow(rule, isForced: true).account == account)
            try expectPublishedLoginWorks()
        }
    }

    @Test("Only a forced demand replaces a young password") func secondDemand() async throws {
        startWithDueLogin()
        #expect(try await worker.rotateNow(rule, isForced: false).account == "b")
        #expect((try? await worker.rotateNow(rule, isForced: false)) == nil)
        #expect(world.state.accounts["a"] == "first")
    }

    @Test("A forced demand leaves a password that is younger than the demand") func overtakenDemand() async {
        store(#"{"username":"a","password":"first"}"#, writtenAt: now + 3_600_000)
        world.state.accounts = ["a": "first", "b": "before"]
        #expect((try? await worker.rotateNow(rule, isForced: true)) == nil)
        #expect(world.state.accounts["b"] == "before")
    }

    @Test("A demand draws a new password, and the owner of the pending one can no longer publish it")
    func demandAfterLeak() async throws {
        startWithDueLogin()
        let leaked = try await failToPublish()
        _ = world.takeCalls()
        let accounts = try await rotate()
        #expect(!accounts.values.contains(leaked))
        let changes = world.takeCalls().filter { $0 == "write secret/db" || $0 == "set password of b" }
        #expect(changes == ["write secret/db", "set password of b", "write secret/db"])
    }

    @Test(
        "A secret that does not tell the idle account is left alone",
        arguments: [nil, #"{"username":"c","password":"theirs"}"#, #"{"password":"theirs"}"#, #"{"username":7}"#])
    func foreignSecret(value: String?) async {
        store(value)
        #expect((try? await worker.attend(to: rule)) == nil)
        #expect(world.takeCalls() == [])
    }

    @Test("Somebody's secret at the pending path is left alone") func foreignPending() async {
        store(#"{"note":"theirs"}"#, at: rule.pendingSecret)
        #expect((try? await worker.attend(to: rule)) == nil)
        #expect(world.takeCalls() == [])
    }
}
