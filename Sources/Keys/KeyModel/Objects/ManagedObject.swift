/// A key, or one half of a key pair, as KMIP clients see it.
package struct ManagedObject: Hashable, Sendable {
    /// The types of KMIP's objects that Claviger has.
    package enum Kind: Hashable, Sendable { case symmetricKey, secret, privateKey, publicKey }
    /// A disabled key keeps its state.
    package enum State: Hashable, Sendable { case preActive, active, deactivated, compromised }

    package let key: Key
    package let kind: Kind
    /// The SHA-256 of a symmetric key, or of a public half in PKCS #1, if a call has asked for it. It is never stored,
    /// because it would outlive the key in backups.
    package var digest: [UInt8]?
    /// Whether no client has fetched the material, as far as the serving holder knows. Nil unless a call has asked.
    package var isFresh: Bool?
    private let part: ObjectRecord.Part
    private let version: KeyVersion?

    /// The state is that of `key`, so a caller passes it through `settled(at:)`.
    /// Nil for a key that has no such object. A destroyed one has its objects still: see `Key.isPresentObject`.
    package init?(_ key: Key, isPublicHalf: Bool = false) {
        guard let record = key.object, let part = isPublicHalf ? record.publicHalf : record.main else { return nil }
        self.key = key
        self.part = part
        version = key.objectVersion ?? key.primaryVersion
        if record.publicHalf != nil {
            kind = isPublicHalf ? .publicKey : .privateKey
        } else {
            kind = key.algorithm == .secret ? .secret : .symmetricKey
        }
    }

    /// The objects of a key, the public half last.
    package static func all(of key: Key) -> [ManagedObject] {
        [ManagedObject(key), ManagedObject(key, isPublicHalf: true)].compactMap(\.self)
    }

    package var id: KeyID { kind == .publicKey ? key.id.otherHalf : key.id }
    /// The id of the other half of a pair.
    package var link: KeyID? { kind == .publicKey || kind == .privateKey ? id.otherHalf : nil }
    /// The length of the key. It is nil for a secret.
    package var bits: Int? { key.algorithm.rawAESBits ?? key.algorithm.rsaBits }
    package var usageMask: UsageMask { part.usageMask }
    package var attributes: [KeyAttribute] { part.attributes }
    package var secretFormat: SecretFormat? { key.object?.secretFormat }
    package var dates: ObjectDates { key.object?.dates ?? ObjectDates() }
    package var revocation: ObjectRevocation? { key.object?.revocation }
    /// Whether the object's bytes can be given out.
    package var isReleasable: Bool { kind == .publicKey || key.isReleasable }

    /// This and what follows in milliseconds since 1970.
    package var createdAt: Int64 { key.createdAt }
    package var activatedAt: Int64? { version?.activatedAt }
    package var deactivatedAt: Int64? { version?.deactivatedAt }
    package var compromisedAt: Int64? { version?.compromisedAt }
    /// The last change of the attributes or of the state.
    package var changedAt: Int64 {
        max(createdAt, part.changedAt, activatedAt ?? 0, deactivatedAt ?? 0, compromisedAt ?? 0)
    }

    package var state: State {
        switch version?.state {
        case .awaitingActivation: .preActive
        case .active: .active
        case .compromised, .pendingDestruction(_, compromised: true): .compromised
        case .preActive, .deactivated, .suspended, .pendingDestruction, .destroyed, nil: .deactivated
        }
    }

    /// Why the state does not allow that the object's bytes are given out, or nil. Unlike a use, that needs no
    /// activation, because many clients never activate their keys.
    package func obstacleToRelease(at now: Int64) -> Refusal? {
        guard state == .preActive else { return key.obstacle(to: .process, version: key.primary, at: now) }
        return key.isEnabled ? nil : Refusal(.versionOfDisabledKey)
    }
}

extension KeyID {
    /// The id of a pair's public half for that of its key, and the reverse. It needs no index, and keeps the
    /// bits that mark a random UUID.
    package var otherHalf: KeyID { KeyID(high: high, low: low ^ .max >> 2) }
}
