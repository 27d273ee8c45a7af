package import ClientAPI

/// This federation's copy of a partner's key. Its ciphertexts name the owner's placement.
package struct KeyCopy: Sendable {
    private let subscription: Claviger_V1_Subscription

    package var name: String { subscription.name }
    var placement: String { CiphertextRoute.placement(ofKey: name) ?? "" }
    package var summary: String {
        "\(name) is a copy of \(subscription.source) from the partner \(subscription.partner)."
    }

    /// The copies that the caller may list, by name. The requests tell a placement nothing about another one.
    package static func all(in placements: [String], by client: FailoverClient) async -> [KeyCopy] {
        await withTaskGroup(of: [Claviger_V1_Subscription].self) { group in
            for placement in placements {
                // A placement that does not answer leaves its copies without names, which the report notes.
                group.addTask { (try? await client.subscriptions(in: placement)) ?? [] }
            }
            var copies: [KeyCopy] = []
            for await listed in group { copies += listed.filter(\.isOfCopy).map { KeyCopy(subscription: $0) } }
            return copies.sorted { $0.name < $1.name }
        }
    }

    /// The state of the subscription `name` if it has no material, and the ciphertext is of another placement. A node
    /// does not say that in its refusal, because the caller may have no right to the name.
    package static func stateOfMissingCopy(_ name: String, for ciphertext: [UInt8], by client: FailoverClient) async
        -> String?
    {
        guard let own = CiphertextRoute.placement(ofKey: name),
            let named = CiphertextRoute.placement(ofCiphertext: ciphertext), named != own
        else { return nil }
        return try? await client.subscriptions(in: name).first { $0.name == name && $0.versions.isEmpty }?.state
    }

    /// Whether this is the key that a ciphertext's header names.
    package func isKey(_ keyID: [UInt8], of placement: String) -> Bool {
        subscription.keyID.elementsEqual(keyID) && CiphertextRoute.placement(ofKey: subscription.source) == placement
    }

    /// Nil if the copy has the version's material.
    package func warning(aboutObjectsUnder version: UInt32) -> String? {
        guard !subscription.versions.contains(version) else { return nil }
        return "objects under version \(version) of \(name) need a version that the copy does not have: see `claviger "
            + "subscription list \(placement)`"
    }
}

extension Claviger_V1_Subscription {
    /// False where no copy was made, or where its name is free again.
    fileprivate var isOfCopy: Bool { !keyID.isEmpty && state != "key exists" && state != "removed" }
}
