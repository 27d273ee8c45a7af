package import KeyModel

/// Whether a placement has anything to lose.
extension KeyView {
    /// Whether the placement has a resource of a kind with all of these traits.
    package func hasResources(with traits: ResourceKind.Traits = []) -> Bool {
        resourceCatalog.kinds.contains { $0.has(traits) && resourceCount(of: $0.number) > 0 }
    }

    /// Whether the removal of the placement would lose keys, or resources that must not be lost.
    package var hasIrreplaceableData: Bool { keyCount > 0 || hasResources(with: .blocksRemoval) }
}
