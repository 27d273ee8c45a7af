package import KeyModel
import ServiceCore
package import WebTokens

/// A login method of a tenant, with the keys that were fetched for it.
package struct StoredLoginMethod: Sendable {
    package let tenant: TenantName
    package let name: String
    package let document: String
    package let definition: LoginMethod
    /// A generation is also the date of its put in microseconds.
    package let generation: UInt64
    package let fetchedKeys: [IssuerKey]
    /// Zero if no keys were fetched.
    package let keysGeneration: UInt64
    /// The roles that the document has, but that were removed since.
    package internal(set) var removedRoles: [String] = []

    init(_ method: StoredResource<LoginMethodRow>, keys: StoredResource<LoginKeysRow>?) throws(KMSError) {
        guard let tenant = method.id.tenant else { throw KMSError(.corruption, "a stored login method has no tenant") }
        self.tenant = tenant
        name = method.id.name
        document = method.value.document
        generation = method.generation
        keysGeneration = keys?.generation ?? 0
        do {
            definition = try LoginMethod(parsing: method.value.document)
            fetchedKeys = try keys.map { try WebKeySet(parsing: $0.value.keySet).keys } ?? []
        } catch {
            throw KMSError(.corruption, "a stored login method cannot be read", cause: error)
        }
    }

    /// The roles that can log in.
    package var roles: [LoginRole] { definition.roles.filter { !removedRoles.contains($0.name) } }

    /// All methods among the resources of a placement, by tenant and name. It checks no rights.
    package static func all(among resources: some Sequence<Resource>, kinds catalog: ResourceCatalog) throws(KMSError)
        -> [StoredLoginMethod]
    {
        let methodKind = try catalog.kind(of: LoginMethodRow.self).number
        let keysKind = try catalog.kind(of: LoginKeysRow.self).number
        let roleKind = try catalog.kind(of: LoginRoleRow.self).number
        var rows: [ResourceID: Resource] = [:]
        for resource in resources where [methodKind, keysKind, roleKind].contains(resource.id.kind) {
            rows[resource.id] = resource
        }
        var methods: [StoredLoginMethod] = []
        for (id, resource) in rows.sorted(by: { $0.key < $1.key }) where id.kind == methodKind {
            let keys = rows[ResourceID(kind: keysKind, tenant: id.tenant, name: id.name)]
            var method = try StoredLoginMethod(
                StoredResource(resource), keys: keys.map(StoredResource<LoginKeysRow>.init))
            method.removedRoles = method.definition.roles.map(\.name).filter { role in
                let name = LoginRoleRow.name(method: id.name, role: role)
                return rows[ResourceID(kind: roleKind, tenant: id.tenant, name: name)] == nil
            }
            methods.append(method)
        }
        return methods
    }
}
