package import KeyModel

/// The placement's subscriptions.
extension KeyView {
    /// In the order of their tenants and names. Removed ones are among them until the owner has recorded their wipe.
    package var subscriptions: [Subscription] {
        resources(.all(.subscription), limit: .max).compactMap(Subscription.init(stored:))
    }
}

extension KeyImage {
    /// As `KeyView.subscriptions`.
    package var subscriptions: [Subscription] {
        resources(pickedBy: { $0.id.kind == .subscription ? Subscription(stored: $0) : nil })
    }
}
