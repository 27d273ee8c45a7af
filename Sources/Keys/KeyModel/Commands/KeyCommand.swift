/// One entry of a placement group's log.
package struct KeyCommand: Hashable, Sendable {
    package var header: CommandHeader
    package var body: Body

    package init(_ body: Body, header: CommandHeader) {
        self.header = header
        self.body = body
    }

    /// What is to be done.
    package enum Body: Hashable, Sendable {
        /// Ties the group to its placement, once.
        case initialize(placement: Placement, regions: [Region], holders: [Holder])
        case admitHolder(Holder)
        case removeHolder(replica: UInt64)
        /// The next version of the rule, with the regions as they are known now.
        case updatePlacement(Placement, regions: [Region])

        case beginEpoch(EpochNumber, keyCheckValue: [UInt8])
        case recordReceipt(EpochNumber, replica: UInt64, digest: [UInt8])
        case activateEpoch(EpochNumber)
        case retireEpoch(EpochNumber)
        case putTenantKey(PutTenantKey)

        case createKey(CreateKey)
        /// Adds a version that is not used yet. `expected` is the generation that the caller saw.
        case rotateKey(KeyName, expected: UInt64, wrapped: WrappedKeyMaterial, cause: RotationCause = .request)
        /// Makes a version the one that protects, after every holder can open with it.
        case activateVersion(KeyName, KeyVersionNumber)
        case disableKey(KeyName)
        case enableKey(KeyName)
        case setTags(KeyName, [KeyTag])

        case putPolicy(Policy)
        case deletePolicy(name: String)
        /// Switches on behaviour that older programs do not have.
        case raiseFeatureLevel(UInt32)
        /// Who is to hold the group, with the regions as they are known now. From feature level `reconfiguration` on,
        /// as what follows.
        case assignReplicas(ReplicaAssignment, regions: [Region])
        /// Ends a placement that has no key, no resource that blocks its removal and, from feature level
        /// `guardedEvidence` on, no approvers.
        case close

        /// From feature level `keyLifecycle` on, as what follows.
        case lifecycle(LifecycleCommand)
        case maintenance(MaintenanceCommand)
        case access(AccessCommand)
        case backup(BackupCommand)

        /// From feature level `importedVersions` on.
        case importVersion(ImportVersion)
        /// Applies all of the changes or none. From feature level `resources` on.
        case resources([ResourceChange])
        /// From feature level `resources` on.
        indirect case secret(SecretCommand)
        /// From feature level `partialKeyChanges` on.
        case changeTags(KeyName, TagChange)
        /// From feature level `transitKeys` on.
        case transit(TransitCommand)
        /// From feature level `managedObjects` on.
        case object(ObjectCommand)
        /// From feature level `publications` on.
        indirect case publication(PublicationCommand)
        /// From feature level `twoRegions` on.
        case beginMode(ModeChange)
    }

    /// A tenant's key, wrapped under an epoch.
    package struct PutTenantKey: Hashable, Sendable {
        package var tenant: TenantName
        package var number: TenantKeyNumber
        package var wrapped: WrappedKeyMaterial
        package var checkValue: [UInt8]
        /// Nil makes a new key. Else this is another wrap of the same key, in place of the one under that epoch. Said
        /// expressly, because a new key that overwrote an old one would lose everything under it.
        package var replacing: EpochNumber?

        package init(
            tenant: TenantName, number: TenantKeyNumber, wrapped: WrappedKeyMaterial, checkValue: [UInt8] = [],
            replacing: EpochNumber? = nil
        ) {
            self.tenant = tenant
            self.number = number
            self.wrapped = wrapped
            self.checkValue = checkValue
            self.replacing = replacing
        }
    }

    /// A key with its first version.
    package struct CreateKey: Hashable, Sendable {
        package var id: KeyID
        package var name: KeyName
        package var specification: KeySpecification
        /// Under the tenant's newest key.
        package var wrapped: WrappedKeyMaterial
        package var tags: [KeyTag]
        /// The end of imported material, in milliseconds since 1970.
        package var expiresAt: Int64?
        /// From feature level `resources` on.
        package var attachments: [KeyAttachment] = []
        /// This and what follows from feature level `managedObjects` on.
        package var object: ObjectRecord?
        package var awaitsActivation = false
        /// From feature level `objectProfiles` on.
        package var replaced: ReplacedObject?

        /// Whether the command has anything that only KMIP clients ask for.
        package var isAboutObject: Bool { object != nil || awaitsActivation || replaced != nil }

        package init(id: KeyID, name: KeyName, algorithm: Algorithm, wrapped: WrappedKeyMaterial, tags: [KeyTag] = []) {
            self.id = id
            self.name = name
            specification = KeySpecification(algorithm)
            self.wrapped = wrapped
            self.tags = tags
        }
    }
}
