package import KeyModel

/// A database whose accounts a tenant leases.
package struct ReportedDatabase: Sendable {
    package let tenant: TenantName
    let path: DatabasePath
    let registration: DatabaseRegistration

    /// Nil for a resource of another kind.
    package init?(_ resource: Resource) {
        guard resource.id.kind == .database, let tenant = resource.id.tenant,
            let path = try? DatabasePath(parsing: resource.id.name),
            let registration = DatabaseRegistration(body: resource.body)
        else { return nil }
        self.tenant = tenant
        self.path = path
        self.registration = registration
    }
}

/// Databases, who may lease their accounts, and who has.
extension Assessment {
    var databaseList: Report.Table {
        Report.Table(
            "databases", ["database", "engine", "servedBy", "registered", "leases", "overdue"],
            note: "The holders store the leases. The database gets the names of its accounts and the verifiers of "
                + "their passwords, and nothing checks where it is.", of: reportedDatabases
        ) { database in
            let own = source.leases.filter {
                $0.tenant == database.tenant && $0.id.mount == database.path.mount && $0.database == database.path.name
            }
            let overdue = own.count { $0.isOverdue(at: source.now) }
            return [
                fullName(database.path.description, of: database.tenant), .text(database.registration.engine.rawValue),
                .text(database.registration.registrar), .date(database.registration.registeredAt), .count(own.count),
                .count(overdue),
            ]
        }
    }

    var databaseRoles: Report.Table {
        let relevant = namedStatements.filter { $0.statement.actions.contains(.action(.createLease)) }
        return Report.Table(
            "databaseRoles", ["role", "database", "ttlSeconds", "maxTTLSeconds", "allowedBy", "forbiddenBy"],
            note: "Statements that select the role and name createLease. Each holds for its own principals."
        ) { row in
            for database in reportedDatabases {
                for role in database.registration.roles {
                    let path = LeaseID.folder(in: database.path.mount) + role.name
                    let target = AccessTarget(placement: state.rule.name, tenant: database.tenant, secret: path)
                    let matching = relevant.filter { $0.statement.selects(target, for: .createLease) }
                    let allowing = matching.filter { $0.statement.effect == .allow }.map(\.name)
                    let forbidding = matching.filter { $0.statement.effect == .forbid }.map(\.name)
                    row([
                        fullName(path, of: database.tenant), .text(database.path.name), .number(UInt64(role.ttl)),
                        .number(UInt64(role.maximumTTL)), .list(allowing), .list(forbidding),
                    ])
                }
            }
        }
    }

    var leaseList: Report.Table {
        Report.Table(
            "leases", ["lease", "account", "principal", "state", "created", "until"],
            note: "The account of an ended lease may work until its database has confirmed the removal.",
            ofMany: source.leases.filter { isReported($0.tenant) }
        ) { lease in
            [
                fullName(lease.id.description, of: lease.tenant), .text(lease.account), .text(lease.principal),
                .text(lease.state.rawValue), .date(lease.createdAt),
                .date(lease.state == .ended ? lease.endedAt : lease.expiresAt),
            ]
        }
    }

    private var reportedDatabases: [ReportedDatabase] { source.databases.filter { isReported($0.tenant) } }

    private func fullName(_ path: String, of tenant: TenantName) -> Report.Value {
        .text("\(state.rule.name)/\(tenant)/\(path)")
    }
}
