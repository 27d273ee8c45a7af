import DatabaseServing

/// Compares what the administrator of a MariaDB may do with what the program is going to do.
struct MariaDBRights {
    private let connection: MariaDBConnection
    /// As a statement names it.
    private let administrator: String
    /// Only `SHOW GRANTS` includes what comes from the active role. Its rows are statements, and not prose.
    private let grants: [String]

    init(_ connection: MariaDBConnection) throws(DatabaseError) {
        self.connection = connection
        let name = try connection.run("SELECT CURRENT_USER()").first ?? ""
        let host = String(name.split(separator: "@", omittingEmptySubsequences: false).last ?? "")
        administrator =
            "\(try connection.literal(String(name.dropLast(host.count + 1))))@\(try connection.literal(host))"
        grants = try connection.run("SHOW GRANTS")
    }

    func missing(among needed: NeededRights, accountHost: String) throws(DatabaseError) -> [MissingRight] {
        var missing: [MissingRight] = []
        func require(_ isGranted: Bool, to task: String, _ grant: String, option: String = "") {
            guard !isGranted else { return }
            missing.append(MissingRight(to: task, remedy: "GRANT \(grant) TO \(administrator)\(option)"))
        }

        // Rights on the grant tables stand in for CREATE USER.
        let writes = needed.leasedAccounts == nil ? ["UPDATE"] : ["INSERT", "UPDATE", "DELETE"]
        let mayManage = has("CREATE USER") || writes.allSatisfy { has($0, orOn: "mysql") }
        require(mayManage, to: "create, change or drop accounts", "CREATE USER ON *.*")
        if needed.leasedAccounts != nil {
            // SUPER has included this right before MariaDB 11.
            let version = try connection.run("SELECT VERSION()").first ?? ""
            let mayKill = has("CONNECTION ADMIN") || has("SUPER") && version.hasPrefix("10.")
            require(mayKill, to: "end the sessions of removed accounts", "CONNECTION ADMIN ON *.*")
        }
        if !needed.roles.isEmpty {
            require(has("UPDATE", orOn: "mysql"), to: "activate the role of an account", "UPDATE ON mysql.*")
        }
        let grantable = try connection.run(
            "SELECT ROLE_NAME FROM information_schema.APPLICABLE_ROLES WHERE IS_GRANTABLE = 'YES'")
        for role in needed.roles {
            let name = try connection.literal(role)
            if try exists(role, at: "") {
                require(grantable.contains(role), to: "give accounts a role", name, option: " WITH ADMIN OPTION")
            } else {
                missing.append(
                    MissingRight(to: "find a role", remedy: "CREATE ROLE \(name) WITH ADMIN \(administrator)"))
            }
        }
        for account in needed.rotatedAccounts where try !exists(account, at: accountHost.lowercased()) {
            let name = "\(try connection.literal(account))@\(try connection.literal(accountHost))"
            let remedy = "CREATE USER \(name) IDENTIFIED VIA mysql_native_password USING 'invalid'"
            missing.append(MissingRight(to: "find an account of a rotation", remedy: remedy))
        }
        return missing
    }

    /// Whether the administrator has the privilege on the whole server, or else on one database.
    private func has(_ privilege: String, orOn database: String? = nil) -> Bool {
        let scopes = ["*.*"] + (database.map { ["`\($0)`.*", "\($0).*"] } ?? [])
        return grants.contains { grant in
            let parts = grant.dropFirst("GRANT ".count).split(separator: " ON ", maxSplits: 1)
            guard parts.count == 2, scopes.contains(where: { parts[1].hasPrefix("\($0) TO ") }) else { return false }
            return parts[0].split(separator: ", ").contains { $0 == privilege || $0 == "ALL PRIVILEGES" }
        }
    }

    /// A role has no host.
    private func exists(_ user: String, at host: String) throws(DatabaseError) -> Bool {
        let condition = "User = \(try connection.literal(user)) AND Host = \(try connection.literal(host))"
        return try !connection.run("SELECT 1 FROM mysql.global_priv WHERE \(condition)").isEmpty
    }
}
