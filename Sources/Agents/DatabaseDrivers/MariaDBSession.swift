import CMariaDB
import DatabasePasswords
import DatabaseServing

/// The statements for MariaDB. Connector/C quotes every name and every text in them.
final class MariaDBSession: DatabaseSession {
    private static let watchInterval = Duration.seconds(1)
    /// The wait for sessions that may be somebody else's is short, because other work waits behind it.
    private static let waitForSuspects = Duration.milliseconds(250)
    /// An error names so many sessions.
    private static let namedSuspects = 10

    private let connection: MariaDBConnection
    private let accountHost: String
    /// It ends with the connection, because a server that has restarted uses the numbers of sessions again.
    private var owners = SessionOwners()
    private var nextWatch = ContinuousClock.now

    init(_ connection: MariaDBConnection, accountHost: String) {
        self.connection = connection
        self.accountHost = accountHost
    }

    func requirePrimary() throws(DatabaseError) {
        guard ["0", "OFF"].contains(try connection.run("SELECT @@read_only").first) else {
            throw DatabaseError(.disconnected, "this MariaDB is read-only; connect to the primary")
        }
    }

    func missingRights(among needed: NeededRights) throws(DatabaseError) -> [MissingRight] {
        try MariaDBRights(connection).missing(among: needed, accountHost: accountHost)
    }

    func hasReplicas() throws(DatabaseError) -> Bool {
        try !connection.run(
            """
            SELECT 1 FROM information_schema.PROCESSLIST WHERE COMMAND = 'Binlog Dump'
            UNION SELECT 1 FROM information_schema.GLOBAL_STATUS
            WHERE VARIABLE_NAME = 'WSREP_CLUSTER_SIZE' AND VARIABLE_VALUE NOT IN ('0', '1')
            """
        ).isEmpty
    }

    // MARK: - The lock

    func lock(_ name: String) throws(DatabaseError) -> Bool {
        // The name of a lock has at most 64 characters.
        let key = "SHA2(\(try connection.literal(name)), 256)"
        try connection.run("SET SESSION wait_timeout = \(SessionLimits.idleWithLockSeconds)")
        if try connection.run("SELECT GET_LOCK(\(key), 0)") == ["1"] { return true }
        // Every user may take a named lock, so an account could otherwise prevent its own removal.
        let strangers = try connection.run(
            """
            SELECT ID FROM information_schema.PROCESSLIST WHERE ID = IS_USED_LOCK(\(key))
                AND USER <> (SELECT USER FROM information_schema.PROCESSLIST WHERE ID = CONNECTION_ID())
            """)
        for stranger in strangers.compactMap({ UInt64($0) }) {
            try lookAtSessions()
            // Other sessions of the same user may be waiting for the lock.
            let sessions = owners.user(of: stranger).map { owners.remains(of: $0).sessions }
            try signal(SessionOwners.Remains(sessions: sessions ?? [stranger]))
        }
        if try connection.run("SELECT GET_LOCK(\(key), \(SessionLimits.lockWaitSeconds))") == ["1"] { return true }
        try unlock()
        return false
    }

    func unlock() throws(DatabaseError) {
        try connection.run("DO RELEASE_ALL_LOCKS()")
        try connection.run("SET SESSION wait_timeout = DEFAULT")
    }

    // MARK: - Roles

    func roles(withPrefix prefix: String) throws(DatabaseError) -> [String] {
        let text = try connection.literal(prefix)
        return try connection.run(
            "SELECT User FROM mysql.global_priv WHERE LEFT(User, CHAR_LENGTH(\(text))) = \(text) AND Host = ''")
    }

    func createRole(_ name: String) throws(DatabaseError) {
        try connection.run("CREATE ROLE \(connection.literal(name))")
    }

    // MARK: - Accounts

    func accounts(withPrefix prefix: String) throws(DatabaseError) -> [String] {
        let text = try connection.literal(prefix)
        // A role has no host.
        return try connection.run(
            """
            SELECT DISTINCT User FROM mysql.global_priv
            WHERE LEFT(User, CHAR_LENGTH(\(text))) = \(text) AND Host <> ''
            """)
    }

    func usersOfSessions(withPrefix prefix: String) throws(DatabaseError) -> [String] {
        try lookAtSessions()
        return owners.users.filter { $0.hasPrefix(prefix) }.sorted()
    }

    /// MariaDB's rights hold for all accounts alike.
    func retainControl(of accounts: AccountNames) throws(DatabaseError) {}

    func ends(ofAccountsWithPrefix prefix: String) throws(DatabaseError) -> [String: Int64] { [:] }

    /// The statements are no transaction, but nobody has the password until all have succeeded.
    func create(_ account: NewAccount) throws(DatabaseError) {
        let name = try fullName(account.name, at: accountHost)
        let hash = try connection.literal(account.verifier)
        try connection.run("CREATE USER IF NOT EXISTS \(name) IDENTIFIED BY PASSWORD \(hash)")
        owners.noteCreation(of: account.name)
        for role in account.memberOf {
            try connection.run("GRANT \(connection.literal(role)) TO \(name)")
            try connection.run("SET DEFAULT ROLE \(connection.literal(role)) FOR \(name)")
        }
    }

    /// MariaDB's accounts have no time at which they end.
    func renew(_ account: String, validUntil: Int64) throws(DatabaseError) -> Bool {
        try !fullNames(of: account).isEmpty
    }

    func setPassword(of account: String, to password: DatabasePassword) throws(DatabaseError) {
        let name = try fullName(account, at: accountHost.lowercased())
        let present = try fullNames(of: account)
        guard present.contains(name) else {
            throw DatabaseError(.refused, "there is no account \(name); create it, or correct accountHost")
        }
        if let other = present.first(where: { $0 != name }) {
            throw DatabaseError(.refused, "\(other) would keep its old password; drop or rename that account")
        }
        try connection.run("ALTER USER \(name) IDENTIFIED BY PASSWORD \(connection.literal(password.mariaDBHash))")
    }

    private func fullName(_ user: String, at host: String) throws(DatabaseError) -> String {
        "\(try connection.literal(user))@\(try connection.literal(host))"
    }

    /// The accounts of this name at any host, because the file's `accountHost` may have changed.
    private func fullNames(of user: String) throws(DatabaseError) -> [String] {
        let hosts = try connection.run(
            "SELECT Host FROM mysql.global_priv WHERE User = \(connection.literal(user)) AND Host <> ''")
        return try hosts.map { host throws(DatabaseError) in try fullName(user, at: host) }
    }

    // MARK: - Removal

    func lockOut(_ account: String) throws(DatabaseError) {
        try RemovalSteps.tryAll { steps throws(DatabaseError) in
            try steps.attempt(change(account) { "ALTER USER \($0) ACCOUNT LOCK" })
            try steps.attempt(signalSessions(of: account))
        }
    }

    /// Tables have no owner in MariaDB, so there is nothing to inherit.
    func drop(_ account: String) throws(DatabaseError) {
        try RemovalSteps.tryAll { steps throws(DatabaseError) in
            try steps.attempt(change(account) { "DROP USER IF EXISTS \($0)" })
            // Sessions outlive their account, and a login that was under way at the lockout shows only now.
            try steps.attempt(endSessions(of: account))
        }
    }

    /// Runs a statement for the user's account at each host.
    private func change(_ user: String, by statement: (String) -> String) throws(DatabaseError) {
        // The wait for a backup's global read lock does not go by `lock_wait_timeout`.
        let limit = "SET STATEMENT max_statement_time = \(SessionLimits.lockWaitSeconds) FOR"
        try RemovalSteps.tryAll { steps throws(DatabaseError) in
            for name in try fullNames(of: user) { try steps.attempt(connection.run("\(limit) \(statement(name))")) }
        }
    }

    // MARK: - Sessions

    func watchSessions() throws(DatabaseError) {
        if nextWatch <= .now { try lookAtSessions() }
    }

    private func lookAtSessions() throws(DatabaseError) {
        owners.note(try MariaDBProcessList(connection: connection, accountHost: accountHost).read())
        nextWatch = .now + Self.watchInterval
    }

    private func signalSessions(of user: String) throws(DatabaseError) {
        try lookAtSessions()
        try signal(owners.remains(of: user))
    }

    /// Returns only if no session can be the user's.
    private func endSessions(of user: String) throws(DatabaseError) {
        let isDropped = try fullNames(of: user).isEmpty
        let deadline = ContinuousClock.now + Self.waitForSuspects
        var looks = 0
        try waitForEndOfSessions { () throws(DatabaseError) in
            try lookAtSessions()
            looks += 1
            if isDropped { owners.noteDrop(of: user) }
            let remains = owners.remains(of: user)
            try signal(remains)
            guard remains.sessions.isEmpty else { return true }
            guard !remains.suspects.isEmpty else { return false }
            // It takes two looks to clear a session, however slow the server is.
            guard looks >= 2, deadline <= .now else { return true }
            let named = remains.suspects.prefix(Self.namedSuspects).map { String($0) }.joined(separator: ", ")
            throw DatabaseError(
                .busy,
                "MariaDB does not tell whose some busy sessions are, and they may be its own: \(named); wait for "
                    + "them or end them, or turn performance_schema on and grant SELECT on its table threads")
        }
        owners.forget(user)
    }

    private func signal(_ remains: SessionOwners.Remains) throws(DatabaseError) {
        try RemovalSteps.tryAll { steps throws(DatabaseError) in
            for session in remains.sessions { try steps.attempt(kill("CONNECTION \(session)")) }
            // The session survives this, and shows its own user afterwards.
            for statement in remains.statements { try steps.attempt(kill("QUERY ID \(statement)")) }
        }
    }

    private func kill(_ target: String) throws(DatabaseError) {
        do {
            try connection.run("KILL \(target)")
        } catch {
            if [ER_KILL_DENIED_ERROR, ER_KILL_QUERY_DENIED_ERROR].contains(connection.errorNumber) {
                throw DatabaseError(.refused, "a session stays open, because the administrator lacks CONNECTION ADMIN")
            }
            guard [ER_NO_SUCH_THREAD, ER_NO_SUCH_QUERY].contains(connection.errorNumber) else { throw error }
        }
    }
}
