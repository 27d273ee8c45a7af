package import NIOCore
import SwiftProtobuf

/// The methods of the database service.
package enum DatabaseMethod: String, CaseIterable, Sendable {
    case registerDatabase = "RegisterDatabase"
    case getDatabaseWork = "GetDatabaseWork"
    case confirmDatabaseWork = "ConfirmDatabaseWork"
    case listDatabaseAccounts = "ListDatabaseAccounts"
    case listDatabases = "ListDatabases"
    case removeDatabase = "RemoveDatabase"

    package var path: String { "/claviger.v1.DatabaseService/\(rawValue)" }
}

/// A database's name is `placement/tenant/mount/config/name`. A quorum confirms every answer, and every call is
/// harmless to repeat.
extension FailoverClient {
    /// How many results, and how many missing accounts, one confirmation may have.
    private static let confirmedAtOnce = 64
    /// What a node may need in addition for several log entries, or for a long list.
    private static let timeForBatch = TimeAmount.seconds(2)

    /// Stores the database and replaces its roles. It writes nothing if they are as they were.
    package func registerDatabase(
        _ name: String, engine: Claviger_V1_DatabaseEngine, roles: [Claviger_V1_DatabaseRole], serverMarks: [String],
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_Database {
        var request = Claviger_V1_RegisterDatabaseRequest()
        request.name = name
        request.engine = engine
        request.roles = roles
        request.serverMarks = serverMarks
        let reply: Claviger_V1_RegisterDatabaseResponse = try await send(
            DatabaseMethod.registerDatabase.path, request, toLeaderOf: name, changesNothing: false, timeout: timeout)
        return reply.database
    }

    /// Returns as soon as there is work, or with none after `wait`. A holder that has gone silent delays the call by
    /// `wait`, so that should be short.
    package func databaseWork(
        _ name: String, wait: TimeAmount, skipping leases: [String] = []
    ) async throws(ClientError) -> [Claviger_V1_DatabaseWork] {
        var request = Claviger_V1_GetDatabaseWorkRequest()
        request.name = name
        request.waitMilliseconds = UInt32(clamping: wait.nanoseconds / 1_000_000)
        request.skippedLeaseIds = leases
        let reply: Claviger_V1_GetDatabaseWorkResponse = try await send(
            DatabaseMethod.getDatabaseWork.path, request, route: try route(toKey: name, isWrite: true),
            mayHedge: false, timeout: defaultTimeout + wait, changesNothing: true, extraTime: wait)
        return reply.work
    }

    /// Reports work that is done, and active leases whose accounts do not exist. Long lists take several calls.
    package func confirmDatabaseWork(
        _ name: String, results: [Claviger_V1_DatabaseWorkResult], missingAccounts: [String] = [],
        timeout: TimeAmount? = nil
    ) async throws(ClientError) {
        for start in stride(from: 0, to: max(results.count, missingAccounts.count), by: Self.confirmedAtOnce) {
            var request = Claviger_V1_ConfirmDatabaseWorkRequest()
            request.name = name
            request.results = Array(results.dropFirst(start).prefix(Self.confirmedAtOnce))
            request.missingAccounts = Array(missingAccounts.dropFirst(start).prefix(Self.confirmedAtOnce))
            let _: Claviger_V1_ConfirmDatabaseWorkResponse = try await send(
                DatabaseMethod.confirmDatabaseWork.path, request, toKey: name, isWrite: true, timeout: timeout,
                extraTime: Self.timeForBatch)
        }
    }

    /// All accounts of the database that have a lease, and the prefix of their names.
    package func databaseAccounts(_ name: String, timeout: TimeAmount? = nil) async throws(ClientError)
        -> Claviger_V1_ListDatabaseAccountsResponse
    {
        var request = Claviger_V1_ListDatabaseAccountsRequest()
        request.name = name
        return try await send(
            DatabaseMethod.listDatabaseAccounts.path, request, route: try route(toKey: name, isWrite: true),
            mayHedge: false, timeout: timeout, changesNothing: true, extraTime: Self.timeForBatch)
    }

    /// The databases of `placement/tenant`.
    package func listDatabases(in scope: String) async throws(ClientError) -> [Claviger_V1_Database] {
        var request = Claviger_V1_ListDatabasesRequest()
        request.scope = scope
        let reply: Claviger_V1_ListDatabasesResponse = try await send(
            DatabaseMethod.listDatabases.path, request, route: route(toScope: scope), mayHedge: true, timeout: nil)
        return reply.databases
    }

    /// Removes a database that has no leases. Returns false if there was no such database.
    package func removeDatabase(_ name: String) async throws(ClientError) -> Bool {
        var request = Claviger_V1_RemoveDatabaseRequest()
        request.name = name
        let reply: Claviger_V1_RemoveDatabaseResponse = try await send(
            DatabaseMethod.removeDatabase.path, request, toLeaderOf: name, changesNothing: false)
        return reply.removed
    }
}

extension Claviger_V1_DatabaseWorkResult {
    /// Says that the work is done, or that an account cannot be created.
    package init(_ work: Claviger_V1_DatabaseWork, failed: Bool = false) {
        self.init()
        step = work.step
        leaseID = work.leaseID
        revision = work.revision
        self.failed = failed
    }
}
