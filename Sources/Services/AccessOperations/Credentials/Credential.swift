package import KeyModel
import ServiceCore

/// An access key or a token of one user, without its secret.
package struct Credential: Sendable {
    package let id: AccessKeyID
    package let user: TenantPrincipal
    /// The SPIFFE id of whoever created it.
    package let issuer: String
    package let resource: Resource

    /// Nil for a resource of another kind.
    package init?(_ resource: Resource, kinds catalog: ResourceCatalog) {
        guard catalog.kind(resource.id.kind)?.name == CredentialRow.kindName else { return nil }
        try? self.init(StoredResource(resource))
    }

    init(_ stored: StoredResource<CredentialRow>) throws(KMSError) {
        guard let tenant = stored.id.tenant, let (user, id) = CredentialRow.parts(ofName: stored.id.name) else {
            throw KMSError(.corruption, "the name of a stored credential cannot be read")
        }
        self.id = id
        self.user = try TenantPrincipal(.user, named: user, of: tenant)
        issuer = stored.value.issuer
        resource = stored.resource
    }

    /// Milliseconds since 1970. A credential is never replaced, so its generation is its date in microseconds.
    package var createdAt: Int64 { Int64(resource.generation / 1000) }
    /// Milliseconds since 1970; nil for a credential without an end.
    package var expiresAt: Int64? { resource.expiresAt }
}

/// The stored credential, whose secret is derived from its data key. Its name is `USER/ID`, because approvers read the
/// name of a resource and not its body.
struct CredentialRow: ResourceModel {
    static let kindName = "credential"
    private static let format: UInt8 = 1

    let issuer: String

    init(issuer: String) { self.issuer = issuer }

    init?(body: [UInt8]) {
        guard body.first == Self.format else { return nil }
        issuer = String(decoding: body.dropFirst(), as: UTF8.self)
    }

    var body: [UInt8] { [Self.format] + issuer.utf8 }

    static func name(user: String, id: AccessKeyID) -> String { "\(user)/\(id)" }

    static func parts(ofName name: String) -> (user: String, id: AccessKeyID)? {
        let parts = name.split(separator: "/").map(String.init)
        guard parts.count == 2, let id = AccessKeyID(parts[1]) else { return nil }
        return (parts[0], id)
    }
}

/// Leads from an access key id to its credential, because a request does not name its tenant.
package struct AccessKeyRow: ResourceModel, Equatable {
    package static let kindName = "access-key"
    private static let format: UInt8 = 1

    let user: TenantPrincipal

    init(user: TenantPrincipal) { self.user = user }

    package init?(body: [UInt8]) {
        let parts = String(decoding: body.dropFirst(), as: UTF8.self).split(
            separator: "/", omittingEmptySubsequences: false
        ).map(String.init)
        guard body.first == Self.format, parts.count == 2,
            let user = try? TenantPrincipal(.user, named: parts[1], of: TenantName(parts[0]))
        else { return nil }
        self.user = user
    }

    package var body: [UInt8] { [Self.format] + "\(user.tenant)/\(user.name)".utf8 }
}
