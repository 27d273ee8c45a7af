/// One change of one secret. Apply decides it against the secret as it is then, so writers of one path need not take
/// turns, and one entry changes all of a secret's resources or none.
package struct SecretCommand: Hashable, Sendable {
    /// What happens to the secret.
    package enum Change: Hashable, Sendable {
        case update(Update)
        /// Nil stands for the current version.
        case delete(VersionSet?)
        case undelete(VersionSet)
        /// Nil removes the whole secret. The command names the secret's id, because a redo reads it from the record.
        case destroy(SecretID, VersionSet?)
        /// Removes the parts of a value that has not become a version.
        case discardUpload(value: SecretID, StoredBody)
    }

    /// Adds a version, changes settings and metadata, or does both. It creates a secret that is missing.
    package struct Update: Hashable, Sendable {
        /// The id that the secret gets if it is new.
        package let secretID: SecretID
        package var version: NewVersion?
        package var settings = SecretSettings.Change()
        package var metadata: SecretMetadata.Change?
        /// The current version that the caller expects; zero for none.
        package var cas: UInt64?
        /// The generation that the caller expects; zero for no secret.
        package var expectedGeneration: UInt64?
        package var requiresSecret = false
        package var imported: Import?
        package var rights: Rights = []
        /// Requires a new version that is not imported.
        package var schedule: ScheduleStep?

        package init(secretID: SecretID) { self.secretID = secretID }

        /// Whether the secret's schedule, and no caller, adds the version.
        package var renewsSchedule: Bool {
            if case .renew? = schedule { true } else { false }
        }
    }

    /// What a new version does to the secret's schedule.
    package enum ScheduleStep: Hashable, Sendable {
        /// The version begins the first period, and the plan replaces any earlier one.
        case start(SecretSchedule.Plan)
        /// The version ends the period that began with the version of this id. It is refused in any other period.
        case renew(after: SecretID)
    }

    /// What the policies allow the caller, as far as the state of the secret decides what is needed.
    package struct Rights: OptionSet, Hashable, Sendable {
        package static let create = Rights(rawValue: 1 << 0)
        package static let update = Rights(rawValue: 1 << 1)
        package static let keepFewerVersions = Rights(rawValue: 1 << 2)
        package static let deleteSooner = Rights(rawValue: 1 << 3)
        package static let all: Rights = [.create, .update, .keepFewerVersions, .deleteSooner]

        package let rawValue: UInt32
        package init(rawValue: UInt32) { self.rawValue = rawValue }
    }

    /// A version that has no number yet.
    package struct NewVersion: Hashable, Sendable {
        package let id: SecretID
        /// Nil for a version that is imported as destroyed.
        package var value: Value?
        /// For the result of a patch: the id of the version that must still be the current one, and readable.
        package var basis: SecretID?

        package init(id: SecretID, value: Value?, basis: SecretID? = nil) {
            self.id = id
            self.value = value
            self.basis = basis
        }
    }

    /// An encrypted value with its key.
    package struct Value: Hashable, Sendable {
        package let dataKey: WrappedKeyMaterial
        /// The `wrapTag` of the tenant key that has wrapped the data key. After a restore or a recovery, the number
        /// of a tenant key can stand for other material.
        package let tenantKeyTag: [UInt8]
        package let body: StoredBody
        /// The body's only part, or empty if earlier entries have uploaded the body.
        package let bytes: [UInt8]

        package init(dataKey: WrappedKeyMaterial, tenantKeyTag: [UInt8], body: StoredBody, bytes: [UInt8]) {
            self.dataKey = dataKey
            self.tenantKeyTag = tenantKeyTag
            self.body = body
            self.bytes = bytes
        }
    }

    /// What another store says of a secret. Times are nanoseconds since 1970, and zero where they are not given.
    package struct Import: Hashable, Sendable {
        /// The number of the new version, if the update has one.
        package var number: UInt64 = 0
        package var versionCreatedAt: Int64 = 0
        package var deletionTime: Int64 = 0
        package var createdAt: Int64 = 0
        package var updatedAt: Int64 = 0
        package var origin: [UInt8] = []

        package init() {}
    }

    /// Another resource that must be as the proposer has seen it. Generation zero means that it must not exist.
    package struct Condition: Hashable, Sendable {
        package let id: ResourceID
        package let generation: UInt64

        package init(_ id: ResourceID, generation: UInt64) {
            self.id = id
            self.generation = generation
        }
    }

    package let tenant: TenantName
    /// The beginning of `path`, whose defaults apply.
    package let mount: String
    package let path: String
    package var change: Change
    package var conditions: [Condition]

    package init(_ change: Change, at path: String, in mount: String, of tenant: TenantName, if conditions: [Condition])
    {
        self.tenant = tenant
        self.mount = mount
        self.path = path
        self.change = change
        self.conditions = conditions
    }

    package var resourceID: ResourceID { ResourceID(secret: path, of: tenant) }
}

extension SecretCommand.Update {
    /// The checks that need no rows. A service makes them before it uploads or proposes anything.
    package func validate() throws(Refusal) {
        try settings.validate()
        try metadata?.validate()
        guard let imported else { return }
        let times = [imported.versionCreatedAt, imported.deletionTime, imported.createdAt, imported.updatedAt]
        let hasSoundNumber = imported.number > cas ?? 0 && imported.number <= SecretLimits.highestImportedVersion
        guard cas != nil, version == nil || hasSoundNumber, times.allSatisfy({ $0 >= 0 }),
            imported.origin.count <= SecretLimits.originBytes
        else { throw Refusal(.malformedSecretImport, .count(SecretLimits.originBytes)) }
    }
}

extension TenantKey {
    /// The end of the key's wrap, which no other key of any history has.
    package var wrapTag: [UInt8] { Array(wrapped.bytes.suffix(16)) }
}
