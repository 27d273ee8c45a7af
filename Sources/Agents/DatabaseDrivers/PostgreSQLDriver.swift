package import DatabasePasswords
package import DatabaseServing

/// Reaches PostgreSQL 14 or later through libpq.
package struct PostgreSQLDriver: DatabaseDriver {
    private let server: ServerSettings

    package init(_ server: ServerSettings) { self.server = server }

    package func connect() throws(DatabaseError) -> any DatabaseSession {
        let connection = try administer(server.database)
        let session = PostgreSQLSession(connection, database: server.database, driver: self)
        try session.requirePrimary()
        let isCapable = try connection.run(
            """
            SELECT rolsuper OR (rolcreaterole AND pg_has_role('pg_signal_backend', 'USAGE'))
            FROM pg_roles WHERE rolname = current_user
            """)
        guard isCapable == ["t"] else {
            let name = try connection.identifier(server.user)
            throw DatabaseError(
                .disconnected,
                "'\(server.user)' requires CREATEROLE and the role pg_signal_backend; grant both: "
                    + "ALTER ROLE \(name) CREATEROLE INHERIT; GRANT pg_signal_backend TO \(name)")
        }
        return session
    }

    package func testLogin(of account: String, password: DatabasePassword) throws(DatabaseError) {
        let connection = try PostgreSQLConnection(
            server, database: server.database, user: account, password: password.text)
        guard connection.usedPassword else {
            throw DatabaseError(
                .refused, "PostgreSQL admits '\(account)' without a password, so none can be tested; see pg_hba.conf")
        }
    }

    /// Connects to one of the server's databases as the administrator.
    func administer(_ database: String) throws(DatabaseError) -> PostgreSQLConnection {
        // With the usual search path, an account's function could stand in for one of the catalog.
        let settings = [
            "search_path=pg_catalog", "lock_timeout=\(SessionLimits.lockWaitSeconds)s",
            "statement_timeout=\(SessionLimits.statementSeconds)s", "idle_session_timeout=0",
            "default_transaction_read_only=off",
        ]
        let connection = try PostgreSQLConnection(
            server, database: database, user: server.user, password: server.readPassword(),
            options: settings.map { "-c \($0)" }.joined(separator: " "))
        // What the program confirms must survive a crash of the server. Stricter settings stay.
        try connection.run(
            """
            SELECT set_config('synchronous_commit', 'on', false) WHERE current_setting('synchronous_commit') = 'off'
            """)
        return connection
    }
}
