import Bytes

/// The kinds of resource that a secret consists of.
extension ResourceKindNumber {
    /// A `Secret`, named by its path.
    package static let secret = ResourceKindNumber(20)
    /// A `SecretValueRow`, named by the id of a version. It has the version's data key and its encrypted value.
    package static let secretValue = ResourceKindNumber(21)
    /// A `SecretMetadata`, named by the secret's path.
    package static let secretMetadata = ResourceKindNumber(22)
    /// The `SecretSettings` of a mount, named by the mount's path.
    package static let secretDefaults = ResourceKindNumber(23)
    /// A `SecretDestruction`, whose name begins with the id of its secret.
    package static let secretReceipt = ResourceKindNumber(24)
    /// A `SecretRule`, under a name that its tenant has chosen.
    package static let secretRule = ResourceKindNumber(47)
    /// A `SecretSchedule`, named by the secret's path.
    package static let secretSchedule = ResourceKindNumber(48)
}

extension ResourceID {
    package init(secret path: String, of tenant: TenantName) { self.init(kind: .secret, tenant: tenant, name: path) }

    package init(secretValue id: SecretID, of tenant: TenantName) {
        self.init(kind: .secretValue, tenant: tenant, name: id.description)
    }

    package init(secretMetadata path: String, of tenant: TenantName) {
        self.init(kind: .secretMetadata, tenant: tenant, name: path)
    }

    package init(secretDefaults mount: String, of tenant: TenantName) {
        self.init(kind: .secretDefaults, tenant: tenant, name: mount)
    }

    package init(secretSchedule path: String, of tenant: TenantName) {
        self.init(kind: .secretSchedule, tenant: tenant, name: path)
    }
}

/// The body of a value's resource, by which a restore finds the value's secret.
package struct SecretValueRow: Hashable, Sendable {
    private static let format: UInt8 = 1

    package let path: String

    package init(path: String) { self.path = path }

    /// Nil for bytes that no release has written.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.integer(UInt8.self) == Self.format, let path = reader.utf8Field(), reader.isAtEnd else {
            return nil
        }
        self.path = path
    }

    package var body: [UInt8] {
        var bytes = [Self.format]
        bytes.append(sized: path.utf8)
        return bytes
    }
}

/// What the restore of a tenant may add to the secrets of a running placement.
extension Resource {
    /// Whether this resource of a backup belongs to a secret, and adding it would undo a destruction or leave a value
    /// that no secret lists. `find` looks a resource of the placement up. A backup has secrets before their other rows.
    package func isObsoletePartOfSecret(in find: (ResourceID) -> Resource?) -> Bool {
        guard let tenant = id.tenant else { return false }
        func secret(at path: String) -> Secret? {
            find(ResourceID(secret: path, of: tenant)).flatMap { Secret(body: $0.body) }
        }
        switch id.kind {
        case .secret:
            guard let removal = Secret(body: body).map({ SecretDestruction.name(ofRemoval: $0.id) }) else { break }
            return find(ResourceID(kind: .secretReceipt, tenant: tenant, name: removal)) != nil
        case .secretValue:
            guard let row = SecretValueRow(body: body), let value = SecretID(hexadecimal: id.name) else { break }
            return secret(at: row.path)?.versions.contains { $0.id == value && !$0.isDestroyed } != true
        case .secretMetadata where SecretMetadata(body: body) != nil: return secret(at: id.name)?.hasMetadata != true
        case .secretSchedule where SecretSchedule(body: body) != nil: return secret(at: id.name)?.hasSchedule != true
        default: break
        }
        return false
    }

    /// The resource after the destructions of a secret's versions among these changes. Nil if one removes the secret.
    package func afterDestructions(among changes: [RepeatedChange]) -> Resource? {
        guard id.kind == .secret, var secret = Secret(body: body) else { return self }
        for case .destroySecret(id, secret.id, let numbers, let period) in changes {
            guard let versions = secret.versions(toRedo: numbers, writtenIn: period) else { return nil }
            secret.destroy(versions)
        }
        var changed = self
        changed.body = secret.body
        return changed
    }
}
