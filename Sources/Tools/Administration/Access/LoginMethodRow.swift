package import ClientAPI

/// A login method as commands show it.
package struct LoginMethodRow: Encodable {
    /// A role of the method, and the principal that its logins get.
    package struct Role: Encodable {
        package let name: String
        package let principal: String
        package let removed: Bool
    }

    /// A public key with which the method verifies JWTs.
    package struct Key: Encodable {
        let id: String
        let algorithm: String
        let fetched: Bool
    }

    package let name: String
    package let type: String
    let description: String
    @Nullable var issuer: String?
    @Nullable package var keySource: String?
    package let roles: [Role]
    package let keys: [Key]
    @Nullable var updated: String?
    @Nullable var keysUpdated: String?
    /// Only `show` has the document, and only `put` the ended roles.
    package var document: String?
    package var endedRoles: [String]?

    package init(_ method: Claviger_V1_LoginMethod) {
        name = method.name
        type = method.type
        description = method.description_p
        roles = method.roles.map { Role(name: $0.name, principal: $0.principal, removed: $0.removed) }
        keys = method.keys.map { Key(id: $0.id, algorithm: $0.algorithm, fetched: $0.fetched) }
        issuer = method.issuer.unlessEmpty
        keySource = method.keySource
        updated = Timestamp.text(method.updated)
        keysUpdated = Timestamp.text(method.keysUpdated)
    }

    package static let columns: [Column<LoginMethodRow>] = [
        Column("method") { $0.name }, Column("type") { $0.type },
        Column("roles") { $0.roles.filter { !$0.removed }.map(\.name).joined(separator: ", ").unlessEmpty ?? "-" },
        Column("issuer") { $0.issuer ?? "-" }, Column("keys") { $0.issuer == nil ? "-" : "\($0.keys.count)" },
        Column("updated") { $0.updated ?? "-" },
    ]
}

extension Claviger_V1_LoginMethod {
    /// The URL from which the keys are fetched, if there is one.
    package var keySource: String? { discoveryURL.unlessEmpty ?? jwksURL.unlessEmpty }
}
