import AccessOperations
package import KeyModel
package import ServiceCore
import Synchronization

/// Stores the login methods of tenants, and logs callers in by them. It never calls an issuer.
package final class LoginService: Sendable {
    private static let maximumCachedMethods = 2048

    let tokens: TokenService
    /// Saves parsing a document and its keys for each login. An entry counts only for the generations that it has.
    private let cache = Mutex<[String: StoredLoginMethod]>([:])

    package init(core: NodeCore, trustDomain: String) { tokens = TokenService(core: core, trustDomain: trustDomain) }

    var core: NodeCore { tokens.core }
    var credentials: CredentialService { tokens.credentials }

    /// The SPIFFE id that the logins of a role end in.
    package func principal(ofRole role: String, of tenant: TenantName) throws(KMSError) -> String {
        try TenantPrincipal(.role, named: role, of: tenant).uri(in: credentials.trustDomain)
    }

    /// The methods of a tenant as this replica has them, by name. It checks no rights.
    package func methods(of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError) -> [StoredLoginMethod] {
        try methods(of: tenant, after: nil, limit: 2 * LoginLimits.methodsOfTenant, at: runtime)
    }

    func methods(of tenant: TenantName, after name: String?, limit: Int, at runtime: PlacementRuntime)
        throws(KMSError) -> [StoredLoginMethod]
    {
        let table = ResourceTable(of: runtime, at: core)
        let last = try table.id(of: LoginMethodRow.self, tenant: tenant, name: name ?? "")
        var methods: [StoredLoginMethod] = []
        for row in try table.list(LoginMethodRow.self, tenant: tenant, after: last, limit: limit) {
            if let method = try method(row.id.name, of: tenant, at: runtime) { methods.append(method) }
        }
        return methods
    }

    /// The method as this replica has it. `removedRoles` is not filled in.
    func method(_ name: String, of tenant: TenantName, at runtime: PlacementRuntime) throws(KMSError)
        -> StoredLoginMethod?
    {
        let table = ResourceTable(of: runtime, at: core)
        guard let row = try table.read(LoginMethodRow.self, tenant: tenant, name: name) else { return nil }
        let keys = try table.read(LoginKeysRow.self, tenant: tenant, name: name)
        let cacheKey = "\(runtime.name)/\(tenant)/\(name)"
        if let known = cache.withLock({ $0[cacheKey] }), known.generation == row.generation,
            known.keysGeneration == keys?.generation ?? 0
        {
            return known
        }
        let method = try StoredLoginMethod(row, keys: keys)
        cache.withLock { cache in
            if cache.count >= Self.maximumCachedMethods { cache = [:] }
            cache[cacheKey] = method
        }
        return method
    }
}
