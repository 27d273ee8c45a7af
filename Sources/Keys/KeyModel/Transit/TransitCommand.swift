/// What the transit engine asks of a key. From feature level `transitKeys` on.
///
/// The key is named by its id, because its name can pass to another key before the command is applied.
package struct TransitCommand: Hashable, Sendable {
    /// The most versions with material in one command, so that those of RSA keys fit into one log entry.
    package static let maximumVersions = 16
    /// What the audit record of `trim` begins with. The version follows, and a redo reads it.
    package static let trimmingEffect = "trimmed below version "

    package var key: KeyID
    package var step: Step

    package init(_ step: Step, of key: KeyID) {
        self.key = key
        self.step = step
    }

    /// Waiting periods are in milliseconds.
    package enum Step: Hashable, Sendable {
        case create(Creation)
        case configure(Change)
        /// Unlike `rotateKey`, it succeeds only by adding this very version.
        case rotate(KeyVersionNumber, WrappedKeyMaterial)
        /// Adds versions from Vault. The last one protects once it is activated.
        case addVersions([Version], expectedGeneration: UInt64)
        /// Schedules the destruction of the versions below this one.
        case trim(below: KeyVersionNumber, wait: Int64)
        /// Schedules the destruction of all versions, and frees the key's name.
        case delete(wait: Int64)
    }

    /// A version with material. Numbers that a list of versions leaves out become destroyed versions.
    package struct Version: Hashable, Sendable {
        package var number: KeyVersionNumber
        /// Under the tenant's newest key.
        package var wrapped: WrappedKeyMaterial
        /// Milliseconds since 1970; nil for material that was generated here.
        package var createdInVaultAt: Int64?
        /// Names imported material to approvers, and does not reveal it.
        package var fingerprint: [UInt8]

        package init(
            _ number: KeyVersionNumber, wrapped: WrappedKeyMaterial, createdInVaultAt: Int64? = nil,
            fingerprint: [UInt8] = []
        ) {
            self.number = number
            self.wrapped = wrapped
            self.createdInVaultAt = createdInVaultAt
            self.fingerprint = fingerprint
        }
    }

    /// A new key. An imported one has versions from Vault, and any other has version 1 alone.
    package struct Creation: Hashable, Sendable {
        package var name: KeyName
        package var specification: KeySpecification
        package var versions: [Version]
        package var settings = TransitSettings()
        /// Applied to the new key in the same entry.
        package var change = Change()
        /// A `require` of the key's mount; nil for a mount that cannot be removed.
        package var requirement: ResourceChange?

        package init(name: KeyName, specification: KeySpecification, versions: [Version]) {
            self.name = name
            self.specification = specification
            self.versions = versions
        }
    }

    /// Nil leaves a setting as it is.
    package struct Change: Hashable, Sendable {
        package var floor: KeyVersionNumber?
        package var minimumEncryptionVersion: UInt32?
        package var allowsDeletion: Bool?
        /// The age of `RotationPolicy`. The other bounds that are in force for the key stay.
        package var rotationAge: UInt64?
        package var origin: [UInt8]?

        package init() {}
    }

    /// Whether the command brings key material that no backup has.
    var addsMaterial: Bool {
        switch step {
        case .create, .rotate, .addVersions: true
        case .configure, .trim, .delete: false
        }
    }

    /// The command without what differs each time that the same material is wrapped.
    var withoutWraps: TransitCommand {
        guard case .addVersions(var versions, _) = step else { return self }
        for place in versions.indices {
            versions[place].wrapped = WrappedKeyMaterial(bytes: [], wrapping: .tenantKey(.first))
        }
        return TransitCommand(.addVersions(versions, expectedGeneration: 0), of: key)
    }

    /// The resources that the command names.
    var resourceIDs: [ResourceID] {
        guard case .create(let creation) = step, let requirement = creation.requirement else { return [] }
        return [requirement.id]
    }
}
