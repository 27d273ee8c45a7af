package import KeyModel

/// Kinds that no program ships. Together they have every trait, and lack every trait.
extension ResourceKind {
    /// Its contents stay in the store.
    package static let sampleSecret = ResourceKind(
        1001, "secret", level: 5, [.backedUp, .restoredWithTenant, .blocksRemoval, .erasedWithNextEpoch])
    /// A put waits for approvers.
    package static let sampleLogin = ResourceKind(
        1002, "login", level: 5, [.needsApproval, .backedUp, .inMemory, .blocksRemoval])
    /// No backup has it, and it goes at its expiry.
    package static let sampleToken = ResourceKind(1003, "ticket", level: 5, [.inMemory, .deletedAtExpiry])
    /// Its names are those of keys.
    package static let sampleLabel = ResourceKind(1004, "label", level: 5, [.backedUp, .inMemory, .sharesKeyNames])
    /// It goes with its key.
    package static let sampleNote = ResourceKind(1005, "note", level: 5, [.backedUp, .inMemory, .attachedToKey])
}

extension ResourceCatalog {
    /// The shipped kinds and the sample kinds.
    package static let withSamples = ResourceCatalog(
        ResourceKind.shipped + [.sampleSecret, .sampleLogin, .sampleToken, .sampleLabel, .sampleNote])
}
