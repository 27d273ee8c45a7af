import KeyCrypto
package import StrictJSON

/// What the source tells about a transit key, without its material.
package struct SourceKey: Sendable {
    /// The types that Claviger has, by Vault's names.
    private static let types: [String: KeyType] = [
        "aes256-gcm96": .aes256, "hmac": .hmac(.sha256), "ed25519": .ed25519,
        "ecdsa-p256": .ellipticCurve(.p256), "ecdsa-p384": .ellipticCurve(.p384), "ecdsa-p521": .ellipticCurve(.p521),
        "rsa-2048": .rsa(bits: 2048), "rsa-3072": .rsa(bits: 3072), "rsa-4096": .rsa(bits: 4096),
        "mldsa-65": .postQuantum(.mlDSA65), "mldsa-87": .postQuantum(.mlDSA87),
    ]

    let typeName: String
    let isExportable: Bool
    let allowsPlaintextBackup: Bool
    let isImported: Bool
    let isConvergent: Bool
    let isDerived: Bool
    let derivation: String
    /// OpenBao keeps such a key, and refuses to use it.
    let isSoftDeleted: Bool
    let rotatesAutomatically: Bool
    /// In bytes; zero unless the type is `hmac`.
    let size: UInt32
    let latestVersion: UInt32
    /// The source has trimmed the versions below this one. It is at least 1.
    let oldestVersion: UInt32
    let settings: KeySettings
    /// Milliseconds since 1970, by version. Keys of the type `hmac` have no dates.
    let created: [UInt32: Int64]
    /// The versions that have a certificate.
    let certifiedVersions: [UInt32]

    /// Nil for a type that Claviger lacks.
    var type: KeyType? { Self.types[typeName] }

    package init(_ fields: JSON) throws(SourceError) {
        guard let typeName = fields["type"]?.text else { throw .malformed("type") }
        self.typeName = typeName
        isExportable = try fields.flag("exportable")
        allowsPlaintextBackup = try fields.flag("allow_plaintext_backup")
        isImported = try fields.flag("imported_key")
        size = try fields.count("key_size")
        isConvergent = try fields.flag("convergent_encryption")
        isDerived = try fields.flag("derived")
        derivation = fields["kdf"]?.text ?? ""
        isSoftDeleted = try fields.flag("soft_deleted")
        rotatesAutomatically = try fields.count("auto_rotate_period") > 0
        latestVersion = try fields.count("latest_version")
        oldestVersion = max(1, try fields.count("min_available_version"))
        settings = KeySettings(
            floor: max(oldestVersion, try fields.count("min_decryption_version")),
            minimumEncryptionVersion: try fields.count("min_encryption_version"),
            allowsDeletion: try fields.flag("deletion_allowed"))
        guard settings.floor <= latestVersion else { throw .malformed("latest_version") }
        created = try Self.dates(of: fields["keys"] ?? .null)
        let certified = (fields["keys"]?.members ?? []).filter { $0.value["certificate_chain"]?.text?.isEmpty == false }
        certifiedVersions = certified.compactMap { UInt32($0.key) }
    }

    /// A symmetric version is its Unix time, and a key pair's version is an object.
    private static func dates(of versions: JSON) throws(SourceError) -> [UInt32: Int64] {
        var dates: [UInt32: Int64] = [:]
        for (name, version) in versions.members {
            guard let number = UInt32(name) else { throw .malformed("keys") }
            if case .number(let digits) = version {
                dates[number] = Int64(UInt32(digits) ?? 0) * 1000
            } else {
                dates[number] = try version.time("creation_time") / 1_000_000
            }
        }
        return dates
    }
}

/// The settings of a transit key that move with it.
struct KeySettings: Equatable, Sendable {
    /// Vault's `min_decryption_version`. The source exports no version below it.
    var floor: UInt32
    var minimumEncryptionVersion: UInt32
    var allowsDeletion: Bool
}
