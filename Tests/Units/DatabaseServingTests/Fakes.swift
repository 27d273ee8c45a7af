import ClientAPI
import DatabasePasswords
import DatabaseServing
import Logging
import Synchronization
import Telemetry

let accountPrefix = "clv_0123456789abcdef_"

let exampleFile = """
    tenant: eu/acme
    name: shop
    endpoints: [127.0.0.1:7201]
    identity: /identity
    server: {engine: postgresql, host: 127.0.0.1, database: shop, user: admin, passwordFile: /password}
    roles:
      - {name: reader, memberOf: [read, audit], ttl: 1h, maxTTL: 1d}
      - {name: writer, memberOf: [write], ttl: 90s, maxTTL: 90s}
    rotations:
      - {secret: secret/db, accounts: [a, b], every: 30d}
    """

func quietMonitor() -> ServingMonitor {
    var logger = Logger(label: "test")
    logger.logLevel = .critical
    return ServingMonitor(registry: MetricsRegistry(), logger: logger)
}

/// A database and a federation in memory. They note their calls in one list, and fail those that a test names.
final class World: Sendable {
    struct State {
        var calls: [String] = []
        var databaseFaults: [String: DatabaseError.Kind] = [:]
        var federationFaults: Set<String> = []
        /// The password or the verifier of each account.
        var accounts: [String: String] = [:]
        var ends: [String: Int64] = [:]
        var roles: [String] = []
        var usersOfSessions: [String] = []
        var missingRights: [MissingRight] = []
        var isLockTaken = false
        var isReplica = false
        var isInOneRegion = false
        var prefix = accountPrefix
        /// The answers to the next requests for work. The last one repeats.
        var work: [[Claviger_V1_DatabaseWork]] = [[]]
        var leases = Claviger_V1_ListDatabaseAccountsResponse()
        /// All versions of each secret.
        var secrets: [String: [StoredSecret]] = [:]
        /// Until the next write, reads miss so many of a secret's latest versions.
        var lag: [String: Int] = [:]
    }

    private let lockedState = Mutex(State())

    init() { state.leases.accountPrefix = accountPrefix }

    var state: State {
        get { lockedState.withLock { $0 } }
        set { lockedState.withLock { $0 = newValue } }
    }

    /// Returns the calls since the last time, without the accounts' prefix.
    func takeCalls() -> [String] {
        defer { state.calls = [] }
        return state.calls
    }

    fileprivate func callDatabase(_ call: String) throws(DatabaseError) {
        let short = call.replacing(accountPrefix, with: "")
        state.calls.append(short)
        if let kind = state.databaseFaults[short] { throw DatabaseError(kind, "a fault") }
    }

    private func callFederation(_ call: String) throws(ClientError) {
        let short = call.replacing(accountPrefix, with: "")
        state.calls.append(short)
        if state.federationFaults.contains(short) { throw ClientError(.unreachable, "a fault") }
    }
}

extension World: DatabaseDriver {
    func connect() throws(DatabaseError) -> any DatabaseSession { FakeSession(self) }

    func testLogin(of account: String, password: DatabasePassword) throws(DatabaseError) {
        try callDatabase("login \(account)")
        guard state.accounts[account] == password.text else { throw DatabaseError(.wrongPassword, "refused") }
    }
}

extension World: LeaseSource {
    func register(serverMarks: [String]) async throws(ClientError) -> Claviger_V1_Database {
        try callFederation("register")
        var database = Claviger_V1_Database()
        database.accountPrefix = state.prefix
        return database
    }

    func work(wait: Duration, skipping leases: [String]) async throws(ClientError) -> [Claviger_V1_DatabaseWork] {
        try callFederation((["work"] + leases.map { "skipping \($0)" }).joined(separator: " "))
        return state.work.count > 1 ? state.work.removeFirst() : state.work[0]
    }

    func confirm(_ results: [Claviger_V1_DatabaseWorkResult], missingAccounts: [String]) async throws(ClientError) {
        let done = results.map { $0.failed ? "failed \($0.leaseID)" : $0.leaseID }
        try callFederation("confirm " + (done + missingAccounts.map { "missing \($0)" }).joined(separator: ", "))
    }

    func leasedAccounts() async throws(ClientError) -> Claviger_V1_ListDatabaseAccountsResponse {
        try callFederation("list leases")
        return state.leases
    }
}

extension World: SecretStore {
    func read(_ path: String, version: UInt64) async throws(ClientError) -> StoredSecret {
        let versions = state.secrets[path, default: []].dropLast(state.lag[path] ?? 0)
        return versions.last { version == 0 || $0.version == version } ?? .absent
    }

    func write(_ value: [UInt8], to path: String, replacing version: UInt64) async throws(ClientError) -> StoredSecret {
        try callFederation("write \(path)")
        guard state.secrets[path]?.last?.version ?? 0 == version else { throw ClientError(.generationConflict, "cas") }
        let now = Timestamp.now().nanoseconds / 1_000_000
        let written = StoredSecret(version: version + 1, writtenAt: now, value: value)
        state.secrets[path, default: []].append(written)
        state.lag = [:]
        return written
    }

    func forgetWrites() {}

    func isInOneRegion() async -> Bool { state.isInOneRegion }
}

private final class FakeSession: DatabaseSession {
    private let world: World

    init(_ world: World) { self.world = world }

    deinit { world.state.calls.append("disconnect") }

    func requirePrimary() throws(DatabaseError) {
        if world.state.isReplica { throw DatabaseError(.disconnected, "a replica") }
    }

    func missingRights(among needed: NeededRights) throws(DatabaseError) -> [MissingRight] { world.state.missingRights }

    func lock(_ name: String) throws(DatabaseError) -> Bool {
        try world.callDatabase("lock")
        return !world.state.isLockTaken
    }

    func unlock() throws(DatabaseError) { try world.callDatabase("unlock") }

    func roles(withPrefix prefix: String) throws(DatabaseError) -> [String] { world.state.roles }

    func createRole(_ name: String) throws(DatabaseError) { world.state.roles.append(name) }

    /// It ignores the prefix, as a careless pattern would.
    func accounts(withPrefix prefix: String) throws(DatabaseError) -> [String] {
        try world.callDatabase("list accounts")
        return world.state.accounts.keys.sorted()
    }

    func usersOfSessions(withPrefix prefix: String) throws(DatabaseError) -> [String] { world.state.usersOfSessions }

    func hasReplicas() throws(DatabaseError) -> Bool { false }

    func watchSessions() throws(DatabaseError) {}

    func retainControl(of accounts: AccountNames) throws(DatabaseError) {}

    func ends(ofAccountsWithPrefix prefix: String) throws(DatabaseError) -> [String: Int64] { world.state.ends }

    func create(_ account: NewAccount) throws(DatabaseError) {
        try world.callDatabase("create \(account.name) in \(account.memberOf.joined(separator: " "))")
        world.state.accounts[account.name] = account.verifier
    }

    func renew(_ account: String, validUntil: Int64) throws(DatabaseError) -> Bool {
        try world.callDatabase("renew \(account)")
        return world.state.accounts[account] != nil
    }

    func lockOut(_ account: String) throws(DatabaseError) { try world.callDatabase("lock out \(account)") }

    func drop(_ account: String) throws(DatabaseError) {
        try world.callDatabase("drop \(account)")
        world.state.accounts[account] = nil
    }

    func setPassword(of account: String, to password: DatabasePassword) throws(DatabaseError) {
        try world.callDatabase("set password of \(account)")
        world.state.accounts[account] = password.text
    }
}
