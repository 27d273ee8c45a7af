import DatabaseServing

/// Compares what the administrator of a PostgreSQL may do with what the program is going to do.
struct PostgreSQLRights {
    private enum Use: String {
        case grant = "give accounts a role"
        case rotate = "rotate a password"
    }

    /// A remedy names so many leased accounts. The next check names the next ones.
    private static let namedAccounts = 20
    /// So many accounts are granted in one sweep, which must not hold up the work on leases.
    private static let accountsAtOnce = 1000
    private static let isNoSuperuser = "current_setting('is_superuser') = 'off'"
    /// `pg_has_role` could ask for the option too, but would walk through all memberships for each row.
    private static let lacksAdminOption = """
        \(isNoSuperuser) AND NOT EXISTS (
            SELECT FROM pg_auth_members WHERE roleid = pg_roles.oid AND admin_option AND pg_has_role(member, 'USAGE'))
        """
    /// Memberships must not form a circle, as they would if `memberOf` named the administrator.
    private static let isGrantable = "\(lacksAdminOption) AND NOT pg_has_role(oid, current_user, 'MEMBER')"

    private let connection: PostgreSQLConnection

    init(_ connection: PostgreSQLConnection) { self.connection = connection }

    func missing(among needed: NeededRights) throws(DatabaseError) -> [MissingRight] {
        let administrator = try written("current_user")
        var missing: [MissingRight] = []
        for role in needed.roles {
            missing += try missingRights(over: role, to: .grant, of: administrator)
            // A member can become the role, and every role may set its own password.
            let reached = "rolcanlogin AND pg_has_role((SELECT oid FROM pg_roles WHERE rolname = "
            for login in try roles(where: "\(reached)\(connection.literal(role))), oid, 'MEMBER')") {
                let name = try written(connection.literal(login))
                let task = "keep a removed account out, because it can set the password of \(name)"
                missing.append(MissingRight(to: task, remedy: "ALTER ROLE \(name) NOLOGIN"))
            }
        }
        for account in needed.rotatedAccounts {
            missing += try missingRights(over: account, to: .rotate, of: administrator)
            guard try holds("NOT has_database_privilege(oid, current_database(), 'CONNECT')", for: account) else {
                continue
            }
            let database = try written("current_database()")
            let remedy = "GRANT CONNECT ON DATABASE \(database) TO \(try written(connection.literal(account)))"
            missing.append(MissingRight(to: "test a rotated password", remedy: remedy))
        }
        let maySignal = "SELECT has_function_privilege('pg_terminate_backend(int, bigint)', 'EXECUTE')"
        if try connection.run(maySignal) != ["t"] {
            let remedy = "GRANT EXECUTE ON FUNCTION pg_terminate_backend TO \(administrator)"
            missing.append(MissingRight(to: "end the sessions of removed accounts", remedy: remedy))
        }
        guard connection.requiresAdminOption, let names = needed.leasedAccounts else { return missing }
        let lost = try roles(where: "\(hasPrefix(of: names)) AND \(Self.lacksAdminOption)").filter(names.contains)
        guard !lost.isEmpty else { return missing }
        // The names of leased accounts need no quotes.
        let named = lost.prefix(Self.namedAccounts).joined(separator: ", ")
        let remedy = "GRANT \(named) TO \(administrator) WITH ADMIN OPTION"
        return missing + [MissingRight(to: "renew, lock or drop \(lost.count) of the leased accounts", remedy: remedy)]
    }

    /// Before version 16, the creator of a role gets no ADMIN OPTION and needs none. An upgrade would thus leave
    /// accounts that the administrator cannot even lock, but it keeps an option that was granted.
    func retainControl(of names: AccountNames) throws(DatabaseError) {
        guard !connection.requiresAdminOption else { return }
        try grantToSelf(roles(where: "\(hasPrefix(of: names)) AND \(Self.isGrantable)").filter(names.contains))
    }

    func retainControl(ofNew account: String) throws(DatabaseError) {
        guard !connection.requiresAdminOption, try holds(Self.isGrantable, for: account) else { return }
        try grantToSelf([account])
    }

    private func grantToSelf(_ accounts: [String]) throws(DatabaseError) {
        guard !accounts.isEmpty else { return }
        let names = try accounts.prefix(Self.accountsAtOnce).map(connection.identifier).joined(separator: ", ")
        try connection.run("GRANT \(names) TO CURRENT_USER WITH ADMIN OPTION")
    }

    private func missingRights(over role: String, to task: Use, of administrator: String)
        throws(DatabaseError) -> [MissingRight]
    {
        let name = try written(connection.literal(role))
        guard try holds("true", for: role) else {
            let subject = task == .grant ? "a role" : "an account of a rotation"
            let remedy = "CREATE \(task == .grant ? "ROLE" : "USER") \(name) ADMIN \(administrator)"
            return [MissingRight(to: "find \(subject)", remedy: remedy)]
        }
        let isReserved =
            task == .rotate && !connection.requiresAdminOption ? "(rolsuper OR rolreplication)" : "rolsuper"
        if try holds("\(isReserved) AND \(Self.isNoSuperuser)", for: role) {
            let subject = "\(task.rawValue), because \(name) is reserved to superusers"
            return [MissingRight(to: subject, remedy: "ALTER ROLE \(administrator) SUPERUSER")]
        }
        guard connection.requiresAdminOption, try holds(Self.lacksAdminOption, for: role) else { return [] }
        return [MissingRight(to: task.rawValue, remedy: "GRANT \(name) TO \(administrator) WITH ADMIN OPTION")]
    }

    // MARK: - Questions about pg_roles

    private func roles(where condition: String) throws(DatabaseError) -> [String] {
        try connection.run("SELECT rolname FROM pg_roles WHERE \(condition) ORDER BY rolname")
    }

    private func holds(_ condition: String, for role: String) throws(DatabaseError) -> Bool {
        try !roles(where: "rolname = \(connection.literal(role)) AND \(condition)").isEmpty
    }

    private func hasPrefix(of names: AccountNames) throws(DatabaseError) -> String {
        "starts_with(rolname, \(try connection.literal(names.prefix)))"
    }

    /// The name that an expression yields, in quotes only if it needs them. The log would escape them.
    private func written(_ expression: String) throws(DatabaseError) -> String {
        try connection.run("SELECT quote_ident(\(expression))").first ?? ""
    }
}
