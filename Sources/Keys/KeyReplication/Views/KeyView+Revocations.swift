package import KeyModel

/// The names that only this placement refuses.
extension KeyView {
    /// By name.
    package var revocations: [Revocation] { resources(.all(.revokedName), limit: .max).map(Revocation.init(listed:)) }

    /// Nil unless the placement has revoked this name.
    package func revocation(of name: String) -> Revocation? {
        // Every call asks, and most placements have no such row. The count saves the hash of the name.
        guard resourceCount(of: .revokedName) > 0 else { return nil }
        return resource(Revocation.id(of: name)).map(Revocation.init(listed:))
    }
}

extension KeyImage {
    /// As `KeyView.revocations`.
    package var revocations: [Revocation] {
        resources(pickedBy: { $0.id.kind == .revokedName ? Revocation(listed: $0) : nil })
    }
}

extension Revocation {
    /// The row itself revokes the name, so a body that cannot be read lets nobody in.
    fileprivate init(listed row: Resource) {
        self = Revocation(stored: row) ?? Revocation(subject: row.id.name, reason: "", revokedAt: 0)
    }
}
