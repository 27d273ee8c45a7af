import DatabasePasswords
import DatabaseServing
import TimeFormats

/// The statements for PostgreSQL. libpq quotes every name and every text in them.
final class PostgreSQLSession: DatabaseSession {
    private let connection: PostgreSQLConnection
    private let database: String
    private let driver: PostgreSQLDriver

    init(_ connection: PostgreSQLConnection, database: String, driver: PostgreSQLDriver) {
        self.connection = connection
        self.database = database
        self.driver = driver
    }

    func requirePrimary() throws(DatabaseError) {
        guard try connection.run("SELECT pg_is_in_recovery()") == ["f"] else {
            throw DatabaseError(.disconnected, "this PostgreSQL is a standby; connect to the primary")
        }
    }

    func missingRights(among needed: NeededRights) throws(DatabaseError) -> [MissingRight] {
        try PostgreSQLRights(connection).missing(among: needed)
    }

    /// A slot tells of a standby that is not connected. Logical replication, which has a database, copies no roles.
    func hasReplicas() throws(DatabaseError) -> Bool {
        try !connection.run(
            """
            SELECT 1 FROM pg_stat_replication AS sender JOIN pg_stat_activity USING (pid)
            WHERE datid IS NULL AND sender.application_name NOT IN ('pg_basebackup', 'pg_receivewal')
            UNION SELECT 1 FROM pg_replication_slots WHERE slot_type = 'physical' AND NOT temporary
            """
        ).isEmpty
    }

    // MARK: - The lock

    func lock(_ name: String) throws(DatabaseError) -> Bool {
        let key = "hashtextextended(\(try connection.literal(name)), 0)"
        try connection.run("SET idle_session_timeout = '\(SessionLimits.idleWithLockSeconds)s'")
        if try connection.run("SELECT pg_try_advisory_lock(\(key))") == ["t"] { return true }
        do throws(DatabaseError) {
            // Every user may take an advisory lock, so an account could otherwise prevent its own removal.
            try connection.run(
                """
                SELECT pg_terminate_backend(pid) FROM pg_locks JOIN pg_stat_activity USING (pid)
                WHERE locktype = 'advisory' AND objsubid = 1 AND (classid::bigint << 32 | objid::bigint) = \(key)
                    AND datname = current_database() AND usename IS DISTINCT FROM session_user;
                SELECT pg_advisory_lock(\(key))
                """)
            return true
        } catch {
            guard error.kind == .busy else { throw error }
            // The lock may have been granted in the moment of the timeout.
            try unlock()
            return false
        }
    }

    func unlock() throws(DatabaseError) {
        try connection.run("SELECT pg_advisory_unlock_all(); RESET idle_session_timeout")
    }

    // MARK: - Roles

    func roles(withPrefix prefix: String) throws(DatabaseError) -> [String] {
        try connection.run("SELECT rolname FROM pg_roles WHERE starts_with(rolname, \(connection.literal(prefix)))")
    }

    func createRole(_ name: String) throws(DatabaseError) {
        try connection.run("CREATE ROLE \(connection.identifier(name))")
    }

    // MARK: - Accounts

    func accounts(withPrefix prefix: String) throws(DatabaseError) -> [String] { try roles(withPrefix: prefix) }

    /// PostgreSQL forgets the name of a dropped role.
    func usersOfSessions(withPrefix prefix: String) throws(DatabaseError) -> [String] { [] }

    /// PostgreSQL always names the login of a session.
    func watchSessions() throws(DatabaseError) {}

    func retainControl(of accounts: AccountNames) throws(DatabaseError) {
        try PostgreSQLRights(connection).retainControl(of: accounts)
    }

    func ends(ofAccountsWithPrefix prefix: String) throws(DatabaseError) -> [String: Int64] {
        // An account without an end gets zero, which is the end of no lease.
        let rows = try connection.run(
            """
            SELECT CASE WHEN isfinite(rolvaliduntil) THEN (extract(epoch FROM rolvaliduntil) * 1000)::bigint ELSE 0 END
                || ' ' || rolname
            FROM pg_roles WHERE starts_with(rolname, \(connection.literal(prefix)))
            """)
        var ends: [String: Int64] = [:]
        for row in rows {
            let end = row.prefix { $0 != " " }
            ends[String(row.dropFirst(end.count + 1))] = Int64(end)
        }
        return ends
    }

    func create(_ account: NewAccount) throws(DatabaseError) {
        let name = try connection.identifier(account.name)
        let verb = try number(of: account.name) == nil ? "CREATE" : "ALTER"
        let password = try connection.literal(account.verifier)
        var statements = ["\(verb) ROLE \(name) LOGIN PASSWORD \(password) \(try validity(until: account.validUntil))"]
        for role in account.memberOf { statements.append("GRANT \(try connection.identifier(role)) TO \(name)") }
        // An account may outlive its lease and its role in the file, so it names its heir itself.
        statements.append("COMMENT ON ROLE \(name) IS \(try connection.literal(account.memberOf.first ?? ""))")
        try connection.run(statements.joined(separator: "; "))
        // The account works without this. The next sweep repeats it, and reports a failure.
        try? PostgreSQLRights(connection).retainControl(ofNew: account.name)
    }

    func renew(_ account: String, validUntil: Int64) throws(DatabaseError) -> Bool {
        guard try number(of: account) != nil else { return false }
        try connection.run("ALTER ROLE \(connection.identifier(account)) \(validity(until: validUntil))")
        return true
    }

    func setPassword(of account: String, to password: DatabasePassword) throws(DatabaseError) {
        guard let verifier = password.scramVerifier() else {
            throw DatabaseError(.busy, "OpenSSL cannot compute a verifier")
        }
        try connection.run("ALTER ROLE \(connection.identifier(account)) PASSWORD \(connection.literal(verifier))")
    }

    /// The OID of a role; nil if there is no such role.
    private func number(of role: String) throws(DatabaseError) -> UInt32? {
        let found = try connection.run("SELECT oid FROM pg_roles WHERE rolname = \(connection.literal(role))")
        return found.first.flatMap { UInt32($0) }
    }

    private func validity(until milliseconds: Int64) throws(DatabaseError) -> String {
        let (seconds, rest) = max(milliseconds, 0).quotientAndRemainder(dividingBy: 1000)
        return "VALID UNTIL \(try connection.literal(TimestampFormat.text(seconds: seconds, milliseconds: rest)))"
    }

    // MARK: - Removal

    func lockOut(_ account: String) throws(DatabaseError) {
        guard let number = try number(of: account) else { return }
        let lock = "ALTER ROLE \(try connection.identifier(account)) NOLOGIN PASSWORD NULL"
        let isLocked = (try? connection.run(lock)) != nil
        try RemovalSteps.tryAll { steps throws(DatabaseError) in
            try steps.attempt(signalSessions(of: number))
            guard !isLocked else { return }
            // A session that was changing its own password has held the role's row.
            try steps.attempt(connection.run(lock))
            try steps.attempt(signalSessions(of: number))
        }
    }

    func drop(_ account: String) throws(DatabaseError) {
        guard let number = try number(of: account) else { return try endSessionsOfDroppedRoles() }
        try RemovalSteps.tryAll { steps throws(DatabaseError) in
            try steps.attempt(endSessions(of: number))
            try steps.attempt(handOver(from: account, number: number))
            // PostgreSQL refuses this while the role owns anything, so a failed handover loses nothing.
            try steps.attempt(connection.run("DROP ROLE \(connection.identifier(account))"))
            // A login that was under way at the lockout shows only now.
            try steps.attempt(endSessions(of: number))
        }
    }

    /// Returns whether the role had a session.
    private func signalSessions(of role: UInt32) throws(DatabaseError) -> Bool {
        try signalSessions(where: "usesysid = \(role)")
    }

    /// The server demands the right to the function even if no row matches, so the sessions are looked for first.
    private func signalSessions(where condition: String) throws(DatabaseError) -> Bool {
        let sessions = "FROM pg_stat_activity WHERE \(condition)"
        guard try !connection.run("SELECT pid \(sessions)").isEmpty else { return false }
        return try !connection.run("SELECT pg_terminate_backend(pid) \(sessions)").isEmpty
    }

    private func endSessions(of role: UInt32) throws(DatabaseError) {
        try waitForEndOfSessions { () throws(DatabaseError) in try signalSessions(of: role) }
    }

    /// Sessions outlive a `DROP ROLE` by hand, and nothing tells any more whose they are.
    private func endSessionsOfDroppedRoles() throws(DatabaseError) {
        try waitForEndOfSessions { () throws(DatabaseError) in
            try signalSessions(where: "usesysid IS NOT NULL AND usename IS NULL")
        }
    }

    /// Reassigns what the account owns, and revokes what it was granted. Both work in one database at a time.
    private func handOver(from account: String, number: UInt32) throws(DatabaseError) {
        // What belongs to the whole server, such as a database, can be reassigned from any database.
        let databases = try connection.run(
            """
            SELECT DISTINCT coalesce(datname, current_database())
            FROM pg_shdepend LEFT JOIN pg_database ON pg_database.oid = dbid
            WHERE refclassid = 'pg_authid'::regclass AND refobjid = \(number)
            """)
        guard !databases.isEmpty else { return }
        let heir = try heir(of: number)
        // An administrator who is no superuser acts for the account only as its member.
        let options = connection.requiresAdminOption ? " WITH INHERIT TRUE, SET TRUE" : ""
        try RemovalSteps.tryAll { steps throws(DatabaseError) in
            try steps.attempt(connection.run("GRANT \(connection.identifier(account)) TO CURRENT_USER\(options)"))
            for name in databases { try steps.attempt(handOver(from: account, to: heir, in: name)) }
        }
    }

    /// One transaction does both, because `DROP OWNED` alone would drop the account's tables.
    private func handOver(from account: String, to heir: String, in name: String) throws(DatabaseError) {
        do throws(DatabaseError) {
            let place = name == database ? connection : try driver.administer(name)
            let owner = try place.identifier(account)
            try place.run("REASSIGN OWNED BY \(owner) TO \(place.identifier(heir)); DROP OWNED BY \(owner)")
        } catch {
            guard name != database else { throw error }
            // The session with the lock has survived the failure of another one.
            throw DatabaseError(.refused, "in the database '\(name)': \(error)")
        }
    }

    /// The account's only role, or the one that its comment names. A guess could give a writer's tables to readers.
    private func heir(of account: UInt32) throws(DatabaseError) -> String {
        // Any other heir would run the account's SECURITY DEFINER functions with rights that the account never had.
        let roles = try connection.run(
            """
            SELECT DISTINCT rolname FROM pg_auth_members JOIN pg_roles ON pg_roles.oid = roleid
            WHERE member = \(account)
            """)
        let named = try connection.run("SELECT shobj_description(\(account), 'pg_authid')")
        let candidates = roles.count == 1 ? roles : roles.filter(named.contains)
        guard let heir = candidates.first else {
            throw DatabaseError(
                .refused, "it has objects or privileges, and their heir is unknown; leave it a member of one role")
        }
        return heir
    }
}
