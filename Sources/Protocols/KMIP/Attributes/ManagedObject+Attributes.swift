import KeyModel
import ServiceCore
import TTLV

/// The attributes of an object: those that follow from its key, and those that clients have stored.
extension ManagedObject {
    private static let listedTags: [TTLVTag] = [
        .uniqueIdentifier, .objectType, .cryptographicAlgorithm, .cryptographicLength, .cryptographicUsageMask, .state,
        .initialDate, .activationDate, .deactivationDate, .compromiseDate, .lastChangeDate, .sensitive,
    ]
    /// PyKMIP's client fails on these in KMIP 2.0.
    private static let tagsListedInVersion1: [TTLVTag] = [.originalCreationDate, .alwaysSensitive, .neverExtractable]

    /// PyKMIP's client fails on the Digest of KMIP 1.0, which has no Key Format Type.
    static func listsDigest(in version: KMIPVersion) -> Bool { version > .v10 }

    var objectType: KMIPObjectType {
        switch kind {
        case .symmetricKey: .symmetricKey
        case .secret: .secretData
        case .privateKey: .privateKey
        case .publicKey: .publicKey
        }
    }

    var algorithm: KMIPAlgorithm? {
        switch kind {
        case .symmetricKey: .aes
        case .secret: nil
        case .privateKey, .publicKey: .rsa
        }
    }

    /// The format from which the digest is computed, and in which Get gives the object unless it is asked for another.
    var keyFormat: KMIPKeyFormat {
        switch kind {
        case .symmetricKey: .raw
        case .secret: secretFormat.flatMap { KMIPKeyFormat(rawValue: $0.keyFormat) } ?? .opaque
        case .privateKey, .publicKey: .pkcs1
        }
    }

    /// The object's Unique Identifier, as most answers begin with it.
    var identifier: TTLVItem { .text(.uniqueIdentifier, id.uuid) }

    /// The attributes for a client that names none. PyKMIP's client fails on Link, Extractable and some others, so
    /// those are given only by name.
    func listedAttributes(in version: KMIPVersion) -> [Attribute] {
        var tags = Self.listedTags
        if Self.listsDigest(in: version) { tags.append(.digest) }
        if version < .v20 { tags += Self.tagsListedInVersion1 }
        var names = tags.map { AttributeName($0) }
        for name in attributes.map({ AttributeName($0.name) }) where !names.contains(name) { names.append(name) }
        return names.flatMap { instances(of: $0, in: version) }
    }

    /// The instances of an attribute that a client of the version can be told.
    func instances(of name: AttributeName, in version: KMIPVersion) -> [Attribute] {
        var found = attributes.filter { $0.isNamed(name) }.compactMap { Attribute($0) }
        if found.isEmpty, let value = name.tag.flatMap({ derivedValue(of: $0, in: version) }) {
            found = [Attribute(name, value)]
        }
        return found.filter { $0.exists(in: version) }
    }

    private func derivedValue(of tag: TTLVTag, in version: KMIPVersion) -> TTLVValue? {
        switch tag {
        case .uniqueIdentifier: .text(id.uuid)
        case .shortUniqueIdentifier: (try? sha256(of: Array(id.uuid.utf8))).map { .bytes($0) }
        case .objectType: .enumeration(objectType.rawValue)
        case .cryptographicAlgorithm: algorithm.map { .enumeration($0.rawValue) }
        case .cryptographicLength: bits.map { .integer(Int32(clamping: $0)) }
        case .cryptographicUsageMask: .integer(Int32(bitPattern: usageMask.rawValue))
        case .state: .enumeration(kmipState.rawValue)
        case .digest: digestValue(in: version)
        case .initialDate: Self.date(createdAt)
        case .originalCreationDate: key.isImported ? nil : Self.date(createdAt)
        case .randomNumberGenerator: key.isImported ? nil : ServerDescription.randomNumberGenerator
        case .protectionStorageMask: ServerDescription.protectionStorageMask.value
        case .activationDate: activatedAt.map(Self.date)
        case .deactivationDate: deactivatedAt.map(Self.date)
        case .compromiseDate: compromisedAt.map(Self.date)
        case .lastChangeDate: Self.date(changedAt)
        case .sensitive, .alwaysSensitive, .neverExtractable: .boolean(!isReleasable)
        case .extractable: .boolean(isReleasable)
        case .keyFormatType: version < .v20 ? nil : .enumeration(keyFormat.rawValue)
        case .link: linkValue
        default: nil
        }
    }

    private static func date(_ milliseconds: Int64) -> TTLVValue { .dateTime(milliseconds / 1000) }

    private var kmipState: KMIPState {
        switch state {
        case .preActive: .preActive
        case .active: .active
        case .deactivated: .deactivated
        case .compromised: .compromised
        }
    }

    private var linkValue: TTLVValue? {
        guard let link else { return nil }
        let type: KMIPLinkType = kind == .publicKey ? .privateKeyLink : .publicKeyLink
        return .structure([.enumeration(type), .text(.linkedObjectIdentifier, link.uuid)])
    }

    /// The field Key Format Type came with KMIP 1.1.
    private func digestValue(in version: KMIPVersion) -> TTLVValue? {
        guard let digest else { return nil }
        let fields: [TTLVItem] = [.enumeration(KMIPHashingAlgorithm.sha256), .bytes(.digestValue, digest)]
        return .structure(version > .v10 ? fields + [.enumeration(keyFormat)] : fields)
    }
}
