import AccessOperations
package import KeyModel
import KeyReplication
package import ServiceCore

/// What a tenant's logins have left that still works at this replica. Nothing here checks rights. Dates are
/// milliseconds since 1970, and nil stands for no end.
extension LoginService {
    /// When each secret id ends.
    package func endsOfSecretIDs(of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) -> [Int64?] {
        let table = ResourceTable(of: runtime, at: core)
        let plain = try table.list(SecretIDRow.self, tenant: tenant, limit: .max)
        let counted = try table.list(CountedSecretIDRow.self, tenant: tenant, limit: .max)
        var ends: [Int64?] = []
        for (record, row) in plain.map({ ($0.value.record, $0.resource) })
            + counted.map({ ($0.value.record, $0.resource) })
        {
            let method = SecretIDRecord.method(inName: row.id.name)
            let generation = try table.generation(ofRole: record.role, in: method, of: tenant)
            if generation == record.roleGeneration { ends.append(row.expiresAt) }
        }
        return ends
    }

    /// For each method that has tokens, the last date to which one of them can be renewed.
    package func endsOfLogins(of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError)
        -> [(method: String, isAppRole: Bool, end: Int64?)]
    {
        var latest: [String: Int64] = [:]
        for stored in try ResourceTable(of: runtime, at: core).list(TokenRow.self, tenant: tenant, limit: .max) {
            let row = stored.value
            // A child ends with its parent.
            guard row.origin.principal.kind == .role, row.kind != .wrapping, row.depth == 0 else { continue }
            let limit = row.lifetime.maximum == 0 ? Int64.max : row.createdAt + Int64(row.lifetime.maximum) * 1000
            let end = row.lifetime.isRenewable ? limit : stored.resource.expiresAt ?? limit
            guard end > latest[row.origin.source, default: 0], try tokens.validToken(stored, at: runtime) != nil else {
                continue
            }
            latest[row.origin.source] = end
        }
        var found: [(method: String, isAppRole: Bool, end: Int64?)] = []
        for (name, end) in latest {
            let kind = try method(name, of: tenant, at: runtime)?.definition.kind
            found.append((name, kind == .approle, end == .max ? nil : end))
        }
        return found
    }

    /// The tokens whose answers can still be unwrapped.
    package func wrappingTokens(of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) -> [Token] {
        let table = ResourceTable(of: runtime, at: core)
        var found: [Token] = []
        for answer in try table.list(WrappedAnswerRow.self, tenant: tenant, limit: .max) {
            guard let stored = try table.read(TokenRow.self, tenant: tenant, name: answer.id.name),
                let token = try tokens.validToken(stored, at: runtime)
            else { continue }
            found.append(token)
        }
        return found
    }
}
