package import ServiceCore

/// The services of a node that work with keys.
package struct KeyServices: Sendable {
    package let keys: KeyService
    package let crypto: CryptoService
    package let rotations: RotationService
    package let lifecycle: LifecycleService
    package let imports: ImportService
    package let exports: ExportService
    package let aliases: AliasService
    package let clusters: ClusterRecordService
    package let pairs: KeyPairService
    package let finder: KeyFinder
    package let objects: ObjectService
    package let publications: PublicationService
    package let subscriptions: SubscriptionService
    package let pulls: PullService
    /// For services that use keys in ways of their own.
    package let uses: KeyUses

    package init(core: NodeCore) {
        uses = KeyUses(core: core)
        keys = KeyService(core: core)
        crypto = CryptoService(uses: uses)
        rotations = RotationService(core: core)
        lifecycle = LifecycleService(core: core)
        imports = ImportService(uses: uses, rotations: rotations)
        exports = ExportService(uses: uses)
        aliases = AliasService(core: core)
        clusters = ClusterRecordService(core: core)
        pairs = KeyPairService(core: core)
        finder = KeyFinder(core: core)
        objects = ObjectService(uses: uses)
        publications = PublicationService(rotations: rotations)
        subscriptions = SubscriptionService(core: core)
        pulls = PullService(core: core)
    }
}
