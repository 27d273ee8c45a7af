import ClientAPI
import DatabaseServing
import Testing

@Suite struct LeaseWorkerTests {
    private let world = World()
    private let roles: [LeasedRole]
    private let worker: LeaseWorker

    init() throws {
        roles = try ServingConfiguration.parse(exampleFile, source: "file").roles
        // Among other tests, minutes can pass between two rounds.
        worker = LeaseWorker(
            roles: roles, driver: world, source: world, monitor: quietMonitor(), sweepInterval: .seconds(86_400))
    }

    /// The lease's ID is its account's name without the prefix.
    private func work(_ step: Claviger_V1_DatabaseWork.Step, _ name: String, role: String = "writer")
        -> Claviger_V1_DatabaseWork
    {
        var work = Claviger_V1_DatabaseWork()
        work.step = step
        work.leaseID = name
        work.account = accountPrefix + name
        work.role = role
        work.verifier = "SCRAM-SHA-256$4096:salt$stored:server"
        return work
    }

    private func addAccounts(_ names: String...) {
        for name in names { world.state.accounts[accountPrefix + name] = "verifier" }
    }

    private func round() async -> [String] {
        _ = await worker.runRound()
        return world.takeCalls()
    }

    private func newSteps(timeForList: Duration = .seconds(600)) -> LeaseSteps {
        LeaseSteps(roles: roles, source: world, monitor: quietMonitor(), timeForList: timeForList)
    }

    private func calls(for work: [Claviger_V1_DatabaseWork]) async throws -> [String] {
        var steps = newSteps()
        return try await calls(for: work, of: &steps)
    }

    /// The calls of one list of work under the lock.
    private func calls(for work: [Claviger_V1_DatabaseWork], of steps: inout LeaseSteps) async throws -> [String] {
        let names = try #require(AccountNames(prefix: accountPrefix))
        let session = try world.connect()
        world.state.work = [work]
        try await steps.work(on: session, names: names)
        return withExtendedLifetime(session) {
            world.takeCalls().filter { !$0.hasPrefix("work") && $0 != "disconnect" }
        }
    }

    @Test("Only the work that is read under the lock is done") func staleWork() async {
        _ = await round()
        world.state.work = [[work(.create, "revoked")], [work(.create, "new")]]
        let calls = await round()
        #expect(calls == ["work", "lock", "work", "create new in write", "confirm new", "unlock"])
    }

    @Test("Nothing is done while another program has the lock") func lockTaken() async {
        addAccounts("orphan")
        world.state.isLockTaken = true
        world.state.work = [[work(.create, "new")]]
        let calls = await round()
        #expect(calls == ["register", "work", "lock"])
    }

    @Test("A lost session ends the list, and the next round asks again") func lostSession() async {
        _ = await round()
        world.state.work = [[work(.create, "one"), work(.create, "two")]]
        world.state.databaseFaults = ["create one in write": .disconnected]
        let calls = await round()
        #expect(calls == ["work", "lock", "work", "create one in write", "disconnect"])
        world.state.work = [[]]
        let next = await round()
        #expect(next == ["register", "work", "lock", "list accounts", "list leases", "list accounts", "unlock"])
    }

    @Test("A failure of the federation releases the lock, and registers the database again") func outage() async {
        _ = await round()
        world.state.work = [[work(.create, "new")]]
        world.state.federationFaults = ["confirm new"]
        let calls = await round()
        #expect(calls.suffix(2) == ["confirm new", "disconnect"])
        let next = await round()
        #expect(next.first == "register")
    }

    @Test("Callers get their accounts first, and every account is locked out before one is dropped")
    func order() async throws {
        addAccounts("old", "older", "kept")
        let list = [
            work(.remove, "old", role: "gone"), work(.create, "new", role: "reader"), work(.remove, "older"),
            work(.renew, "kept"),
        ]
        let expected = [
            "create new in read audit", "renew kept", "confirm new, kept", "lock out old", "lock out older",
            "drop old", "drop older", "confirm old, older",
        ]
        #expect(try await calls(for: list) == expected)
    }

    @Test("A renewal never makes an account") func renewal() async throws {
        let calls = try await calls(for: [work(.renew, "revoked")])
        #expect(calls == ["renew revoked", "confirm missing revoked"])
    }

    @Test("Only a creation that can never succeed is reported as failed") func failedCreations() async throws {
        world.state.databaseFaults = ["create busy in write": .busy, "create refused in write": .refused]
        var plain = work(.create, "plain")
        plain.verifier = "a password"
        let list = [work(.create, "busy"), work(.create, "refused"), work(.create, "odd", role: "odd"), plain]
        let calls = try await calls(for: list)
        #expect(calls.last == "confirm failed refused, failed odd, failed plain")
        #expect(world.state.accounts.isEmpty)
    }

    @Test("A removal that fails is not confirmed, and holds up no other") func failedRemoval() async throws {
        world.state.databaseFaults = ["lock out one": .refused, "drop one": .refused, "drop two": .busy]
        let calls = try await calls(for: [work(.remove, "one"), work(.remove, "two"), work(.remove, "three")])
        #expect(calls.suffix(4) == ["drop two", "drop three", "drop one", "confirm three"])
    }

    @Test("An account whose lockout has failed is dropped all the same") func failedLockout() async throws {
        world.state.databaseFaults = ["lock out one": .refused]
        let calls = try await calls(for: [work(.remove, "one")])
        #expect(calls == ["lock out one", "drop one", "confirm one"])
    }

    @Test("A sweep ends the sessions that have outlived an account without a lease") func lingeringSessions() async {
        world.state.usersOfSessions = [accountPrefix + "dropped", accountPrefix + "changing", "root"]
        world.state.leases.changingAccounts = [accountPrefix + "changing"]
        let calls = await round()
        #expect(calls.suffix(4) == ["list accounts", "lock out dropped", "drop dropped", "unlock"])
    }

    @Test("A missing right stops no work, and the next check has a new session") func missingRight() async {
        let worker = LeaseWorker(
            roles: roles, driver: world, source: world, monitor: quietMonitor(), sweepInterval: .zero)
        world.state.missingRights = [MissingRight(to: "end sessions", remedy: "GRANT")]
        world.state.work = [[work(.create, "new")]]
        _ = await worker.runRound()
        #expect(world.takeCalls().contains("confirm new"))
        world.state.missingRights = []
        _ = await worker.runRound()
        #expect(world.takeCalls().first == "disconnect")
        _ = await worker.runRound()
        #expect(!world.takeCalls().contains("disconnect"))
    }

    @Test("When its time is up, the rest of a list waits") func timeForList() async throws {
        let list = [work(.create, "one"), work(.create, "two"), work(.remove, "three"), work(.remove, "four")]
        var steps = newSteps(timeForList: .zero)
        let calls = try await calls(for: list, of: &steps)
        #expect(
            calls == ["create one in write", "confirm one", "lock out three", "drop three", "confirm three"])
    }

    @Test("A step that has failed comes after the others, and failed steps take turns") func turns() async throws {
        world.state.databaseFaults = ["renew one": .busy, "renew two": .busy, "drop three": .busy]
        let list = [work(.renew, "one"), work(.renew, "two"), work(.remove, "three"), work(.remove, "four")]
        var steps = newSteps(timeForList: .zero)
        let first = try await calls(for: list, of: &steps)
        #expect(first == ["renew one", "lock out three", "drop three"])
        let second = try await calls(for: list, of: &steps)
        #expect(second == ["renew two", "lock out four", "drop four", "confirm four"])
        let third = try await calls(for: Array(list.prefix(2)), of: &steps)
        let fourth = try await calls(for: Array(list.prefix(2)), of: &steps)
        #expect(third + fourth == ["renew one", "renew two"])
    }

    @Test("Renewals that keep failing do not hide the end of their lease for long") func pauses() async throws {
        world.state.databaseFaults = ["renew running": .busy, "drop ended": .busy]
        var steps = newSteps()
        let start = ContinuousClock.now
        for _ in 0..<8 { _ = try await calls(for: [work(.renew, "running"), work(.remove, "ended")], of: &steps) }
        #expect(steps.skippedLeases(at: start).sorted() == ["ended", "running"])
        #expect(!steps.skippedLeases(at: .now + .seconds(1)).contains("running"))
        #expect(steps.skippedLeases(at: start + .seconds(29)).contains("ended"))
    }

    @Test("A server that has become a replica is left, and ends no lease") func demotion() async {
        _ = await round()
        world.state.isReplica = true
        world.state.work = [[work(.renew, "elsewhere")]]
        #expect(await round() == ["disconnect"])
    }

    @Test(
        "No step is done on a foreign account",
        arguments: ["postgres", "clv_0123456789abcdee_x", accountPrefix, accountPrefix + "x'; --", accountPrefix + "X"])
    func foreignAccount(name: String) async {
        _ = await round()
        var foreign = work(.remove, "x")
        foreign.account = name
        world.state.work = [[foreign]]
        let calls = await round()
        #expect(calls == ["work", "lock", "work", "disconnect"])
    }

    @Test("A sweep lists accounts before leases, and mends both sides") func sweep() async {
        addAccounts("active", "changing", "orphan")
        world.state.accounts["postgres"] = "password"
        world.state.leases.activeAccounts = [accountPrefix + "active", accountPrefix + "revoked"]
        world.state.leases.changingAccounts = [accountPrefix + "changing", accountPrefix + "pending"]
        let expected = [
            "register", "work", "lock", "list accounts", "list leases", "list accounts", "confirm missing revoked",
            "lock out orphan", "drop orphan", "unlock",
        ]
        #expect(await round() == expected)
        #expect(await round() == ["work"])
    }

    @Test("A sweep gives each account the end of its lease") func sweepOfEnds() async {
        addAccounts("equal", "later")
        world.state.ends = [accountPrefix + "equal": 5, accountPrefix + "later": 9]
        world.state.leases.activeAccounts = [accountPrefix + "equal", accountPrefix + "later"]
        world.state.leases.activeUntil = [5, 7]
        let calls = await round()
        #expect(calls.suffix(3) == ["list accounts", "renew later", "unlock"])
    }

    @Test("A sweep removes nothing without the list of its own leases", arguments: [true, false])
    func sweepWithoutList(isUnreachable: Bool) async {
        addAccounts("active")
        if isUnreachable {
            world.state.federationFaults = ["list leases"]
        } else {
            world.state.leases.accountPrefix = "clv_fedcba9876543210_"
        }
        let calls = await round()
        #expect(calls.suffix(2) == ["list leases", "unlock"])
    }

    @Test(
        "A prefix that could cover foreign accounts is refused",
        arguments: ["", "clv_", "clv_0123456789abcde_", "clv_0123456789abcdef0", "clv_0123456789abcde%_"])
    func wrongPrefix(prefix: String) async {
        world.state.prefix = prefix
        #expect(await round() == ["register"])
    }

    @Test("The pause of a failed step doubles up to its limit, and a success ends it") func backoff() {
        var failures = FailedSteps()
        let start = ContinuousClock.now
        for milliseconds in [500, 1000, 2000, 4000, 8000, 16_000, 30_000, 30_000] {
            failures.noteFailure(of: "step", at: start)
            #expect(failures.waiting(at: start + .milliseconds(milliseconds - 1)) == ["step"])
            #expect(failures.waiting(at: start + .milliseconds(milliseconds)) == [])
        }
        failures.noteSuccess(of: "step")
        #expect(failures.waiting(at: start) == [])
    }
}
