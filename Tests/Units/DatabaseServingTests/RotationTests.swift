import DatabaseServing
import StrictJSON
import Testing

@Suite struct RotationTests {
    private static let steps = ["write secret/db.pending", "set password of b", "login b", "write secret/db"]

    private let world = World()
    private let rule: RotationRule

    init() throws { rule = try ServingConfiguration.parse(exampleFile, source: "file").rotations[0] }

    /// Each call is by a new program, which knows nothing of the earlier ones.
    private var worker: RotationWorker { RotationWorker(driver: world, store: world, monitor: quietMonitor()) }

    /// Adds a version from 1970, which is due.
    private func store(_ text: String?, at path: String = "secret/db") {
        let version = UInt64(world.state.secrets[path, default: []].count + 1)
        let secret = StoredSecret(version: version, writtenAt: 0, value: text.map { Array($0.utf8) })
        world.state.secrets[path, default: []].append(secret)
    }

    private func startWithDueLogin() {
        store(#"{"username":"a","password":"first","host":"db"}"#)
        world.state.accounts = ["a": "first", "b": "older"]
    }

    private func field(_ name: String, of path: String = "secret/db") throws -> String? {
        try JSON(parsing: world.state.secrets[path]?.last?.value ?? [])[name]?.text
    }

    private func expectPublishedLoginWorks() throws {
        let account = try #require(try field("username"))
        #expect(try field("password") == world.state.accounts[account])
    }

    @Test("A password is committed, set, tested and published, in this order") func order() async throws {
        startWithDueLogin()
        _ = try await worker.attend(to: rule)
        #expect(world.takeCalls() == ["lock"] + Self.steps + ["write secret/db.pending", "disconnect"])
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
        if let pending { #expect(try field("password") == pending) }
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

    @Test("A published password that the database refuses is replaced, and never set again") func refused() async throws
    {
        _ = try await worker.attend(to: rule)
        world.state.accounts["a"] = "from a lost rotation"
        _ = try await worker.attend(to: rule)
        try expectPublishedLoginWorks()
        #expect(world.state.accounts["a"] == "from a lost rotation")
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
        store(#"{"username":"b","password":"retired","replaces":1,"drawnAt":0}"#, at: rule.pendingSecret)
        _ = try await worker.attend(to: rule)
        try expectPublishedLoginWorks()
        #expect(try field("username") == "b")
        #expect(try field("password") != "retired")
    }

    @Test("A rotation that keeps failing is retried less often, but once a minute") func retries() {
        let pauses = [1, 2, 4, 5, 1000].map(RotationWorker.pause(afterFailures:))
        #expect(pauses == [5000, 10_000, 40_000, 60_000, 60_000])
    }

    @Test("A rotation on demand alternates between the accounts") func onDemand() async throws {
        for account in ["a", "b", "a"] {
            #expect(try await worker.rotateNow(rule).account == account)
            try expectPublishedLoginWorks()
        }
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
