/// A named key: its versions and what is known about it. Holds wrapped material only.
package struct Key: Hashable, Sendable {
    /// Most versions of one key, destroyed ones included.
    package static let maximumVersions = 1000

    package let id: KeyID
    /// Only a deletion through the transit engine, the removal of a subscription, and their undoing change it.
    package internal(set) var name: KeyName
    package var specification: KeySpecification
    /// Milliseconds since 1970.
    package let createdAt: Int64
    /// Counts the changes of the key from 1: writers name the one they saw, so that two do not undo each other.
    package var generation: UInt64
    /// The version that protects.
    package var primary: KeyVersionNumber
    /// By number, from 1.
    package var versions: [KeyVersion]
    /// By tag key.
    package var tags: [KeyTag]
    package var isEnabled: Bool
    /// The oldest version that may be used. Older ones are archived. A merged version counts as its `originalNumber`.
    package var floor = KeyVersionNumber.first
    /// Nil where the tenant's default holds.
    package var rotation: RotationPolicy?
    package var caching = CacheRecord()
    package var transit = TransitSettings()
    /// Nil for a key that does not exist for KMIP clients.
    package var object: ObjectRecord?
    /// By partner. This and what follows from feature level `publications` on.
    package var publications: [Publication] = []
    /// Nil unless the key is the copy of a partner's key.
    package var origin: KeyOrigin?

    package init(
        id: KeyID, name: KeyName, algorithm: Algorithm, createdAt: Int64, generation: UInt64 = 1,
        primary: KeyVersionNumber = .first, versions: [KeyVersion], tags: [KeyTag] = [], isEnabled: Bool = true
    ) {
        self.id = id
        self.name = name
        specification = KeySpecification(algorithm)
        self.createdAt = createdAt
        self.generation = generation
        self.primary = primary
        self.versions = versions
        self.tags = tags
        self.isEnabled = isEnabled
    }

    package var placement: PlacementName { name.placement }
    package var tenant: TenantName { name.tenant }
    package var algorithm: Algorithm { specification.algorithm }
    package var purpose: KeyPurpose { specification.purpose }
    package var isExportable: Bool { specification.isExportable }
    package var isImported: Bool { specification.isImported }
    package var isReleasable: Bool { specification.isReleasable }
    /// Whether every version is destroyed.
    package var isDestroyed: Bool { versions.allSatisfy { $0.state == .destroyed } }

    /// The version with this number, or nil.
    package func version(_ number: KeyVersionNumber) -> KeyVersion? {
        position(of: number).map { versions[$0] }
    }

    /// The version that protects. Nil only in a row that no command can have made.
    package var primaryVersion: KeyVersion? { version(primary) }

    /// The version that was added and waits to become the one that protects. Only its owner activates a
    /// version of a copy, so a copy has none.
    package var pendingVersion: KeyVersion? {
        guard origin == nil, let last = versions.last, last.madeAs == nil else { return nil }
        return last.state == .preActive && last.number > primary ? last : nil
    }

    /// Whether the stored state allows the use. Dates do not count.
    package func permits(_ use: KeyUse, version number: KeyVersionNumber) -> Bool {
        obstacle(to: use, version: number, at: 0) == nil
    }

    /// Why the version may not be used so at this time (milliseconds since 1970), or nil.
    package func obstacle(
        to use: KeyUse, version number: KeyVersionNumber, at now: Int64, allowingCompromised: Bool = false
    ) -> Refusal? {
        guard let position = position(of: number) else { return Refusal(.versionMissing) }
        let state =
            object == nil ? versions[position].state : versions[position].following(object?.dates, at: now).state
        guard state.permits(use) || allowingCompromised && use == .process && state == .compromised else {
            return Refusal(.versionInState, .detail(state.detail))
        }
        guard isEnabled else { return Refusal(.versionOfDisabledKey) }
        guard versions[position].originalNumber >= floor else { return Refusal(.versionBelowFloor, .version(floor)) }
        if let expiry = versions[position].expiry, now >= expiry.date { return Refusal(.versionExpired) }
        if origin?.isLeaseOver(at: now) == true { return Refusal(.leaseEnded) }
        guard use == .protect else { return nil }
        return number == primary ? refusalWhileHalfMoved : Refusal(.versionNotPrimary, .version(primary))
    }

    /// Where the version stands in `versions`.
    func position(of number: KeyVersionNumber) -> Int? {
        guard number.rawValue >= 1, number.rawValue <= versions.count else { return nil }
        let position = Int(number.rawValue) - 1
        return versions[position].number == number ? position : nil
    }
}

/// One generation of a key's material.
package struct KeyVersion: Hashable, Sendable {
    package internal(set) var number: KeyVersionNumber
    package var state: KeyState
    /// Nil once destroyed, and for a version of a copy that the owner has not delivered.
    package var wrapped: WrappedKeyMaterial?
    /// Milliseconds since 1970.
    package internal(set) var createdAt: Int64
    package var activatedAt: Int64?
    /// This and what follows from feature level `keyLifecycle` on.
    package var deactivatedAt: Int64?
    package var compromisedAt: Int64?
    /// The end of imported material: it is refused from that date, and destroyed.
    package var expiry: Deadline?
    package var destruction: Destruction?
    /// From feature level `safeRestores` on.
    package var returned: VersionReturn?
    /// Nil where nothing is on record, which does not mean that there was no export: see `ExportEvidence`.
    package var exports: ExportHistory?
    package var cause = RotationCause.request
    /// Nil unless the version was moved in from Vault. Then it is the date there, or zero if that is unknown.
    package var createdInVaultAt: Int64?
    /// One for each partner that was ever given the version. From feature level `publications` on.
    package var deliveries: [Delivery] = []
    /// The number that the version had in the history that made it, if a merge found that number in use. Its
    /// ciphertexts and signatures name that number. From feature level `markedHistories` on.
    package var madeAs: KeyVersionNumber?

    package init(
        number: KeyVersionNumber, state: KeyState, wrapped: WrappedKeyMaterial?, createdAt: Int64,
        activatedAt: Int64? = nil
    ) {
        self.number = number
        self.state = state
        self.wrapped = wrapped
        self.createdAt = createdAt
        self.activatedAt = activatedAt
    }

    /// The number that its ciphertexts and signatures name.
    package var originalNumber: KeyVersionNumber { madeAs ?? number }

    /// The number of the tenant key that opens it; nil once destroyed.
    package var tenantKey: TenantKeyNumber? {
        if case .tenantKey(let number) = wrapped?.wrapping { number } else { nil }
    }

    /// The first of them that is reached destroys the version.
    package var deadlines: [Deadline] {
        guard state != .destroyed else { return [] }
        let expiring = expiry.map { [$0] } ?? []
        guard case .pendingDestruction(let date, _) = state, let destruction else { return expiring }
        return expiring + [Deadline(date: date, elapsed: destruction.dueElapsed)]
    }
}
