import ClientAPI
import FileFollowing
import Files
import FoundationEssentials
import NIOCore
import SwiftProtobuf
import Transport

/// The calls of one database's program to the federation.
struct FederationLink: LeaseSource, SecretStore {
    private let client: FailoverClient
    private let configuration: ServingConfiguration

    /// Reads the identity and begins to connect. No node need answer yet.
    init(_ configuration: ServingConfiguration) async throws {
        var settings = try ClientConfiguration(
            endpoints: configuration.endpoints, identityDirectory: configuration.identity,
            preferredRegions: configuration.regions, report: FileNews.tell)
        settings.trustDomain = configuration.trustDomain
        client = try await FailoverClient(settings)
        self.configuration = configuration
    }

    func close() async { await client.close() }

    /// Follows the identity, and the files for the database, until cancelled.
    func followFiles() async {
        await FileLooks.run { isAsked in
            await FileLooks.offLoop { [files = configuration.server.files] in files.look(isAsked: isAsked) }
            await client.lookAtFiles(isAsked: isAsked)
        }
    }

    // MARK: - Leases

    func register(serverMarks: [String]) async throws(ClientError) -> Claviger_V1_Database {
        let roles = configuration.roles.map { role in
            var message = Claviger_V1_DatabaseRole()
            message.name = role.name
            message.ttlSeconds = role.ttlSeconds
            message.maxTtlSeconds = role.maximumTTLSeconds
            return message
        }
        let engine: Claviger_V1_DatabaseEngine = configuration.server.engine == .postgresql ? .postgresql : .mariadb
        return try await client.registerDatabase(
            configuration.fullName, engine: engine, roles: roles, serverMarks: serverMarks)
    }

    func work(wait: Duration, skipping leases: [String]) async throws(ClientError) -> [Claviger_V1_DatabaseWork] {
        try await client.databaseWork(configuration.fullName, wait: TimeAmount(wait), skipping: leases)
    }

    func confirm(_ results: [Claviger_V1_DatabaseWorkResult], missingAccounts: [String]) async throws(ClientError) {
        try await client.confirmDatabaseWork(configuration.fullName, results: results, missingAccounts: missingAccounts)
    }

    func leasedAccounts() async throws(ClientError) -> Claviger_V1_ListDatabaseAccountsResponse {
        try await client.databaseAccounts(configuration.fullName)
    }

    // MARK: - Secrets

    func isInOneRegion() async -> Bool {
        let name = configuration.tenant.prefix { $0 != "/" }
        let placement = try? await client.describeFederation().placements.first { $0.name == name }
        return placement?.twoRegions.aloneIn.isEmpty == false
    }

    func read(_ path: String, version: UInt64) async throws(ClientError) -> StoredSecret {
        do throws(ClientError) {
            let reply = try await client.getSecret("\(configuration.tenant)/\(path)", version: version)
            return StoredSecret(
                version: reply.version.number, writtenAt: reply.version.createdNanos / 1_000_000,
                value: reply.value.isEmpty ? nil : Array(reply.value))
        } catch {
            guard error.code == .keyNotFound else { throw error }
            return .absent
        }
    }

    func write(_ value: [UInt8], to path: String, replacing version: UInt64) async throws(ClientError) -> StoredSecret {
        let written = try await client.putSecret("\(configuration.tenant)/\(path)", value: value, cas: version)
        return StoredSecret(version: written.number, writtenAt: written.createdNanos / 1_000_000, value: value)
    }

    func forgetWrites() { client.forgetWrittenSecrets() }
}
