import KeyModel
import ServiceCore
import TTLV

/// The attributes of an object: those that follow from its key, and those that clients have stored.
extension ManagedObject {
    /// The seconds for which a client may use an object that it has fetched, before it asks again.
    static let leaseTime: UInt32 = 3600

    var objectType: KMIPObjectType {
        switch kind {
        case .symmetricKey: .symmetricKey
        case .secret: secretFormat?.kind.objectType ?? .secretData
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

    /// Whether the version has this type of object.
    func exists(in version: KMIPVersion) -> Bool { objectType != .template || version < .v20 }

    /// The object's Unique Identifier, as most answers begin with it.
    var identifier: TTLVItem { .text(.uniqueIdentifier, id.uuid) }

    /// The instances of an attribute that a client of the version can be told.
    func instances(of name: AttributeName, in version: KMIPVersion) -> [Attribute] {
        var found = attributes.filter { $0.isNamed(name) }.compactMap { Attribute($0) }
        if found.isEmpty, let value = name.tag.flatMap({ derivedValue(of: $0, in: version) }) {
            found = [Attribute(name, value)]
        }
        if name.tag == .link, let link {
            found.insert(.link(kind == .publicKey ? .privateKeyLink : .publicKeyLink, to: link), at: 0)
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
        case .cryptographicUsageMask: hasUsageMask ? .integer(Int32(bitPattern: usageMask.rawValue)) : nil
        case .state: .enumeration(kmipState.rawValue)
        case .digest: digestValue(in: version)
        case .initialDate: Self.date(createdAt)
        case .originalCreationDate: key.isImported ? nil : Self.date(createdAt)
        case .randomNumberGenerator: key.isImported ? nil : ServerDescription.randomNumberGenerator
        case .protectionStorageMask: ServerDescription.protectionStorageMask.value
        case .activationDate: (activatedAt ?? dates.activation).map(Self.date)
        case .processStartDate: dates.processStart.map(Self.date)
        case .protectStopDate: dates.protectStop.map(Self.date)
        case .deactivationDate: (deactivatedAt ?? dates.deactivation).map(Self.date)
        case .compromiseDate: compromisedAt.map(Self.date)
        // The standard takes the Initial Date where nobody has given another.
        case .compromiseOccurrenceDate: state == .compromised ? Self.date(revocation?.occurredAt ?? createdAt) : nil
        case .revocationReason: revocationReason
        case .fresh: isFresh.map { .boolean($0) }
        case .leaseTime: .interval(Self.leaseTime)
        case .keyValuePresent: hasKeyValuePresent ? .boolean(true) : nil
        case .lastChangeDate: Self.date(changedAt)
        case .sensitive, .alwaysSensitive, .neverExtractable: .boolean(!isReleasable)
        case .extractable: .boolean(isReleasable)
        case .keyFormatType: version < .v20 ? nil : .enumeration(keyFormat.rawValue)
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

    private var hasUsageMask: Bool { !usageMask.isEmpty || objectType != .opaqueObject && objectType != .template }

    /// The standard gives that attribute only to secret and private keys, and to Secret Data.
    private var hasKeyValuePresent: Bool {
        objectType == .symmetricKey || objectType == .privateKey || objectType == .secretData
    }

    /// An operator can compromise a key that a client has only deactivated, and can rotate a revoked pair.
    private var revocationReason: TTLVValue? {
        let code = revocation.flatMap { KMIPRevocationReason(rawValue: $0.code) }
        guard let revocation, let code, state == (code.isCompromise ? .compromised : .deactivated) else {
            return state == .compromised ? .structure([.enumeration(KMIPRevocationReason.keyCompromise)]) : nil
        }
        let message: [TTLVItem] = revocation.message.isEmpty ? [] : [.text(.revocationMessage, revocation.message)]
        return .structure([.enumeration(code)] + message)
    }

    /// The field Key Format Type came with KMIP 1.1.
    private func digestValue(in version: KMIPVersion) -> TTLVValue? {
        guard let digest else { return nil }
        let fields: [TTLVItem] = [.enumeration(KMIPHashingAlgorithm.sha256), .bytes(.digestValue, digest)]
        return .structure(version > .v10 ? fields + [.enumeration(keyFormat)] : fields)
    }
}

extension KMIPRevocationReason {
    /// Whether a Revoke for this reason marks the key as compromised.
    var isCompromise: Bool { self == .keyCompromise || self == .caCompromise }
}

extension SecretFormat.Kind {
    /// The type under which clients know the bytes.
    var objectType: KMIPObjectType {
        switch self {
        case .secretData: .secretData
        case .opaqueObject: .opaqueObject
        case .template: .template
        case .opaqueKey: .symmetricKey
        }
    }
}
