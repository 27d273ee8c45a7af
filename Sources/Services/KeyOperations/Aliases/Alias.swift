import Bytes
package import KeyModel
import KeyReplication
package import ServiceCore

/// A second name for a key of the same tenant. It holds the key's id, so it never leads to another key of that name.
struct Alias: ResourceModel {
    static let kindName = "alias"
    private static let format: UInt8 = 1

    let key: KeyID
    /// Milliseconds since 1970.
    let createdAt: Int64
    let updatedAt: Int64

    init(key: KeyID, createdAt: Int64, updatedAt: Int64) {
        self.key = key
        self.createdAt = createdAt
        self.updatedAt = updatedAt
    }

    init?(body: [UInt8]) {
        guard body.count == 33, body[0] == Self.format, let key = KeyID(Array(body[1..<17])) else { return nil }
        let createdAt: UInt64 = body.bigEndian(at: 17)
        let updatedAt: UInt64 = body.bigEndian(at: 25)
        self.init(key: key, createdAt: Int64(bitPattern: createdAt), updatedAt: Int64(bitPattern: updatedAt))
    }

    init?(named name: String, of tenant: TenantName, in view: KeyView) {
        guard let kind = view.resourceCatalog.kind(named: Self.kindName),
            let resource = view.resource(ResourceID(kind: kind.number, tenant: tenant, name: name))
        else { return nil }
        self.init(body: resource.body)
    }

    var body: [UInt8] { [Self.format] + key.bytes + [UInt8](bigEndian: createdAt) + [UInt8](bigEndian: updatedAt) }
}

extension KeyNameResolver {
    /// Lets an alias stand wherever the name of a key does.
    package static let aliases = KeyNameResolver(noun: Alias.kindName) { name, view in
        Alias(named: name.key, of: name.tenant, in: view)?.key
    }
}

/// An alias as callers see it.
package struct AliasDescription: Sendable {
    package let name: AliasName
    package let keyID: KeyID
    /// Nil if the placement lacks the key, as it can after the restore of a tenant.
    package let key: KeyName?
    package let generation: UInt64
    /// Milliseconds since 1970.
    package let createdAt: Int64
    package let updatedAt: Int64
    /// After `setAlias`: the key that the alias pointed to just before, if the caller may list it.
    package internal(set) var earlierKey: KeyName?

    init(_ name: AliasName, _ alias: Alias, key: KeyName?, generation: UInt64) {
        self.name = name
        self.key = key
        self.generation = generation
        keyID = alias.key
        createdAt = alias.createdAt
        updatedAt = alias.updatedAt
    }
}
