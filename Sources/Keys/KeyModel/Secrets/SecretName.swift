import Sovereignty

/// `placement/tenant/path`, for example `eu/acme/secret/shop/db`. The path begins with the secret's mount.
package struct SecretName: Sendable, CustomStringConvertible {
    package let placement: PlacementName
    package let tenant: TenantName
    /// It is compared as bytes.
    package let path: String

    /// Throws `invalidRequest` unless the path is well formed. It may also be that of a mount or a folder.
    package init(placement: PlacementName, tenant: TenantName, path: String) throws(KMSError) {
        guard Self.isWellFormed(path) else { throw KMSError(Refusal(.malformedSecretPath, .count(Self.pathBytes))) }
        self.placement = placement
        self.tenant = tenant
        self.path = path
    }

    /// Throws `invalidRequest` that says which part is wrong.
    package init(parsing text: String) throws(KMSError) {
        let parts = text.utf8.split(separator: Self.slash, maxSplits: 2, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        guard parts.count == 3 else {
            throw KMSError(
                .invalidRequest,
                "a secret's name must have the form placement/tenant/mount/path, such as eu/acme/secret/shop/db")
        }
        try self.init(placement: PlacementName(parts[0]), tenant: TenantName(parts[1]), path: parts[2])
    }

    package var description: String { "\(placement)/\(tenant)/\(path)" }

    static let pathBytes = ResourceLimits.nameBytes
    private static let slash = UInt8(ascii: "/")

    /// Only what a URL can name is a path, so every protocol reaches every secret.
    static func isWellFormed(_ path: String) -> Bool {
        guard (1...pathBytes).contains(path.utf8.count) else { return false }
        let hasControlCharacter = path.unicodeScalars.contains { $0.value < 0x20 || (0x7f...0x9f).contains($0.value) }
        let segments = path.utf8.split(separator: slash, omittingEmptySubsequences: false)
        let isDots = { (segment: Substring.UTF8View) in
            segment.count <= 2 && segment.allSatisfy { $0 == UInt8(ascii: ".") }
        }
        return !hasControlCharacter && !segments.contains(where: isDots)
    }
}

/// The limits of secrets. Apply enforces them, so a change of one requires a new feature level.
package enum SecretLimits {
    /// A value as JSON without white space: 1 MiB, and room for the names of its fields.
    package static let valueBytes = (1 << 20) + (1 << 10)
    package static let versions = 1000
    package static let defaultVersions = 10
    /// The highest number that an imported version may have, which every JSON parser reads exactly.
    package static let highestImportedVersion: UInt64 = 1 << 53
    package static let metadataEntries = 64
    package static let metadataNameBytes = 128
    package static let metadataValueBytes = 512
    package static let originBytes = 128
    /// In milliseconds.
    package static let longestDeletionDelay = 100 * 365 * Milliseconds.day
    /// How long a receipt is kept after its last date, in milliseconds.
    package static let receiptRetention = 366 * Milliseconds.day
}
