package import DatabasePasswords
package import DatabaseServing

/// Reaches MariaDB 10.5 or later through Connector/C.
package struct MariaDBDriver: DatabaseDriver {
    private let server: ServerSettings

    package init(_ server: ServerSettings) { self.server = server }

    package func connect() throws(DatabaseError) -> any DatabaseSession {
        let connection = try MariaDBConnection(server, user: server.user, password: server.readPassword())
        // Without this mode, a grant to a missing account would create one that has no password.
        try connection.run(
            """
            SET SESSION sql_mode = 'NO_AUTO_CREATE_USER', autocommit = 1,
                lock_wait_timeout = \(SessionLimits.lockWaitSeconds),
                max_statement_time = \(SessionLimits.statementSeconds)
            """)
        let session = MariaDBSession(connection, accountHost: server.accountHost)
        try session.requirePrimary()
        do {
            // Without PROCESS, the list of sessions would be silently empty. This table requires it too, and says so.
            try connection.run("SELECT 1 FROM information_schema.INNODB_TRX LIMIT 1")
            try connection.run("SELECT User, Host FROM mysql.global_priv LIMIT 1")
        } catch {
            throw DatabaseError(
                .disconnected, "'\(server.user)' requires PROCESS, and SELECT on mysql.global_priv: \(error)")
        }
        return session
    }

    package func testLogin(of account: String, password: DatabasePassword) throws(DatabaseError) {
        let connection = try MariaDBConnection(server, user: account, password: password.text)
        // The server takes the account whose host fits best, which may be another one, or the anonymous one.
        let admitted = try connection.run("SELECT CURRENT_USER()").first ?? ""
        guard admitted == "\(account)@\(server.accountHost.lowercased())" else {
            throw DatabaseError(
                .refused, "MariaDB takes this login for '\(admitted)'; drop that account, or set accountHost")
        }
    }
}
