import ClientAPI
package import KeyModel
package import LeaseOperations
package import NIOCore
import ServiceCore
package import Serving
package import UnaryGRPC

/// Serves `claviger-database`, and the list and the removal of databases.
package struct DatabaseHandler: NativeHandler {
    package let methods = DatabaseMethod.allCases.map(\.path)
    private let service: DatabaseService

    package init(service: DatabaseService) { self.service = service }

    /// Every running program keeps one call waiting for work, and one connection cannot take all places.
    package func makeLimit() -> ConcurrencyLimit { ConcurrencyLimit(total: 2048, perOwner: 64) }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch DatabaseMethod.allCases[call.methodIndex] {
        case .registerDatabase: return try encode(await register(decode(call), in: context))
        case .getDatabaseWork: return try encode(await work(decode(call), in: context))
        case .confirmDatabaseWork: return try encode(await confirm(decode(call), in: context))
        case .listDatabaseAccounts: return try encode(await accounts(decode(call), in: context))
        case .listDatabases: return try encode(await list(decode(call), in: context))
        case .removeDatabase: return try encode(await remove(decode(call), in: context))
        }
    }

    private func register(_ request: Claviger_V1_RegisterDatabaseRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_RegisterDatabaseResponse
    {
        let name = try DatabaseName(parsing: request.name)
        let engine: DatabaseRegistration.Engine
        switch request.engine {
        case .postgresql: engine = .postgresql
        case .mariadb: engine = .mariadb
        case .unspecified, .UNRECOGNIZED:
            throw KMSError(.invalidRequest, "the engine of a database is postgresql or mariadb")
        }
        let roles = request.roles.map {
            DatabaseRegistration.Role(name: $0.name, ttl: $0.ttlSeconds, maximumTTL: $0.maxTtlSeconds)
        }
        let database = try await service.register(
            name, engine: engine, roles: roles, serverMarks: request.serverMarks, context: context)
        var reply = Claviger_V1_RegisterDatabaseResponse()
        reply.database = Self.message(database, of: name.tenant, in: name.placement)
        return reply
    }

    private func work(_ request: Claviger_V1_GetDatabaseWorkRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_GetDatabaseWorkResponse
    {
        let found = try await service.work(
            for: DatabaseName(parsing: request.name), wait: .milliseconds(request.waitMilliseconds),
            skipping: request.skippedLeaseIds, context: context)
        var reply = Claviger_V1_GetDatabaseWorkResponse()
        reply.work = found.map { Self.message($0) }
        return reply
    }

    private func confirm(_ request: Claviger_V1_ConfirmDatabaseWorkRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_ConfirmDatabaseWorkResponse
    {
        var outcomes: [DatabaseWork.Outcome] = []
        for result in request.results { outcomes.append(try Self.outcome(result)) }
        try await service.confirm(
            outcomes, missing: request.missingAccounts, of: DatabaseName(parsing: request.name), context: context)
        return Claviger_V1_ConfirmDatabaseWorkResponse()
    }

    private func accounts(_ request: Claviger_V1_ListDatabaseAccountsRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_ListDatabaseAccountsResponse
    {
        let found = try await service.accounts(of: DatabaseName(parsing: request.name), context: context)
        var reply = Claviger_V1_ListDatabaseAccountsResponse()
        reply.accountPrefix = found.prefix
        reply.activeAccounts = found.active.map(\.account)
        reply.activeUntil = found.active.map(\.expiresAt)
        reply.changingAccounts = found.changing
        return reply
    }

    private func list(_ request: Claviger_V1_ListDatabasesRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_ListDatabasesResponse
    {
        let target = try AccessTarget(parsing: request.scope)
        guard let placement = target.placement, let tenant = target.tenant, target.key == nil else {
            throw KMSError(.invalidRequest, "databases belong to a tenant: name it as placement/tenant")
        }
        let found = try await service.list(of: tenant, in: placement, context: context)
        var reply = Claviger_V1_ListDatabasesResponse()
        reply.databases = found.map { Self.message($0, of: tenant, in: placement) }
        reply.partial = service.mayHideDatabases(of: tenant, in: placement, from: context)
        return reply
    }

    private func remove(_ request: Claviger_V1_RemoveDatabaseRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_RemoveDatabaseResponse
    {
        var reply = Claviger_V1_RemoveDatabaseResponse()
        reply.removed = try await service.remove(DatabaseName(parsing: request.name), context: context)
        return reply
    }

    // MARK: - Messages

    private static func message(_ database: RegisteredDatabase, of tenant: TenantName, in placement: PlacementName)
        -> Claviger_V1_Database
    {
        let registration = database.registration
        var row = Claviger_V1_Database()
        row.name = "\(placement)/\(tenant)/\(database.path)"
        switch registration.engine {
        case .postgresql: row.engine = .postgresql
        case .mariadb: row.engine = .mariadb
        }
        row.roles = registration.roles.map { role in
            var entry = Claviger_V1_DatabaseRole()
            entry.name = role.name
            entry.ttlSeconds = role.ttl
            entry.maxTtlSeconds = role.maximumTTL
            return entry
        }
        row.accountPrefix = database.accountPrefix
        row.serverMark = registration.serverMark
        row.registeredBy = registration.registrar
        row.registeredAt = registration.registeredAt
        return row
    }

    private static func message(_ work: DatabaseWork) -> Claviger_V1_DatabaseWork {
        let lease = work.lease
        var row = Claviger_V1_DatabaseWork()
        switch work.step {
        case .create: row.step = .create
        case .renew: row.step = .renew
        case .remove: row.step = .remove
        }
        row.leaseID = lease.id.description
        row.account = lease.account
        row.role = lease.id.role
        row.verifier = lease.verifier
        row.validUntil = work.step == .remove ? 0 : lease.expiresAt
        row.revision = lease.generation
        return row
    }

    private static func outcome(_ result: Claviger_V1_DatabaseWorkResult) throws(KMSError) -> DatabaseWork.Outcome {
        let step: DatabaseWork.Step? =
            switch result.step {
            case .create: .create
            case .renew: .renew
            case .remove: .remove
            case .unspecified, .UNRECOGNIZED: nil
            }
        guard let step, let id = LeaseID(result.leaseID) else {
            throw KMSError(.invalidRequest, "a result must have the step and the lease ID of its work")
        }
        return DatabaseWork.Outcome(step, of: id, revision: result.revision, hasFailed: result.failed)
    }
}
