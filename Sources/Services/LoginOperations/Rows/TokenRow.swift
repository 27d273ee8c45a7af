package import AccessOperations
import KeyModel
import ServiceCore

/// What a token descends from: the credential of a user, or a role of a login method. The token ends with it.
package struct TokenOrigin: Hashable, Sendable {
    package let principal: TenantPrincipal
    /// The id of the credential, or the name of the method.
    let source: String
    /// The generation of the credential or the role. A later one of the same name has another.
    let generation: UInt64
}

/// A token without its secret. It belongs to its tenant, and its name is the SHA-256 of the secret.
package struct TokenRow: ResourceModel {
    /// The type of a token. The raw value is stored.
    package enum Kind: UInt8, Sendable {
        case service = 1
        /// Can be neither renewed nor revoked by its holder.
        case batch = 2
        /// Only gives out one answer.
        case wrapping = 3
    }

    package static let kindName = "token"

    package internal(set) var kind = Kind.service
    package let origin: TokenOrigin
    /// The name of the parent's row. Nil after a login, and for the child of a user's token.
    var parent: String?
    /// How many ancestors the token has.
    package internal(set) var depth: UInt8 = 0
    /// The policies that alone may allow; nil for all.
    package internal(set) var narrowing: [String]?
    /// The name and the key of the certificate that has logged in. The revocation of either ends the token.
    var certificate: [String] = []
    /// Milliseconds since 1970.
    package let createdAt: Int64
    package internal(set) var lifetime: TokenLifetime
    /// Zero for a token that does not count its uses.
    package internal(set) var usesLeft: UInt32 = 0
    /// The path of the request that has made the token.
    package let path: String
    package internal(set) var displayName = ""
    package internal(set) var metadata: [MetadataEntry] = []

    init(origin: TokenOrigin, createdAt: Int64, lifetime: TokenLifetime, path: String) {
        self.origin = origin
        self.createdAt = createdAt
        self.lifetime = lifetime
        self.path = path
    }

    package init?(body: [UInt8]) {
        guard var reader = RowReader(body), let kind = reader.integer(UInt8.self).flatMap(Kind.init(rawValue:)),
            let origin = reader.origin(), let parent = reader.text(), let depth = reader.integer(UInt8.self),
            let isNarrowed = reader.flag(), let policies = reader.texts(), isNarrowed || policies.isEmpty,
            let certificate = reader.texts(), let createdAt = reader.integer(Int64.self),
            (0..<Milliseconds.latest).contains(createdAt), let lifetime = reader.lifetime(),
            let usesLeft = reader.integer(UInt32.self), let path = reader.text(), let displayName = reader.text(),
            let metadata = reader.metadata(), reader.isAtEnd
        else { return nil }
        self.init(origin: origin, createdAt: createdAt, lifetime: lifetime, path: path)
        self.kind = kind
        self.parent = parent.isEmpty ? nil : parent
        self.depth = depth
        self.narrowing = isNarrowed ? policies : nil
        self.certificate = certificate
        self.usesLeft = usesLeft
        self.displayName = displayName
        self.metadata = metadata
    }

    package var body: [UInt8] {
        var writer = RowWriter()
        writer.add(kind.rawValue)
        writer.add(origin.principal.tenant.rawValue)
        writer.add(origin.principal.kind == .role)
        writer.add(origin.principal.name)
        writer.add(origin.source)
        writer.add(origin.generation)
        writer.add(parent ?? "")
        writer.add(depth)
        writer.add(narrowing != nil)
        writer.add(narrowing ?? [])
        writer.add(certificate)
        writer.add(createdAt)
        writer.add(lifetime.initial)
        writer.add(lifetime.period)
        writer.add(lifetime.maximum)
        writer.add(lifetime.explicitMaximum)
        writer.add(lifetime.isRenewable)
        writer.add(usesLeft)
        writer.add(path)
        writer.add(displayName)
        writer.add(metadata)
        return writer.bytes
    }
}

extension RowReader {
    fileprivate mutating func origin() -> TokenOrigin? {
        guard let tenant = text(), let isRole = flag(), let name = text(), let source = text(),
            let generation = integer(UInt64.self),
            let principal = try? TenantPrincipal(isRole ? .role : .user, named: name, of: TenantName(tenant))
        else { return nil }
        return TokenOrigin(principal: principal, source: source, generation: generation)
    }

    fileprivate mutating func lifetime() -> TokenLifetime? {
        guard let initial = integer(UInt32.self), let period = integer(UInt32.self),
            let maximum = integer(UInt32.self), let explicitMaximum = integer(UInt32.self), let isRenewable = flag()
        else { return nil }
        return TokenLifetime(
            initial: initial, period: period, maximum: maximum, explicitMaximum: explicitMaximum,
            isRenewable: isRenewable)
    }
}
