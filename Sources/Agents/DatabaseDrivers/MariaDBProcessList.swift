import DatabaseServing

/// Reads the sessions of a MariaDB, and judges which of the listed users can be definers.
struct MariaDBProcessList {
    private struct Row {
        let session: UInt64
        let user: String
        /// A definer's host replaces the client's. The client's port follows, unless it uses a socket.
        let host: String
        let command: String
        let statement: UInt64

        var isRunning: Bool { command != "Sleep" && command != "Connect" }

        /// An IPv6 address without a port looks like one with a port, so both readings count.
        var hosts: [String] { [host, host.lastIndex(of: ":").map { String(host[..<$0]) } ?? host] }

        /// A role has no host, and no client has a pattern for its address.
        var hasHostOfNoClient: Bool { hosts.contains("") || host.contains { "%_/".contains($0) } }
    }

    let connection: MariaDBConnection
    let accountHost: String

    /// Leaves out this session and the server's own threads.
    func read() throws(DatabaseError) -> [SessionOwners.Sighting] {
        let rows = try connection.rows(
            """
            SELECT ID, USER, LOWER(HOST), COMMAND, QUERY_ID FROM information_schema.PROCESSLIST
            WHERE ID <> CONNECTION_ID() AND USER <> 'system user' AND COMMAND NOT LIKE 'Slave%'
                AND COMMAND NOT IN ('Daemon', 'Binlog Dump', 'Delayed insert', 'Delayed_insert')
            """
        ).map {
            Row(session: UInt64($0[0]) ?? 0, user: $0[1], host: $0[2], command: $0[3], statement: UInt64($0[4]) ?? 0)
        }
        let logins = try rows.contains(where: \.isRunning) ? recordedLogins() : [:]
        let definers = try possibleDefiners(among: rows.filter { $0.isRunning && logins[$0.session] == nil })
        return rows.map { row in
            if row.isRunning, let login = logins[row.session] {
                return SessionOwners.Sighting(session: row.session, user: login, evidence: .login)
            }
            let mayHide = row.hasHostOfNoClient || row.hosts.contains { definers.contains("\(row.user)@\($0)") }
            let evidence: SessionOwners.Sighting.Evidence =
                row.command == "Connect" ? .passing : row.isRunning && mayHide ? .perhapsDefiner : .login
            return SessionOwners.Sighting(
                session: row.session, user: row.user, evidence: evidence, statement: row.statement)
        }
    }

    /// Only the Performance Schema keeps the login of a session. It is off by default, and needs a grant.
    private func recordedLogins() throws(DatabaseError) -> [UInt64: String] {
        // A narrower column would cut the names of leased accounts short.
        let isUsable = try connection.run(
            """
            SELECT 1 FROM information_schema.COLUMNS
            WHERE @@performance_schema AND TABLE_SCHEMA = 'performance_schema' AND TABLE_NAME = 'threads'
                AND COLUMN_NAME = 'PROCESSLIST_USER' AND CHARACTER_MAXIMUM_LENGTH >= 80 AND PRIVILEGES LIKE '%select%'
            """)
        guard !isUsable.isEmpty else { return [:] }
        let rows = try connection.rows(
            "SELECT PROCESSLIST_ID, PROCESSLIST_USER FROM performance_schema.threads WHERE PROCESSLIST_USER <> ''")
        return Dictionary(rows.map { (UInt64($0[0]) ?? 0, $0[1]) }) { first, _ in first }
    }

    /// Each has the form `user@host`.
    private func possibleDefiners(among rows: [Row]) throws(DatabaseError) -> Set<String> {
        guard !rows.isEmpty else { return [] }
        let users = Set(rows.map(\.user))
        var definers: Set<String> = []
        do throws(DatabaseError) {
            definers = Set(
                try connection.run("SELECT DISTINCT definer FROM mysql.proc WHERE security_type = 'DEFINER'"))
            guard try hasUnlistedDefiners() else { return definers }
        } catch {
            // An administrator who may not read the routines must reckon with every account.
            guard error.kind == .refused else { throw error }
        }
        let names = try users.map(connection.literal).joined(separator: ", ")
        let accounts = try connection.run(
            "SELECT CONCAT(User, '@', LOWER(Host)) FROM mysql.global_priv WHERE User IN (\(names))")
        // The trigger of a leased account may still be running when that account is dropped.
        return definers.union(accounts).union(users.map { "\($0)@\(accountHost.lowercased())" })
    }

    /// The administrator sees neither triggers nor views, but the server counts the triggers that it has loaded.
    /// A view shows its definer only while it calls a function that has the rights of its invoker.
    private func hasUnlistedDefiners() throws(DatabaseError) -> Bool {
        try !connection.run(
            """
            SELECT 1 FROM information_schema.GLOBAL_STATUS
            WHERE VARIABLE_NAME = 'FEATURE_TRIGGER' AND VARIABLE_VALUE <> '0'
            UNION SELECT 1 FROM mysql.proc WHERE security_type = 'INVOKER' AND type <> 'PROCEDURE' AND db <> 'sys'
            """
        ).isEmpty
    }
}
