package import KeyModel

/// A change of a key, or one of its terms. Times are milliseconds since 1970, and lengths of time are milliseconds.
package enum KeyEffect: Hashable, Sendable {
    // Creation and import
    case created(CreatedKey)
    case createdForEncryption
    case existsAlready
    case receivedInTheClear
    /// The name under which Vault's callers know a transit key.
    case named(spelling: String)
    case versionImported(KeyVersionNumber, fingerprint: [UInt8])
    case materialPresent(in: KeyVersionNumber)
    case versionsFromVault([ImportedVersion])
    case settingsFromVault
    case expires(at: Int64)
    case exported(recipientDigest: [UInt8])

    // Rotation
    case versionAdded
    case rotatedBy(bound: String)
    case rotatedAfterRevocation
    case awaitsActivation(KeyVersionNumber)
    case versionActivated(KeyVersionNumber)
    case versionActivatedLater(KeyVersionNumber)
    case activated

    // States and destruction
    case versionsChanged(VersionChanges, atDeadline: Bool)
    /// A cancelled destruction has left the key disabled.
    case disabled
    case trimmed(below: KeyVersionNumber)
    case deleted(newName: String)
    case destructionAfter(days: Int64)
    case destructionAfterMilliseconds(Int64)
    case evenIfUsed
    case evenIfCached
    case overridesClusters([String])

    // Settings
    case floorMoved(from: KeyVersionNumber, to: KeyVersionNumber, isDryRun: Bool)
    case floor(KeyVersionNumber)
    case minimumEncryptionVersion(UInt32)
    case allowsDeletion(Bool)
    case rotationAge(UInt64)
    case rotationPolicy(RotationPolicy)
    case cachePolicy(CachePolicy)
    /// The key follows its tenant's default again. The action says for what.
    case inherited

    // Names and tags
    case tags([EffectEntry])
    case tagsSet([EffectEntry])
    case tagsRemoved([String])
    case attributes([EffectEntry], ofPublicHalf: Bool)
    case date(ObjectDates.Kind, at: Int64)
    /// The key that a KMIP client has re-keyed.
    case replaces(String)
    case alias(String)
    case aliasMovedAway(String)
}

extension KeyEffect: EffectArea {
    var text: String {
        switch self {
        case .created(let key): key.text
        case .createdForEncryption: "for an encryption"
        case .existsAlready: "the key exists already"
        case .receivedInTheClear: "received in the clear"
        case .named(let spelling): "named \(EffectText.quoted(spelling))"
        case .versionImported(let number, let fingerprint):
            "version \(number) of the material with fingerprint \(EffectText.hex(fingerprint))"
        case .materialPresent(let number): "version \(number) has this material already"
        case .versionsFromVault(let versions):
            "versions from Vault with fingerprints [\(EffectText.commas(versions.map(\.text)))]"
        case .settingsFromVault: "settings from Vault"
        case .expires(let time): "expires \(EffectText.date(time))"
        case .exported(let digest): "to the public key with SHA-256 \(EffectText.hex(digest))"
        case .versionAdded: "new version added"
        case .rotatedBy(let bound): "rotated by \(bound)"
        case .rotatedAfterRevocation: "rotated after the revocation of a publication"
        case .awaitsActivation(let number): "version \(number) waits for its activation"
        case .versionActivated(let number): "version \(number) activated"
        case .versionActivatedLater(let number): "version \(number) activated after its rotation was called"
        case .activated: "activated"
        case .versionsChanged(let changes, let atDeadline): changes.text + (atDeadline ? " at the deadline" : "")
        case .disabled: "key disabled"
        case .trimmed(let number): "trimmed below version \(number)"
        case .deleted(let name): "deleted, and now named \(name)"
        case .destructionAfter(let days): "destruction after \(days) days"
        case .destructionAfterMilliseconds(let wait): "destruction after \(wait) ms"
        case .evenIfUsed: "even if used"
        case .evenIfCached: "even if cached"
        case .overridesClusters(let names): "overrides clusters [\(EffectText.commas(names))]"
        case .floorMoved(let former, let floor, let isDryRun):
            "floor \(former) -> \(floor)\(isDryRun ? ", dry run" : "")"
        case .floor(let floor): "floor \(floor)"
        case .minimumEncryptionVersion(let number): "minimum encryption version \(number)"
        case .allowsDeletion(let allows): allows ? "deletion allowed" : "deletion not allowed"
        case .rotationAge(let age): "rotation age \(age) ms"
        case .rotationPolicy(let policy): "age \(policy.age) ms, uses \(policy.uses), bytes \(policy.bytes)"
        case .cachePolicy(let policy): policy.isOff ? "off" : "age \(policy.maxAge) ms, messages \(policy.maxMessages)"
        case .inherited: "inherited"
        case .tags(let tags): "tags \(EffectText.list(tags))"
        case .tagsSet(let tags): "set tags \(EffectText.list(tags))"
        case .tagsRemoved(let names): "removed \(EffectText.list(names.map { EffectEntry($0) }))"
        case .attributes(let attributes, let ofPublicHalf):
            "attributes \(EffectText.list(attributes))\(ofPublicHalf ? " of the public half" : "")"
        case .date(let kind, let time): "\(kind.rawValue) \(EffectText.date(time))"
        case .replaces(let name): "replaces the key \(name)"
        case .alias(let name): "alias \(name)"
        case .aliasMovedAway(let name): "alias \(name) moved to another key"
        }
    }

    static let forms: [Form] = fixed(withoutValues) + ofVersions + ofStates + ofSettings + ofDates

    private static let ofDates: [Form] = ObjectDates.Kind.allCases.map { kind in
        Form("\(kind.rawValue) *") { .date(kind, at: $0.time(0)) }
    }

    private static let withoutValues: [Self] = [
        .createdForEncryption, .existsAlready, .receivedInTheClear, .settingsFromVault, .versionAdded,
        .rotatedAfterRevocation, .activated, .disabled, .evenIfUsed, .evenIfCached, .allowsDeletion(true),
        .allowsDeletion(false), .cachePolicy(.off), .inherited,
    ]

    private static let ofVersions: [Form] = [
        Form("algorithm *") { CreatedKey($0.items).map(Self.created) },
        Form("named ~") { .named(spelling: $0.quoted(0)) },
        Form("version # of the material with fingerprint %") {
            .versionImported($0.version(0), fingerprint: $0.bytes(1))
        },
        Form("version # has this material already") { .materialPresent(in: $0.version(0)) },
        Form("versions from Vault with fingerprints [*]") { .versionsFromVault($0.list(0).map(ImportedVersion.init)) },
        Form("expires *") { .expires(at: $0.time(0)) },
        Form("to the public key with SHA-256 %") { .exported(recipientDigest: $0.bytes(0)) },
        Form("rotated by %") { .rotatedBy(bound: $0[0]) },
        Form("version # waits for its activation") { .awaitsActivation($0.version(0)) },
        Form("version # activated") { .versionActivated($0.version(0)) },
        Form("version # activated after its rotation was called") { .versionActivatedLater($0.version(0)) },
    ]

    private static let ofStates: [Form] = [
        Form("* at the deadline") { fields in
            VersionChanges(text: fields[0]).map { .versionsChanged($0, atDeadline: true) }
        },
        Form("*") { fields in VersionChanges(text: fields[0]).map { .versionsChanged($0, atDeadline: false) } },
        Form("trimmed below version #") { .trimmed(below: $0.version(0)) },
        Form("deleted, and now named %") { .deleted(newName: $0[0]) },
        Form("destruction after # days") { .destructionAfter(days: $0.number(0)) },
        Form("destruction after # ms") { .destructionAfterMilliseconds($0.number(0)) },
        Form("overrides clusters [*]") { .overridesClusters($0.list(0)) },
    ]

    private static let ofSettings: [Form] = [
        Form("floor # -> #*") { .floorMoved(from: $0.version(0), to: $0.version(1), isDryRun: !$0[2].isEmpty) },
        Form("floor #") { .floor($0.version(0)) },
        Form("minimum encryption version #") { .minimumEncryptionVersion($0.number(0)) },
        Form("rotation age # ms") { .rotationAge($0.number(0)) },
        Form("age # ms, uses #, bytes #") {
            .rotationPolicy(RotationPolicy(age: $0.number(0), uses: $0.number(1), bytes: $0.number(2)))
        },
        Form("age # ms, messages #") { .cachePolicy(CachePolicy(maxAge: $0.number(0), maxMessages: $0.number(1))) },
        Form("tags [~]") { .tags($0.entries(0)) },
        Form("set tags [~]") { .tagsSet($0.entries(0)) },
        Form("removed [~]") { .tagsRemoved($0.entries(0).map(\.name)) },
        Form("attributes [~]*") { .attributes($0.entries(0), ofPublicHalf: !$0[1].isEmpty) },
        Form("replaces the key %") { .replaces($0[0]) },
        Form("alias %") { .alias($0[0]) },
        Form("alias % moved to another key") { .aliasMovedAway($0[0]) },
    ]
}
