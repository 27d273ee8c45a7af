import Audit
import Bytes
package import KeyModel
import KeyReplication
package import ServiceCore
import Sovereignty

/// What a caller asks for a secret id. Zero stands for the role's value, and no value may exceed the role's.
package struct SecretIDRequest: Sendable {
    package var seconds: Int64 = 0
    package var uses = 0
    package var metadata: [MetadataEntry] = []

    package init() {}
}

/// A new secret id, which no later call returns.
package struct IssuedSecretID: Sendable {
    package let secret: String
    /// Audit records name the secret id by it.
    package let accessor: String
    /// Zero for no limit.
    package let seconds: Int64
    package let uses: UInt32
}

/// The role ids and secret ids of AppRoles, and the logins with them.
extension LoginService {
    private static let roleNameKey = "role_name"

    /// Requires `createSecretId`.
    package func roleID(
        ofRole name: String, in method: String, of tenant: TenantName, in placement: PlacementName,
        in context: RequestContext
    ) async throws(KMSError) -> String {
        try await core.serve(.createSecretId, in: context) { call in
            let runtime = try await core.admit(to: .tenant(placement, tenant), call: &call)
            let (role, generation) = try appRole(name, in: method, of: tenant, at: runtime, call: &call)
            call.record.effect = .read(.roleID(method: method, role: role.name))
            return try Self.id(of: role, generation: generation, in: method, of: tenant)
        }
    }

    /// Requires `createSecretId`. It takes no idempotency key, since a retry would draw another secret.
    package func createSecretID(
        ofRole name: String, in method: String, of tenant: TenantName, in placement: PlacementName,
        _ request: SecretIDRequest, in context: RequestContext
    ) async throws(KMSError) -> IssuedSecretID {
        try await core.serve(.createSecretId, in: context) { call in
            let runtime = try await core.admit(to: .tenant(placement, tenant), call: &call)
            try core.throttle(tenant: tenant, key: nil, now: monotonicNow(), call: &call)
            let (role, generation) = try appRole(name, in: method, of: tenant, at: runtime, call: &call)
            try LoginLimits.check(request.metadata)
            try checkRoomForSecretID(in: tenant, at: runtime)
            let secret = Hexadecimal.encode(try core.randomBytes(32))
            let digest = try SecretDigest.of(secret)
            let issued = IssuedSecretID(
                secret: secret, accessor: SecretDigest.accessor(of: digest),
                seconds: try Self.limit(
                    "ttl", asked: min(request.seconds, Int64(UInt32.max)), ofRole: role.secretIDTTL),
                uses: try Self.limit("num_uses", asked: LoginLimits.uses(request.uses), ofRole: role.secretIDUses))
            let record = SecretIDRecord(
                role: role.name, roleGeneration: generation, usesLeft: issued.uses,
                metadata: request.metadata.filter { $0.key != Self.roleNameKey })
            let rowName = SecretIDRecord.name(method: method, digest: digest)
            let expiresAt = issued.seconds == 0 ? nil : core.wallClock() + issued.seconds * 1000
            try await ResourceTable(of: runtime, at: core).writeOnce("create secret id", call: &call) { transaction in
                transaction.summary = .secretIDCreated(accessor: issued.accessor, method: method, role: role.name)
                if issued.uses == 0 {
                    try transaction.put(SecretIDRow(record), tenant: tenant, name: rowName, expiresAt: expiresAt)
                } else {
                    try transaction.put(CountedSecretIDRow(record), tenant: tenant, name: rowName, expiresAt: expiresAt)
                }
            }
            return issued
        }
    }

    // MARK: Logins

    func proveSecretID(_ attempt: LoginAttempt, by method: StoredLoginMethod, at runtime: PlacementRuntime) throws
        -> ProvenCaller
    {
        guard !attempt.roleID.isEmpty else { throw LoginRefusal.missing("role_id") }
        guard !attempt.secretID.isEmpty else { throw LoginRefusal.missing("secret_id") }
        let tenant = method.tenant
        let table = ResourceTable(of: runtime, at: core)
        let digest = try SecretDigest.of(attempt.secretID)
        let name = SecretIDRecord.name(method: method.name, digest: digest)
        let counted = try table.read(CountedSecretIDRow.self, tenant: tenant, name: name)?.value.record
        guard let record = try counted ?? table.read(SecretIDRow.self, tenant: tenant, name: name)?.value.record,
            let (role, generation) = try role(record.role, of: method, at: runtime),
            generation == record.roleGeneration,
            NameRules.same(attempt.roleID, try Self.id(of: role, generation: generation, in: method.name, of: tenant))
        else { throw LoginRefusal.ofStranger("invalid role or secret ID") }
        return ProvenCaller(
            role: role, roleGeneration: generation, subject: "secret id \(SecretDigest.accessor(of: digest))",
            metadata: record.metadata + [(Self.roleNameKey, role.name)], countedSecretID: counted == nil ? nil : name)
    }

    /// Counts the use in the entry that stores the token, so that each use gives exactly one token.
    static func spendSecretID(_ name: String, of tenant: TenantName, in transaction: inout ResourceTransaction)
        throws(KMSError)
    {
        guard let stored = try transaction.read(CountedSecretIDRow.self, tenant: tenant, name: name) else {
            throw KMSError(.generationConflict, "another login has had the last use of the secret id")
        }
        var record = stored.value.record
        guard record.usesLeft > 1 else {
            return try transaction.delete(CountedSecretIDRow.self, tenant: tenant, name: name)
        }
        record.usesLeft -= 1
        try transaction.put(
            CountedSecretIDRow(record), tenant: tenant, name: name, expiresAt: stored.resource.expiresAt)
    }

    // MARK: Steps

    private func appRole(
        _ name: String, in methodName: String, of tenant: TenantName, at runtime: PlacementRuntime, call: inout Call
    ) throws(KMSError) -> (role: LoginRole, generation: UInt64) {
        guard let method = try method(methodName, of: tenant, at: runtime), method.definition.kind == .approle,
            let found = try role(name, of: method, at: runtime)
        else {
            try call.confirmAbsence(of: "the role", in: runtime.name)
            throw KMSError(
                reason: .notFound(.resource(kind: LoginRoleRow.kindName)),
                "the role does not exist in an AppRole login method of that name")
        }
        return found
    }

    /// A role id is no secret, so it needs no random part. It has the form of a UUID, as in Vault.
    private static func id(of role: LoginRole, generation: UInt64, in method: String, of tenant: TenantName)
        throws(KMSError) -> String
    {
        if let id = role.roleID { return id }
        let bytes = try sha256(of: Array("claviger role id\0\(tenant)\0\(method)\0\(role.name)\0\(generation)".utf8))
        let groups: [Range<Int>] = [0..<4, 4..<6, 6..<8, 8..<10, 10..<16]
        return groups.map { Hexadecimal.encode(bytes[$0]) }.joined(separator: "-")
    }

    private static func limit<Number: BinaryInteger>(_ field: String, asked: Number, ofRole limit: Number)
        throws(KMSError) -> Number
    {
        guard limit == 0 || asked <= limit else {
            throw KMSError(.invalidRequest, "\(field) cannot be higher than the role's, which is \(limit)")
        }
        return asked == 0 ? limit : asked
    }

    private func checkRoomForSecretID(in tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) {
        let catalog = core.resourceCatalog
        let kinds = [try catalog.kind(of: SecretIDRow.self), try catalog.kind(of: CountedSecretIDRow.self)]
        let count = kinds.reduce(0) { $0 + runtime.view.resourceCount(of: $1.number, tenant: tenant) }
        guard count < LoginLimits.secretIDsOfTenant else {
            throw KMSError(
                .quotaExceeded,
                "a tenant has at most \(LoginLimits.secretIDsOfTenant) secret ids: give them a ttl, or remove a role")
        }
    }
}
